import { Observable, type SchedulerLike, type Subscriber, type Subscription } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { ReadRefusal } from '../../src/raft/error.js'
import type { RaftEvent, RequestId } from '../../src/raft/event.js'
import type { LogIndex, Term } from '../../src/raft/ids.js'
import { nextRoundInMs, type RoundTrips, withRoundTrip } from '../../src/raft/readPace.js'
import { leaseIndex } from '../../src/raft/rules/leases.js'
import { maxReadStallMs, stallAfter } from '../../src/raft/state/reads.js'
import { leaderOf, leads, type Server } from '../../src/raft/state/server.js'
import { checkNames } from '../../src/options/names.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { LeaderWait } from './leaderWait.js'
import { Reading } from './reading.js'
import { type Stopped, stopped } from './stopped.js'

/** The bound on reads that have not ended. */
export interface ReadsOptions {
  /** The clock that gathers reads into rounds, and measures their waits. */
  readonly scheduler: SchedulerLike
  /** The most reads that have not ended; the next one is `Overloaded` at once. */
  readonly maxReads: number
  /**
   * Called before the server relies on a lease: true if the process was paused since the last call. Default: never
   * paused.
   */
  readonly checkPause?: () => boolean
  /** @internal The time limit of `waitsForLeader`. Default 0. */
  readonly leaderWaitMs?: number | undefined
}

/**
 * How current a read is.
 *
 *  - `linearizable`: it includes everything that any server acknowledged before the call (thesis §6.4);
 *  - `lease`: the same, if the clocks of all servers keep within `leases.maxClockDrift`. A leader with a lease answers
 *    without asking the others (thesis §6.4.1). All other servers, and servers without the option `leases`, treat it as
 *    a linearizable read;
 *  - `stale`: it shows what this server has applied, and asks no other server.
 */
export interface ReadOptions {
  /** Default `linearizable`. */
  readonly consistency?: 'linearizable' | 'lease' | 'stale'
  /** @internal True: the read waits while no leader is known, and asks again if it loses its leader. */
  readonly waitsForLeader?: boolean
}

/** Throws `InvalidOption` for an unknown name. */
export const checkReadOptions = (options: ReadOptions | undefined): void => {
  if (options !== undefined) checkNames(options, ['consistency', 'waitsForLeader'])
}

/** The names of `ReadOptions & WaitOptions`. */
export const readNames = ['consistency', 'signal', 'waitsForLeader'] as const

/**
 * The number of reads, by how they ended.
 *
 * @example
 * await firstValueFrom(server.metrics$.pipe(filter(({ reads }) => reads.pending === 0))) // when all have ended
 */
export interface ReadCounts {
  readonly pending: number
  readonly answered: number
  readonly refused: number
}

/** Readers, as a sink, and the function with which they read. */
export interface ReadsSink {
  /** Give this to `raft`, in `sinks`. */
  readonly sink: Sink
  /** Calls `read` once, as soon as the state machine has everything that a reader must see now. */
  readonly read: <A>(read: (index: LogIndex) => A, options?: ReadOptions) => Reading<A>
  /** The number of reads that wait, and how the others ended. */
  readonly counts: () => ReadCounts
}

/**
 * Readers, as a sink. It knows the waiting readers, so the core need not. All readers of a turn share one request to
 * the core. Later readers go into the next request, which waits for the answer. With `fastReads` and a long round trip,
 * several requests are in flight instead. A confirmed reader waits until the state machine has applied enough.
 *
 *   read         --(ab)--c--d-------------
 *   events       --1----------2-----------     1: ReadRequested for a and b, 2: for c and d
 *   confirmed    -------------1--------2--     both from index 3 on
 *   lastApplied  ----------------3--------
 *   answers      ----------------(ab)--(cd)
 *
 * @example
 * const readers = reads({ scheduler, maxReads: 1_000 })
 * readers.read((index) => index).subscribe(({ _tag }) => console.log(_tag)) // Read
 */
export const reads = (options: ReadsOptions): ReadsSink => {
  checkNames(options, ['scheduler', 'maxReads', 'checkPause', 'leaderWaitMs'])
  const readers = new Readers(options)
  const read: ReadsSink['read'] = (select, how) => {
    checkReadOptions(how)
    return readers.read(select, how)
  }
  return { sink: readers.sink, read, counts: () => readers.counts() }
}

/** A read that has not ended. */
type Waiting = Pick<Reading<unknown>, 'answer' | 'refuse'>
type Batch = ReadonlyArray<Waiting>

/** Readers that can be answered as soon as the state machine has applied everything up to `index`. */
interface Confirmed {
  readonly index: LogIndex
  readonly batch: Batch
}

const noServer: ReadRefusal = { _tag: 'NotLeader', leader: null }

/** The reads that wait for the answer to one request. */
interface AskedReads {
  readonly request: RequestId
  readonly term: Term
  readonly askedAt: number
  readonly batch: Batch
}

/** A follower may still name a leader that has stepped down. Asking it again at once would be a busy loop. */
const hasSignOfLeader = (before: Server, now: Server): boolean =>
  leads(now) || (leaderOf(now) !== null && (leaderOf(now) !== leaderOf(before) || now.counters.heard !== before.counters.heard))

class Readers {
  /** The readers in the next request. */
  #gathered: Waiting[] = []
  /** The readers in the requests in flight, oldest first. */
  #asked: ReadonlyArray<AskedReads> = []
  #roundTrips: RoundTrips = []
  /** The confirmed readers, in the order of their indexes. */
  #confirmed: Confirmed[] = []
  /** By the time `at`, they had waited for `ms` without new entries or a part of a snapshot. */
  #stall = { ms: 0, at: 0 }
  #requests = 0
  #pending = 0
  readonly #ended = { answered: 0, refused: 0 }
  #server: Server | null = null
  #out: Subscriber<RaftEvent> | null = null
  #turn: Subscription | undefined
  readonly #leaderless: LeaderWait<Waiting>
  /** The time until which a read may wait for a leader. */
  readonly #deadlines = new WeakMap<Waiting, number>()

  constructor(private readonly options: ReadsOptions) {
    this.#leaderless = new LeaderWait(options, (reading) => this.#refuse([reading], noServer))
  }

  readonly sink: Sink = sinkOf(
    ['ReadConfirmed', 'ReadRefused'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        this.#out = subscriber
        subscriber.add(state$.subscribe((now) => this.#onState(now)))
        subscriber.add(
          effect$.subscribe({
            next: (effect) => (effect._tag === 'ReadConfirmed' ? this.#onConfirmed(effect) : this.#onRefused(effect)),
            error: (error: unknown) => subscriber.error(error),
          }),
        )
        subscriber.add(() => this.#stop())
      }),
  )

  read<A>(read: (index: LogIndex) => A, { consistency = 'linearizable', waitsForLeader = false }: ReadOptions = {}): Reading<A> {
    const reading = new Reading(read)
    const { scheduler, leaderWaitMs = 0 } = this.options
    const mayWait = waitsForLeader && this.#leaderless.isEnabled
    if (mayWait) this.#deadlines.set(reading, scheduler.now() + leaderWaitMs)
    this.#pending++
    if (this.#server === null) this.#refuse([reading], noServer)
    else if (this.#pending > this.options.maxReads) this.#refuse([reading], { _tag: 'Overloaded', limit: 'maxReads' })
    else if (consistency === 'stale') this.#answer([reading], this.#server.lastApplied)
    else if (mayWait && leaderOf(this.#server) === null) this.#leaderless.add(reading)
    else {
      const leased = consistency === 'lease' ? this.#leaseIndex() : null
      if (leased === null) this.#gather(reading)
      else this.#confirm([reading], leased)
    }
    return reading
  }

  #leaseIndex(): LogIndex | null {
    const { scheduler, checkPause } = this.options
    return this.#server === null || checkPause?.() === true ? null : leaseIndex(this.#server, scheduler.now())
  }

  #gather(reading: Waiting): void {
    this.#gathered.push(reading)
    if (this.#gathered.length === 1) this.#askInTurn()
  }

  /** Answers the readers now, or as soon as the state machine has applied enough. */
  #confirm(batch: Batch, index: LogIndex): void {
    if (this.#server !== null && index <= this.#server.lastApplied) this.#answer(batch, index)
    else if (this.#confirmed.push({ index, batch }) === 1) this.#stall = { ms: 0, at: this.options.scheduler.now() }
  }

  counts(): ReadCounts {
    return { pending: this.#pending, ...this.#ended }
  }

  /** Plans the next request: for its first reader, and anew after each answer. */
  #askInTurn(): void {
    if (this.#server === null || this.#gathered.length === 0) return
    const { scheduler } = this.options
    const inMs = nextRoundInMs(this.#server, this.#asked, this.#roundTrips, scheduler.now())
    this.#turn?.unsubscribe()
    this.#turn = inMs === null ? undefined : scheduler.schedule(this.#ask, inMs)
  }

  readonly #ask = (): void => {
    this.#turn = undefined
    const out = this.#out
    const server = this.#server
    if (out === null || server === null) return
    const request = ++this.#requests
    this.#asked = [...this.#asked, { request, term: server.currentTerm, askedAt: this.options.scheduler.now(), batch: this.#gathered }]
    this.#gathered = []
    out.next({ _tag: 'ReadRequested', request })
  }

  #onState(now: Server): void {
    const before = this.#server
    this.#server = now
    if (before === null) return
    if (leaderOf(now) !== leaderOf(before)) this.#roundTrips = []
    if (now.lastApplied !== before.lastApplied) this.#answerConfirmed(now.lastApplied)
    // The entry at a confirmed index may be lost with its term. The log may then need a long time to reach that index
    // again.
    if (now.currentTerm !== before.currentTerm) this.#dropConfirmed()
    if (this.#confirmed.length > 0) this.#refuseIfStalled(before, now)
    if (!this.#leaderless.isEmpty && hasSignOfLeader(before, now)) for (const reading of this.#leaderless.release()) this.#gather(reading)
  }

  /** A slow state machine is no stall: it has all entries that the first reader needs. */
  #refuseIfStalled(before: Server, now: Server): void {
    const at = this.options.scheduler.now()
    const hasMoved = now.log !== before.log || now.snapshots !== before.snapshots || this.#confirmed[0]!.index <= now.commitIndex
    this.#stall = { ms: hasMoved ? 0 : stallAfter(this.#stall.ms, at - this.#stall.at), at }
    if (this.#stall.ms > maxReadStallMs) this.#dropConfirmed({ _tag: 'NotLeader', leader: leaderOf(now) })
  }

  #onConfirmed({ request, index }: EffectOf<'ReadConfirmed'>): void {
    const asked = this.#settled(request)
    const server = this.#server
    if (asked === null || server === null) return
    this.#roundTrips = withRoundTrip(this.#roundTrips, this.options.scheduler.now() - asked.askedAt)
    if (index <= server.lastApplied || asked.term === server.currentTerm) this.#confirm(asked.batch, index)
    else this.#retryOrRefuse(asked.batch, noServer)
  }

  #onRefused({ request, refusal }: EffectOf<'ReadRefused'>): void {
    const asked = this.#settled(request)
    if (asked !== null) this.#retryOrRefuse(asked.batch, refusal)
  }

  /** The core has answered a request in flight, so the next one may follow. */
  #settled(request: RequestId): AskedReads | null {
    const asked = this.#asked.find((one) => one.request === request)
    if (asked === undefined) return null
    this.#asked = this.#asked.filter((one) => one !== asked)
    this.#askInTurn()
    return asked
  }

  #answerConfirmed(lastApplied: LogIndex): void {
    while (this.#confirmed.length > 0 && this.#confirmed[0]!.index <= lastApplied) {
      const { index, batch } = this.#confirmed.shift()!
      this.#answer(batch, index)
    }
  }

  #dropConfirmed(refusal: ReadRefusal | Stopped = noServer): void {
    const confirmed = this.#confirmed
    this.#confirmed = []
    for (const { batch } of confirmed) this.#retryOrRefuse(batch, refusal)
  }

  /** A read that has lost its leader, and has time left, waits for the next leader. It then gets a new index. */
  #retryOrRefuse(batch: Batch, refusal: ReadRefusal | Stopped): void {
    if (refusal._tag !== 'NotLeader' || this.#server === null) return this.#refuse(batch, refusal)
    const now = this.options.scheduler.now()
    const refused: Waiting[] = []
    for (const reading of batch) {
      const deadline = this.#deadlines.get(reading) ?? now
      if (deadline > now) this.#leaderless.add(reading, deadline - now)
      else refused.push(reading)
    }
    this.#refuse(refused, refusal)
  }

  #answer(batch: Batch, index: LogIndex): void {
    this.#pending -= batch.length
    this.#ended.answered += batch.length
    for (const reading of batch) reading.answer(index)
  }

  #refuse(batch: Batch, refusal: ReadRefusal | Stopped): void {
    this.#pending -= batch.length
    this.#ended.refused += batch.length
    for (const reading of batch) reading.refuse(refusal)
  }

  #stop(): void {
    const asked = this.#asked
    const gathered = this.#gathered
    this.#out = null
    this.#server = null
    this.#turn?.unsubscribe()
    this.#turn = undefined
    this.#asked = []
    this.#gathered = []
    this.#dropConfirmed(stopped)
    for (const { batch } of asked) this.#refuse(batch, stopped)
    this.#refuse([...this.#leaderless.release(), ...gathered], stopped)
  }
}
