import type * as t from 'io-ts'
import type { Codec } from '../../../wire/codec.js'
import type { Reply } from './messages.js'

/**
 * A service as a function of its log. `step` knows no clock, no random numbers and no other server, so all servers with
 * the same log have the same state.
 */
export interface ServiceStateMachine<State, Command, Value> {
  readonly initial: State
  readonly step: (state: State, command: Command) => Stepped<State, Value>
  /** The commands as they come from clerks and from the log. Those of different calls differ (`Stamp`). */
  readonly command: t.Type<Command, unknown>
  /** The state as the bytes of a snapshot. */
  readonly codec: Codec<State>
}

/** The next state, and the answer to the command. */
export type Stepped<State, Value> = readonly [State, Reply<Value>]
