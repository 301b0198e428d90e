import type { Observable, SchedulerLike } from 'rxjs'
import { messageTo } from '../../../src/raft/beside/messages.js'
import type { PureProtocol, Tell } from '../../../src/raft/beside/protocol.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Hot } from '../../base/rx/hotInternals.js'
import type { Protocol } from '../../loop/router.js'

type Tagged = { readonly _tag: string }

export interface ProtocolContext {
  /** The present state of Raft. Null unless the server runs. */
  readonly server: () => Server | null
  /** A protocol with `eventAt` needs it. */
  readonly state$?: Observable<Server>
  readonly scheduler: SchedulerLike
}

export interface RunningProtocol<State, Event, Effect = unknown> extends Protocol {
  readonly message$: Observable<Message>
  readonly state: () => State
  /** Takes a step if the server runs, and performs its effects. Returns them without the messages. */
  readonly dispatch: (event: Event) => ReadonlyArray<Effect>
}

/** Keeps the state of a pure protocol for the router, and sends its messages. `perform` gets its other effects. */
export const runProtocol = <State, Event extends Tagged, Effect extends Tagged = never>(
  { owns, initial, eventAt, step }: PureProtocol<State, Event, Effect>,
  context: ProtocolContext,
  perform?: (effect: Effect) => void,
): RunningProtocol<State, Event, Effect> => {
  const message$ = new Hot<Message>()
  let state = initial
  const dispatch = (event: Event): ReadonlyArray<Effect> => {
    const server = context.server()
    if (server === null) return []
    const [next, effects] = step(state, event, { server, now: context.scheduler.now() })
    state = next
    for (const effect of effects)
      if (isTell(effect)) message$.next(messageTo(server, effect.to, effect.content))
      else perform?.(effect)
    return effects.filter((effect): effect is Effect => !isTell(effect))
  }
  if (eventAt !== undefined)
    context.state$!.subscribe((server) => {
      const event = eventAt(state, server)
      if (event !== null) dispatch(event)
    })
  return { message$, owns: Object.fromEntries(owns.map((tag) => [tag, dispatch])), state: () => state, dispatch }
}

const isTell = (effect: Tagged): effect is Tell => effect._tag === 'Tell'
