import type { Transition } from '../../transition.js'
import type { NodeId } from '../ids.js'
import type { Server } from '../state/server.js'
import type { Moment } from '../waits.js'
import type { BesideTag, Content } from './messages.js'

/** The effect that all protocols share: a message to another server. */
export interface Tell {
  readonly _tag: 'Tell'
  readonly to: NodeId
  readonly content: Content
}

export const tell = (to: NodeId, content: Content): Tell => ({ _tag: 'Tell', to, content })

/** A protocol beside Raft that has states. */
export interface PureProtocol<State, Event extends { readonly _tag: string }, Effect = never> {
  /** The events that are messages of other servers. */
  readonly owns: ReadonlyArray<Event['_tag'] & BesideTag>
  readonly initial: State
  /** It gets each new state of Raft, and returns the event for which the protocol takes a step, if any. */
  readonly eventAt?: (state: State, server: Server) => Event | null
  readonly step: (state: State, event: Event, moment: Moment) => Transition<State, Tell | Effect>
}
