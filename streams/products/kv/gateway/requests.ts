import { interval, Observable, type SchedulerLike, Subscription } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { isFailure, type KvReply } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'
import { type GatewayOutcome, indeterminate, type NotLeader, type Overloaded } from './outcome.js'
import { hidesEarlierResult, isSessionLost, OwnSessions } from './ownSessions.js'
import { Pending } from './pending.js'
import type { Peers } from './peers.js'
import type { GatewayRequest } from './request.js'

export interface RequestsOptions {
  readonly server: Pick<KvServer, 'id' | 'submit' | 'store'> & { readonly raft: { readonly leader$: Observable<string | null> } }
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
 * that may have been done is tried again only if the store would not do it twice. For that, a write without a session
 * or an idempotency key gets an id from `OwnSessions`.
 */
export class Requests {
  private pending = new Set<Pending>()
  private readonly subscription = new Subscription()
  private readonly sessions: OwnSessions
  /** The request that opens the next session. */
  private registering: Pending | null = null
  private knownLeader: string | null = null
  private forwardedCount = 0
  private hasStopped = false

  constructor(private readonly options: RequestsOptions) {
    const { server, scheduler } = options
    this.sessions = new OwnSessions(() => server.store())
    this.subscription.add(server.raft.leader$.subscribe({ next: (leader) => this.onLeader(leader), complete: () => this.onStopped() }))
    this.subscription.add(interval(sweepMs, scheduler).subscribe(() => this.sweep()))
  }

  get leader(): string | null {
    return this.knownLeader
  }

  get size(): number {
    return this.pending.size - (this.registering === null ? 0 : 1)
  }

  /** Attempts of clients' requests at other servers since the beginning. */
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
      if (this.size >= maxRequests) return respond({ _tag: 'Overloaded', limit: 'maxRequests' })
      const one = new Pending(request, respond, scheduler.now(), leaderWaitMs)
      this.pending.add(one)
      subscriber.add(() => {
        this.pending.delete(one)
        one.attempt.unsubscribe()
        if (one.id !== null) this.sessions.release(one.id)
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
    // A set that lives long keeps requests from being collected (docs/inside/speed.md).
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
    if (leader !== null && !this.identify(one)) return this.register(one)
    const { consistency = 'linearizable' } = one.request
    const request = one.sent
    const isStale = one.isQuery && consistency === 'stale'
    const isForHere = isStale || (leader !== null && (leader === server.id || this.isReadHere(one)))
    one.asked = isForHere ? server.id : leader
    const there$ = isForHere || leader === null ? null : peers.execute(leader, request)
    const reply$ = isForHere ? server.submit(request, { consistency }) : there$
    one.isWaiting = reply$ === null
    if (there$ !== null && one !== this.registering) this.forwardedCount++
    if (reply$ !== null) one.attempt = reply$.subscribe((reply) => this.conclude(one, reply))
  }

  /** Gives a write its id. False if it must wait for a session. */
  private identify(one: Pending): boolean {
    if (one.id !== null || one.idsLeft === 0) return true
    one.id = this.sessions.take()
    if (one.id === null && !this.sessions.isFull) return false
    one.idsLeft = one.id === null ? 0 : one.idsLeft - 1
    return true
  }

  /** Opens a session in the name of this write's user. If that is refused, the write gets an answer of its own. */
  private register(one: Pending): void {
    one.isWaiting = true
    if (this.registering !== null) return
    const { scheduler, leaderWaitMs } = this.options
    const respond = (outcome: GatewayOutcome): void => {
      this.registering!.attempt.unsubscribe()
      this.registering = null
      if (outcome._tag === 'Replied' && outcome.result._tag === 'Registered') this.sessions.add(outcome.result.session)
      else if (outcome._tag === 'Replied') one.idsLeft = 0
      else if (outcome._tag === 'Overloaded') return this.end(one, outcome)
      else return
      for (const other of this.pending) if (other.isWaiting) this.attempt(other)
    }
    const request = { ...one.request.request, caller: anonymous, command: { _tag: 'Register' } } as const
    this.registering = new Pending({ ...one.request, request }, respond, scheduler.now(), leaderWaitMs)
    this.pending.add(this.registering)
    this.attempt(this.registering)
  }

  /** A follower reads by itself, unless it is late. It always reads a range, which may be too long for a message. */
  private isReadHere({ isQuery, request: { request } }: Pending): boolean {
    return isQuery && (request.command._tag === 'Range' || !this.options.peers.isLate())
  }

  private conclude(one: Pending, reply: KvReply): void {
    if (!isFailure(reply)) return this.onResult(one, reply)
    if (reply._tag !== 'Indeterminate') return this.onNotDone(one, reply)
    one.lostAnswer()
    if (one.isRepeatable) one.isWaiting = true
    else this.end(one, indeterminate)
  }

  private onResult(one: Pending, result: KvResult): void {
    const { id, mayBeApplied } = one
    if (id === null || !hidesEarlierResult(result)) return this.end(one, { _tag: 'Replied', result })
    if (isSessionLost(result)) this.sessions.drop(id.session)
    if (mayBeApplied) return this.end(one, indeterminate)
    if (!isSessionLost(result)) return this.end(one, { _tag: 'Replied', result })
    one.id = null
    this.attempt(one)
  }

  /**
   * An earlier attempt may have been done. So "overloaded" does not end the request: it would say that nothing was
   * done.
   */
  private onNotDone(one: Pending, refusal: NotLeader | Overloaded): void {
    if (refusal._tag === 'Overloaded' && !one.mayBeApplied) this.end(one, refusal)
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
