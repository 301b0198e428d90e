import { EMPTY, Observable, type SchedulerLike, type Subscriber, type Subscription } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { RaftEvent, RequestId } from '../../src/raft/event.js'
import type { NodeId } from '../../src/raft/ids.js'
import { slackOfCall } from '../../src/raft/lag.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { Following } from '../base/rx/following.js'
import { LeadershipTransfer, type TransferProgress } from './leadershipTransfer.js'

/** How long a former leader waits to hear of the new leader. */
export interface TransfersOptions {
  readonly scheduler: SchedulerLike
  /** After this time the outcome is `Indeterminate`. */
  readonly newLeaderWithinMs: number
  /** @internal Chooses the next leader, if the caller names none. */
  readonly successor?: (() => NodeId | null) | undefined
}

/** Operators, as a sink, and the function with which they ask for a transfer. */
export interface TransfersSink {
  readonly sink: Sink
  /** Makes this server hand over, at once and only once. Null: to the voter that has most of its log. */
  readonly transfer: (to: NodeId | null) => Observable<TransferProgress>
}

/**
 * Requests of operators for a transfer of leadership (thesis §3.10), as a sink. The core says if the transfer began,
 * and if its time is up. The sink sees the rest in the state: this server no longer leads, and then knows another
 * leader. At most one transfer is in progress; the core refuses a second one.
 *
 *   transfer  --t--------------
 *   events    --r--------------     r: TransferRequested
 *   effects   --s--------------     s: TransferStarted
 *   state$    l------f---n-----     l: leads, f: follows no one yet, n: follows n2
 *   progress  --S--------α-----     S: Started, α: Transferred, and the end
 *
 * @example
 * const operators = transfers({ scheduler, newLeaderWithinMs: 600 })
 * operators.transfer(nodeId('n2')).subscribe(({ _tag }) => console.log(_tag)) // Started, Transferred
 */
export const transfers = (options: TransfersOptions): TransfersSink => {
  const operators = new Operators(options)
  return { sink: operators.sink, transfer: (to) => operators.transfer(to ?? options.successor?.() ?? null).progress$ }
}

/** A transfer that the core has not refused. */
interface InFlight {
  readonly to: NodeId
  readonly transfer: LeadershipTransfer
  /** Set when this server no longer leads. It bounds the wait to hear of a leader. */
  timeout: Subscription | null
}

class Operators {
  #requests = 0
  readonly #asked = new Map<RequestId, LeadershipTransfer>()
  /** The transfer in progress, and those of earlier terms that wait to hear of a leader. */
  readonly #inFlight = new Map<RequestId, InFlight>()
  #state$: Observable<Server> = EMPTY
  readonly #states = new Following<Server>((now) => this.#onState(now))
  #out: Subscriber<RaftEvent> | null = null

  constructor(private readonly options: TransfersOptions) {}

  readonly sink: Sink = sinkOf(
    ['TransferStarted', 'TransferRefused', 'TransferTimedOut'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        this.#out = subscriber
        this.#state$ = state$
        subscriber.add(effect$.subscribe({ next: (effect) => this.#onEffect(effect), error: (error: unknown) => subscriber.error(error) }))
        subscriber.add(() => this.#stop())
      }),
  )

  transfer(to: NodeId | null): LeadershipTransfer {
    const transfer = new LeadershipTransfer()
    if (this.#out === null) transfer.tell({ _tag: 'NotLeader', leader: null })
    else {
      this.#asked.set(++this.#requests, transfer)
      this.#out.next({ _tag: 'TransferRequested', request: this.#requests, to })
    }
    return transfer
  }

  #onEffect(effect: EffectOf<'TransferStarted' | 'TransferRefused' | 'TransferTimedOut'>): void {
    const { request } = effect
    const asked = this.#asked.get(request)
    this.#asked.delete(request)
    switch (effect._tag) {
      case 'TransferStarted':
        if (asked === undefined) return
        this.#inFlight.set(request, { to: effect.to, transfer: asked, timeout: null })
        asked.tell({ _tag: 'Started', to: effect.to })
        return this.#states.follow(this.#state$)
      case 'TransferRefused':
        return asked?.tell(effect.refusal)
      case 'TransferTimedOut':
        return this.#end(request, { _tag: 'TimedOut', to: effect.to })
    }
  }

  #onState(now: Server): void {
    for (const [request, inFlight] of [...this.#inFlight]) this.#look(request, inFlight, now)
  }

  #look(request: RequestId, inFlight: InFlight, now: Server): void {
    const { scheduler, newLeaderWithinMs } = this.options
    const { role, currentTerm } = now
    if (role._tag === 'Leader' && inFlight.timeout === null) return
    const leader = leaderOf(now)
    if (leader !== null) this.#end(request, { _tag: leader === inFlight.to ? 'Transferred' : 'OtherLeader', leader, term: currentTerm })
    else inFlight.timeout ??= scheduler.schedule(() => this.#end(request, unknown), newLeaderWithinMs + slackOfCall(now))
  }

  #end(request: RequestId, event: TransferProgress): void {
    const ended = this.#inFlight.get(request)
    if (ended === undefined) return
    this.#inFlight.delete(request)
    if (this.#inFlight.size === 0) this.#states.leave()
    ended.timeout?.unsubscribe()
    ended.transfer.tell(event)
  }

  #stop(): void {
    this.#out = null
    this.#state$ = EMPTY
    const asked = [...this.#asked.values()]
    this.#asked.clear()
    for (const transfer of asked) transfer.tell(unknown)
    for (const request of [...this.#inFlight.keys()]) this.#end(request, unknown)
  }
}

const unknown: TransferProgress = { _tag: 'Indeterminate' }
