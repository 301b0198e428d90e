import { EMPTY, Observable, type SchedulerLike, type Subscriber } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent, RequestId } from '../../src/raft/event.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { checkNames } from '../../src/options/names.js'
import { type CallOrigin, callOrigin } from '../base/calls/unreceived.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { Following } from '../base/rx/following.js'
import { present } from '../base/rx/present.js'
import { MembershipPlan, type MembershipRequest } from './membershipPlan.js'
import { MembershipStory } from './membershipProgress.js'

/** The options of `membership`. */
export interface MembershipOptions {
  /** The clock that measures `catchUpTimeoutMs`. */
  readonly scheduler: SchedulerLike
  /** The time limit for new voters that receive nothing. Then the change gives up, and they stay learners. */
  readonly catchUpTimeoutMs: number
  /** @internal Default: a failure that nothing has received is logged on the console. */
  readonly origin?: CallOrigin | undefined
}

/** Changes of members, as a sink, and the way to ask for one. */
export interface MembershipSink {
  /** Give this to `raft`, in `sinks`. */
  readonly sink: Sink
  /** Asks for a change, at once and only once. */
  readonly changeMembership: (request: MembershipRequest) => MembershipStory
}

/**
 * The most changes in progress at a server, where they mostly wait for new servers. The next one is `ChangeInFlight`.
 */
const maxChanges = 16

/**
 * Requests of operators to change the members (§6), as a sink. It turns one request into several changes for the core.
 * New servers join as learners and catch up. Then one change promotes them, together with everything else in the
 * request.
 *
 *   changeMembership  --r-------------------
 *   events            --m-------p-----------     m: MembershipRequested (add), p: MembershipRequested (promote)
 *   stages            -----(Ac)-(du)---(C|)-     A: Added, c d: CatchingUp, u: CaughtUp, C: Committed
 *
 * @example
 * const operators = membership({ scheduler, catchUpTimeoutMs: 60_000 })
 * const sinks = [operators.sink]
 */
export const membership = (options: MembershipOptions): MembershipSink => {
  checkNames(options, ['scheduler', 'catchUpTimeoutMs', 'origin'])
  const operators = new Operators(options)
  const { origin = callOrigin(options.scheduler) } = options
  return { sink: operators.sink, changeMembership: (request) => operators.changeMembership(request).madeAt(origin) }
}

class Operators {
  readonly #plans = new Map<RequestId, MembershipPlan>()
  #requests = 0
  #state$: Observable<Server> = EMPTY
  readonly #states = new Following<Server>((now) => this.#onState(now))
  #out: Subscriber<RaftEvent> | null = null

  constructor(private readonly options: MembershipOptions) {}

  readonly sink: Sink = sinkOf(
    ['ConfigurationAppended', 'MembershipRefused'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        this.#out = subscriber
        this.#state$ = state$
        subscriber.add(effect$.subscribe({ next: (effect) => this.#onEffect(effect), error: (error: unknown) => subscriber.error(error) }))
        subscriber.add(() => this.#stop())
      }),
  )

  changeMembership(request: MembershipRequest): MembershipStory {
    const progress = new MembershipStory()
    const out = this.#out
    const plans = this.#plans
    const server = present(this.#state$)
    if (server === null || out === null) progress.tell({ _tag: 'NotLeader', leader: null })
    else if (server.role._tag !== 'Leader') progress.tell({ _tag: 'NotLeader', leader: leaderOf(server) })
    else if (plans.size >= maxChanges) progress.tell({ _tag: 'ChangeInFlight', index: server.log.configurationIndex })
    else {
      const number = ++this.#requests
      const plan = new MembershipPlan(request, progress, {
        ...this.options,
        ask: (change) => this.#out?.next({ _tag: 'MembershipRequested', request: number, change }),
        ended: () => {
          plans.delete(number)
          if (plans.size === 0) this.#states.leave()
        },
      })
      plans.set(number, plan)
      this.#states.follow(this.#state$)
      this.options.scheduler.schedule(() => {
        const now = present(this.#state$)
        if (now !== null) plan.begin(now)
      })
    }
    return progress
  }

  #onState(now: Server): void {
    for (const plan of [...this.#plans.values()]) plan.onState(now)
  }

  #onEffect(effect: EffectOf<'ConfigurationAppended' | 'MembershipRefused'>): void {
    const plan = this.#plans.get(effect.request)
    if (effect._tag === 'MembershipRefused') plan?.refused(effect.refusal)
    else {
      const now = present(this.#state$)
      if (now !== null) plan?.appended(effect, now)
    }
  }

  #stop(): void {
    this.#out = null
    this.#state$ = EMPTY
    for (const plan of [...this.#plans.values()]) plan.stopped()
  }
}
