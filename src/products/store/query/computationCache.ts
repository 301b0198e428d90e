import type { State } from '../../../values/state.js'
import { DependencyIndex } from './dependencyIndex.js'
import { type Dependency, type LookupResults, TrackedRun } from './tracking.js'

/**
 * Returns the cached value for `key`, or runs `compute` if that is stale, has another `revision`, or is older than
 * `maxAgeMs`. `compute` must not throw.
 */
export type Compute = <T>(key: string, compute: (run: TrackedRun) => T, revision?: number, maxAgeMs?: number) => T

/** How often the functions that have read the clock run again. */
export const tickMs = 1_000

/** Each computation may track this many reads one by one. A read takes about 500 bytes. */
const ownReads = 1_000
/** All computations together may track this many more, and one of them half of what is left. */
const sharedReads = 50_000

interface Computation<Subscriber> {
  readonly key: string
  readonly subscribers: Set<Subscriber>
  value: unknown
  ranAt: number
  reads: ReadonlyArray<Dependency>
  lookups: LookupResults
  /** Null: it never ran, or the state was replaced. */
  revision: number | null
  /** Null while the value is fresh. Once a dependency has changed: the last state for which the value was valid. */
  lastValidState: State | null
}

/**
 * Memoizes the runs of `view`, `allow` and `select` at one server, and tracks their dependencies. Guarantees:
 *
 *  1. a computation runs once for all who ask for its key;
 *  2. it runs again only after a change of what it has read or at its maximal age, and only when a subscriber asks;
 *  3. it is evicted when its last subscriber leaves.
 */
export class ComputationCache<Subscriber> {
  private readonly byKey = new Map<string, Computation<Subscriber>>()
  private readonly bySubscriber = new Map<Subscriber, ReadonlySet<Computation<Subscriber>>>()
  private readonly dependencies = new DependencyIndex<Computation<Subscriber>>()
  private readonly clockReaders = new Set<Computation<Subscriber>>()
  private sharedReadsLeft = sharedReads

  constructor(private state: State) {}

  /** Moves to the next state, invalidates what has read a changed part, and returns the subscribers to notify. */
  update(state: State, isReplaced: boolean): ReadonlySet<Subscriber> {
    const before = this.state
    this.state = state
    const affected = isReplaced ? [...this.byKey.values()] : [...this.dependencies.findAffected(before, state)]
    for (const computation of affected)
      if (isReplaced) computation.revision = null
      else computation.lastValidState ??= before
    return new Set(affected.flatMap(({ subscribers }) => [...subscribers]))
  }

  /** Invalidates what has read the clock, and returns the subscribers to notify. */
  tick(): ReadonlySet<Subscriber> {
    for (const computation of this.clockReaders) computation.lastValidState ??= this.state
    return new Set([...this.clockReaders].flatMap(({ subscribers }) => [...subscribers]))
  }

  /** Runs `work` at the time `now`, and subscribes the subscriber to exactly the computations that it asks for. */
  track<T>(subscriber: Subscriber, work: (compute: Compute) => T, now = 0): T {
    const used = new Set<Computation<Subscriber>>()
    const compute: Compute = <V>(key: string, run: (run: TrackedRun) => V, revision = 0, maxAgeMs = Infinity): V => {
      const computation = this.byKey.get(key) ?? this.open(key)
      used.add(computation)
      computation.subscribers.add(subscriber)
      const isOld = Math.abs(now - computation.ranAt) > maxAgeMs
      if (isOld || computation.revision !== revision || computation.lastValidState !== null) this.run(computation, run, revision, now)
      return computation.value as V
    }
    try {
      return work(compute)
    } finally {
      for (const computation of this.bySubscriber.get(subscriber) ?? []) if (!used.has(computation)) this.release(computation, subscriber)
      if (used.size > 0) this.bySubscriber.set(subscriber, used)
      else this.bySubscriber.delete(subscriber)
    }
  }

  unsubscribe(subscriber: Subscriber): void {
    this.track(subscriber, () => undefined)
  }

  private open(key: string): Computation<Subscriber> {
    const computation = {
      key,
      subscribers: new Set<Subscriber>(),
      value: null,
      ranAt: 0,
      reads: [],
      lookups: new Map(),
      revision: null,
      lastValidState: null,
    }
    this.byKey.set(key, computation)
    return computation
  }

  private run(computation: Computation<Subscriber>, compute: (run: TrackedRun) => unknown, revision: number, ranAt: number): void {
    const { lookups, lastValidState } = computation
    const earlier = computation.revision === null ? null : { state: lastValidState ?? this.state, lookups }
    this.setReads(computation, [])
    const run = new TrackedRun(this.state, earlier, ownReads + Math.max(0, this.sharedReadsLeft) / 2)
    Object.assign(computation, { value: compute(run), lookups: run.lookups, revision, ranAt, lastValidState: null })
    this.setReads(computation, run.reads)
    if (run.time === null) this.clockReaders.delete(computation)
    else this.clockReaders.add(computation)
  }

  private release(computation: Computation<Subscriber>, subscriber: Subscriber): void {
    computation.subscribers.delete(subscriber)
    if (computation.subscribers.size > 0) return
    this.setReads(computation, [])
    this.clockReaders.delete(computation)
    this.byKey.delete(computation.key)
  }

  private setReads(computation: Computation<Subscriber>, reads: ReadonlyArray<Dependency>): void {
    for (const read of computation.reads) this.dependencies.delete(read, computation)
    for (const read of reads) this.dependencies.add(read, computation)
    this.sharedReadsLeft += Math.max(ownReads, computation.reads.length) - Math.max(ownReads, reads.length)
    computation.reads = reads
  }
}
