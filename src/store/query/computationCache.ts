import type { State } from '../values/state.js'
import { Readers } from './dependencyIndex.js'
import { type Picks, type Read, Run } from './tracking.js'

/**
 * The value of the computation with this key, on the present state. `compute` never throws. With another `revision` it
 * runs anew.
 */
export type Compute = <T>(key: string, compute: (run: Run) => T, revision?: number) => T

interface Computation<Follower> {
  readonly key: string
  readonly followers: Set<Follower>
  value: unknown
  reads: ReadonlyArray<Read>
  picks: Picks
  /** Null: it never ran, or the state was replaced. */
  revision: number | null
  /** The last state for which the value was right, if a read has changed since. Else null. */
  rightFor: State | null
}

/**
 * The views, rights and queries that are followed at one server. Guarantees:
 *
 *  1. a computation runs once for all who ask for its key;
 *  2. it runs again only after a change of what it has read, and only when a follower asks for it;
 *  3. it is forgotten with its last follower.
 */
export class Computations<Follower> {
  private readonly byKey = new Map<string, Computation<Follower>>()
  private readonly followed = new Map<Follower, ReadonlySet<Computation<Follower>>>()
  private readonly readers = new Readers<Computation<Follower>>()

  constructor(private state: State) {}

  /** Goes on to the next state. Returns the followers of all that may have another value now. */
  update(state: State, isReplaced: boolean): ReadonlySet<Follower> {
    const before = this.state
    this.state = state
    const concerned = isReplaced ? [...this.byKey.values()] : [...this.readers.concerned(before, state)]
    for (const computation of concerned)
      if (isReplaced) computation.revision = null
      else computation.rightFor ??= before
    return new Set(concerned.flatMap(({ followers }) => [...followers]))
  }

  /** From now on the follower follows the computations that `work` asks for, and no others. */
  follow<T>(follower: Follower, work: (compute: Compute) => T): T {
    const used = new Set<Computation<Follower>>()
    const compute: Compute = <V>(key: string, run: (run: Run) => V, revision = 0): V => {
      const computation = this.byKey.get(key) ?? this.open(key)
      used.add(computation)
      computation.followers.add(follower)
      if (computation.revision !== revision || computation.rightFor !== null) this.run(computation, run, revision)
      return computation.value as V
    }
    try {
      return work(compute)
    } finally {
      for (const computation of this.followed.get(follower) ?? []) if (!used.has(computation)) this.release(computation, follower)
      if (used.size > 0) this.followed.set(follower, used)
      else this.followed.delete(follower)
    }
  }

  leave(follower: Follower): void {
    this.follow(follower, () => undefined)
  }

  private open(key: string): Computation<Follower> {
    const computation = { key, followers: new Set<Follower>(), value: null, reads: [], picks: new Map(), revision: null, rightFor: null }
    this.byKey.set(key, computation)
    return computation
  }

  private run(computation: Computation<Follower>, compute: (run: Run) => unknown, revision: number): void {
    const { picks, rightFor } = computation
    const run = new Run(this.state, computation.revision === null ? null : { state: rightFor ?? this.state, picks })
    Object.assign(computation, { value: compute(run), picks: run.picks, revision, rightFor: null })
    this.setReads(computation, run.reads)
  }

  private release(computation: Computation<Follower>, follower: Follower): void {
    computation.followers.delete(follower)
    if (computation.followers.size > 0) return
    this.setReads(computation, [])
    this.byKey.delete(computation.key)
  }

  private setReads(computation: Computation<Follower>, reads: ReadonlyArray<Read>): void {
    for (const read of computation.reads) this.readers.delete(read, computation)
    for (const read of reads) this.readers.add(read, computation)
    computation.reads = reads
  }
}
