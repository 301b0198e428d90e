import { interval, Observable, type SchedulerLike, Subscription } from 'rxjs'
import { isFailure, type KvReply } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'
import { type GatewayOutcome, indeterminate, type NotLeader, type Overloaded } from './outcome.js'
import { Pending } from './pending.js'
import type { Peers } from './peers.js'
import type { GatewayRequest } from './request.js'

export interface RequestsOptions {
  readonly server: Pick<KvServer, 'id' | 'submit'> & { readonly raft: { readonly leader$: Observable<string | null> } }
  readonly peers: Pick<Peers, 'execute' | 'isLate'>
  readonly scheduler: SchedulerLike
  /** How long a request may wait for a leader. */
  readonly leaderWaitMs: number
  /** The most requests without an outcome; the next one is `Overloaded`. */
  readonly maxRequests: number
}

/** One timer checks all requests at this interval. It ends those whose time is up, and tries again those that wait. */
const sweepMs = 100

/**
 * Brings requests to the leader: this server, or the one that is known to lead. This server answers all reads itself.
 * Without a leader, requests wait. A request that was certainly not done is tried again until its time is up. A request
 * that may have been done is tried again only if the store would not do it twice.
 */
export class Requests {
  private pending = new Set<Pending>()
  private readonly subscription = new Subscription()
  private knownLeader: string | null = null
  private forwardedCount = 0
  private hasStopped = false

  constructor(private readonly options: RequestsOptions) {
    const { server, scheduler } = options
    this.subscription.add(server.raft.leader$.subscribe({ next: (leader) => this.onLeader(leader), complete: () => this.onStopped() }))
    this.subscription.add(interval(sweepMs, scheduler).subscribe(() => this.sweep()))
  }

  get leader(): string | null {
    return this.knownLeader
  }

  get size(): number {
    return this.pending.size
  }

  /** Attempts at other servers since the beginning. */
  get forwarded(): number {
    return this.forwardedCount
  }

  execute(request: GatewayRequest): Observable<GatewayOutcome> {
    return new Observable((subscriber) => {
      const { maxRequests, scheduler, leaderWaitMs } = this.options
      const respond = (outcome: GatewayOutcome): void => {
        subscriber.next(outcome)
        subscriber.complete()
      }
      if (this.pending.size >= maxRequests) return respond({ _tag: 'Overloaded', limit: 'maxRequests' })
      const one = new Pending(request, respond, scheduler.now(), leaderWaitMs)
      this.pending.add(one)
      subscriber.add(() => {
        this.pending.delete(one)
        one.attempt.unsubscribe()
      })
      this.attempt(one)
    })
  }

  stop(): void {
    this.subscription.unsubscribe()
  }

  private onLeader(leader: string | null): void {
    this.knownLeader = leader
    for (const one of this.pending) if (one.isWaiting || this.isOvertaken(one)) this.attempt(one)
  }

  /** The server hears of no leader any more. So nothing waits for one, and clients can ask another server. */
  private onStopped(): void {
    this.hasStopped = true
    this.sweep()
  }

  private sweep(): void {
    const now = this.options.scheduler.now()
    // A set that lives long keeps requests from being collected (docs/performance.md, "What keeps it fast").
    this.pending = new Set(this.pending)
    for (const one of this.pending) {
      const outcome = this.hasStopped && one.isWaiting ? one.withoutLeaderAt(now) : one.outcomeAt(now)
      if (outcome !== null) this.end(one, outcome)
      else if (one.isWaiting) this.attempt(one)
    }
  }

  private attempt(one: Pending): void {
    const { server, peers } = this.options
    const leader = this.knownLeader
    const { request, token, consistency = 'linearizable' } = one.request
    const isStale = one.isQuery && consistency === 'stale'
    const isForHere = isStale || (leader !== null && (leader === server.id || this.isReadHere(one)))
    one.asked = isForHere ? server.id : leader
    const there$ = isForHere || leader === null ? null : peers.execute(leader, request, token)
    const reply$ = isForHere ? server.submit(request, { consistency }) : there$
    one.isWaiting = reply$ === null
    if (there$ !== null) this.forwardedCount++
    if (reply$ !== null) one.attempt = reply$.subscribe((reply) => this.conclude(one, reply))
  }

  /** A follower reads by itself, unless it is late. It always reads a range, which may be too long for a message. */
  private isReadHere({ isQuery, request: { request } }: Pending): boolean {
    return isQuery && (request.command._tag === 'Range' || !this.options.peers.isLate())
  }

  private conclude(one: Pending, reply: KvReply): void {
    if (!isFailure(reply)) return this.end(one, { _tag: 'Replied', result: reply })
    if (reply._tag !== 'Indeterminate') return this.onNotDone(one, reply)
    one.lostAnswer()
    if (one.isRepeatable) one.isWaiting = true
    else this.end(one, indeterminate)
  }

  /**
   * An earlier attempt may have been done. So "overloaded" does not end the request: it would say that nothing was
   * done.
   */
  private onNotDone(one: Pending, refusal: NotLeader | Overloaded): void {
    if (refusal._tag === 'Overloaded' && !one.isInDoubt) this.end(one, refusal)
    else one.isWaiting = true
  }

  /**
   * Another server leads now. The server that was asked may be cut off and never answer. So ask the new leader if a
   * second attempt does no harm. An attempt at this server always ends by itself.
   */
  private isOvertaken(one: Pending): boolean {
    const leader = this.knownLeader
    if (leader === null || one.asked === leader || !one.isRepeatable) return false
    if (one.isQuery && one.asked === this.options.server.id) return false
    one.attempt.unsubscribe()
    one.lostAnswer()
    return true
  }

  private end(one: Pending, outcome: GatewayOutcome): void {
    if (this.pending.delete(one)) one.respond(outcome)
  }
}
