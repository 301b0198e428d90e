import type { BesideOf, Content } from '../../../src/raft/beside/messages.js'
import type { PureProtocol, Tell } from '../../../src/raft/beside/protocol.js'
import { type NodeId, term } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Transition } from '../../../src/transition.js'
import { n1 } from '../servers.js'

/** The content as n1 receives it. */
export const from = <C extends Content>(sender: NodeId, content: C, T = 1): C & BesideOf<C['_tag']> =>
  ({ ...content, from: sender, to: n1, term: term(T) }) as C & BesideOf<C['_tag']>

/** An event, with the state of Raft and the time at which it happens. The default time is 0. */
export type Happening<Event> = readonly [event: Event, server: Server, now?: number]

/** The transition of the last event, after all the others. */
export const play = <State, Event extends { readonly _tag: string }, Effect>(
  { initial, step }: PureProtocol<State, Event, Effect>,
  happenings: ReadonlyArray<Happening<Event>>,
): Transition<State, Tell | Effect> =>
  happenings.reduce<Transition<State, Tell | Effect>>(
    ([state], [event, server, now = 0]) => step(state, event, { server, now }),
    [initial, []],
  )
