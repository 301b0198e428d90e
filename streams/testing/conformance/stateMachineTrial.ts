import type { ObservableInput } from 'rxjs'
import type { DurableStateMachine } from '../../stateMachine/durableStateMachine.js'

/**
 * A new state machine for one test of `stateMachineConformance`.
 *
 * @example
 * import type { DurableStateMachine } from 'rxraft'
 * import { rm } from 'node:fs/promises'
 *
 * const trial = (machine: DurableStateMachine<string>, folder: string): StateMachineTrial<string> => ({
 *   machine,
 *   atEachWrite: () => () => undefined, // nothing reports its writes
 *   end: () => rm(folder, { recursive: true }),
 * })
 */
export interface StateMachineTrial<C> {
  /** The state machine under test, with a new and empty place for its state. */
  readonly machine: DurableStateMachine<C>
  /**
   * Calls `crash` before each write to a file, until the returned function is called. It gives a state machine on
   * copies of the files as they are at that moment. Left out: crashes happen only between two calls.
   */
  readonly atEachWrite?: (crash: (copy: DurableStateMachine<C>) => void) => () => void
  /** Removes what the test leaves behind. */
  readonly end?: () => ObservableInput<unknown>
}

/** How a test gets a state machine, and commands for it. */
export interface StateMachineConformance<C> {
  /** Makes a new state machine for each test. It has no state. */
  readonly make: () => StateMachineTrial<C> | Promise<StateMachineTrial<C>>
  /** At least three commands. Each of them changes what `look` answers. */
  readonly commands: ReadonlyArray<C>
  /** A command that changes nothing. Its result shows the state, as JSON can hold it. */
  readonly look: C
  /** A test that takes longer fails. Default 10,000. */
  readonly limitMs?: number
}
