import { defer, first, type Observable, of, type SchedulerLike, Subject } from 'rxjs'
import { decodeUtf8, encodeUtf8 } from '../../../src/platform.js'
import { messageSeq, type NodeId, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { type ClockOffset, type ClockVerdict, isFar, isUsable, judgeClock, maxClockSkewMs } from '../../../src/store/lead/clockVerdict.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { Beside } from '../../raft/loop/sources.js'
import type { NetworkEvent } from '../../raft/network/network.js'
import { isMember } from '../../raft/server/asks.js'

/** Between two rounds of questions. */
const roundMs = 1_000
/** The same while the verdict is `Pending` or `Unknown`. */
const retryMs = 100
/** A later answer is too inexact. */
const maxRoundTripMs = 1_000
/** A voter's last answer outlasts a failover, and is forgotten after this many rounds. */
const maxSilentRounds = 60
/** The time that voters have for their first answers. */
const startMs = 2_000

/** No server leads in this term, so older releases ignore its `Propose`. And every network carries that message. */
const noTerm = term(0)

interface Sample {
  readonly round: number
  readonly aheadMs: number
  readonly originMs: number
}

/** By how much this clock is ahead now: the measured offset, and each jump that this clock has made since. */
const estimateAhead = ({ aheadMs, originMs }: Sample, presentOriginMs: number): number => aheadMs + presentOriginMs - originMs

/**
 * Compares this server's wall clock with those of the voters, by Cristian's algorithm: a question has the time of its
 * sender, and the answer adds that of the voter. Raft's own messages start each round, so it needs no timer.
 */
export class ClockCheck implements Beside {
  readonly message$ = new Subject<Message>()
  /** Emits after each answer. */
  readonly verdict$ = new Subject<ClockVerdict>()
  /** Emits once, as soon as reducers and jobs may act on the clock. That is usually at once. */
  readonly usable$: Observable<unknown> = defer(() => (this.isUsable() ? of(null) : this.until(isUsable)))
  readonly #samples = new Map<NodeId, Sample>()
  /** The senders whose last question had a time far from this clock. */
  readonly farAskers = new Set<NodeId>()
  readonly #wallNow: () => number
  #round = 0
  #firstRoundAt = Infinity
  #lastRoundAt = -Infinity
  #lookedAt = -Infinity

  constructor(
    private readonly server: () => Server | null,
    private readonly scheduler: SchedulerLike,
  ) {
    this.#wallNow = wallNowOf(scheduler)
  }

  /** The verdict at this moment. It shows a jump of this server's clock before any voter has answered. */
  verdict(): ClockVerdict {
    const server = this.server()
    if (server === null) return { _tag: 'Unknown' }
    const offsets = new Map<string, ClockOffset>([[server.id, { measuredMs: 0, estimatedMs: 0 }]])
    const origin = this.#originMs()
    for (const [id, sample] of this.#samples) offsets.set(id, { measuredMs: sample.aheadMs, estimatedMs: estimateAhead(sample, origin) })
    return judgeClock(voterSets(server.log.configuration), offsets, this.scheduler.now() < this.#firstRoundAt + startMs)
  }

  /** True if reducers and jobs may act on the clock. That needs a verdict only if an offset is far. */
  isUsable(): boolean {
    const origin = this.#originMs()
    for (const sample of this.#samples.values()) if (isFar(estimateAhead(sample, origin))) return isUsable(this.verdict())
    return true
  }

  /** Emits the first verdict that passes the test. */
  until(test: (verdict: ClockVerdict) => boolean): Observable<ClockVerdict> {
    return defer(() => of(this.verdict())).pipe(repeatAfter(retryMs, this.scheduler), first(test))
  }

  takes(event: NetworkEvent): boolean {
    if (event._tag !== 'Received') return false
    const { message, incarnation = null } = event
    if (message._tag !== 'Propose' || message.term !== noTerm) {
      this.#askIfDue()
      return false
    }
    const [, askedAt, answeredAt] = message.commands.map((bytes) => Number(decodeUtf8(bytes)))
    if (askedAt === undefined || !isMember(this.server(), message.from, incarnation)) return true
    if (answeredAt === undefined) this.#answer(message.from, askedAt)
    else this.#record(message.from, askedAt, answeredAt)
    return true
  }

  /** The wall time at which the monotonic clock showed 0. It changes when the wall clock jumps. */
  #originMs(): number {
    return this.#wallNow() - this.scheduler.now()
  }

  /** A scheduler without a wall clock, such as a virtual one, has nothing to compare. */
  #askIfDue(): void {
    const now = this.scheduler.now()
    if (now < this.#lookedAt + retryMs || !('wallNow' in this.scheduler)) return
    this.#lookedAt = now
    const server = this.server()
    const { _tag } = this.verdict()
    const isSettled = _tag === 'Confirmed' || _tag === 'Wrong'
    if (server === null || (isSettled && now < this.#lastRoundAt + roundMs)) return
    this.#round++
    this.#firstRoundAt = Math.min(this.#firstRoundAt, now)
    this.#lastRoundAt = now
    const voters = new Set(voterSets(server.log.configuration).flat())
    for (const [id, { round }] of this.#samples) if (!voters.has(id) || this.#round > round + maxSilentRounds) this.#samples.delete(id)
    for (const id of this.farAskers) if (!voters.has(id)) this.farAskers.delete(id)
    for (const id of voters) if (id !== server.id) this.#send(id, [this.#wallNow()])
  }

  #answer(to: NodeId, askedAt: number): void {
    const now = this.#wallNow()
    // The margin covers the delay of the question, and the error of its sender's own measurement.
    if (Math.abs(now - askedAt) > maxClockSkewMs - maxRoundTripMs) this.farAskers.add(to)
    else this.farAskers.delete(to)
    this.#send(to, [askedAt, now])
  }

  #record(voter: NodeId, askedAt: number, answeredAt: number): void {
    const roundTripMs = this.#wallNow() - askedAt
    const aheadMs = askedAt + roundTripMs / 2 - answeredAt
    if (!Number.isFinite(aheadMs) || roundTripMs < 0 || roundTripMs > maxRoundTripMs) return
    this.#samples.set(voter, { round: this.#round, aheadMs, originMs: this.#originMs() })
    this.verdict$.next(this.verdict())
  }

  /** The empty first command keeps the message from the Raft of a 0.4.0 store, as in channel.ts. */
  #send(to: NodeId, times: ReadonlyArray<number>): void {
    const commands = ['', ...times].map((time) => encodeUtf8(String(time)))
    this.message$.next({ _tag: 'Propose', from: this.server()!.id, to, seq: messageSeq(1), term: noTerm, heard: messageSeq(0), commands })
  }
}

/** The wall clock by which rights end. A wrong one would open what has expired, so the majority's time replaces it. */
export const checkedNowOf = (clock: Pick<ClockCheck, 'isUsable' | 'verdict'>, scheduler: SchedulerLike): (() => number) => {
  const wallNow = wallNowOf(scheduler)
  return () => {
    const verdict = clock.isUsable() ? null : clock.verdict()
    return verdict?._tag === 'Wrong' ? Math.round(wallNow() - verdict.aheadMs) : wallNow()
  }
}
