import type { MonoTypeOperatorFunction, Observable } from 'rxjs'
import type { Effect, EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Server } from '../../src/raft/state/server.js'
import { ofTag } from './ofTag.js'

/**
 * A part around the core: timers, state machine, clients. A sink takes effects and may answer with events. The core
 * does not know its sinks. `state$` begins with the present state and emits each new one, before the effects of its
 * step are performed. If a value of `state$` causes an event, that event waits until all sinks have seen the state.
 *
 * Subscribing to the answer starts a sink, unsubscribing ends it. A sink picks its own effects from `effect$`.
 */
export interface Sink<In = Effect, Out = RaftEvent> {
  (effect$: Observable<In>, state$: Observable<Server>): Observable<Out>
  /** Set by `sinkOf`: the sink then gets only the effects with these tags. */
  readonly byTag?: ByTag
}

/** The tags of the effects that a sink takes, and the sink itself. */
interface ByTag {
  readonly tags: ReadonlyArray<Effect['_tag']>
  readonly sink: (effect$: Observable<Effect>, state$: Observable<Server>) => Observable<RaftEvent>
}

/**
 * A sink that takes the effects with these tags.
 *
 * @example
 * const sink = sinkOf(['ArmHeartbeat'], (armed$) => armed$.pipe(map(({ generation }) => ({ _tag: 'HeartbeatDue', generation }))))
 */
export const sinkOf = <Tag extends Effect['_tag']>(tags: ReadonlyArray<Tag>, sink: Sink<EffectOf<Tag>>): Sink =>
  Object.assign<Sink, Required<Pick<Sink, 'byTag'>>>((effect$, state$) => sink(effect$.pipe(ofTag<Effect, Tag>(...tags)), state$), {
    byTag: { tags, sink: sink as ByTag['sink'] },
  })

/** The same sink, whose events pass through an operator. */
export const piped = (sink: Sink, operator: MonoTypeOperatorFunction<RaftEvent>): Sink => {
  const { byTag } = sink
  return byTag === undefined
    ? (effect$, state$) => sink(effect$, state$).pipe(operator)
    : sinkOf(byTag.tags, (effect$, state$) => byTag.sink(effect$, state$).pipe(operator))
}
