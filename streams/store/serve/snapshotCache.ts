import { concat, defer, finalize, map, NEVER, type Observable, type SchedulerLike, shareReplay } from 'rxjs'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import type { LogPosition } from '../../../src/store/page/messages.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { toJsonChunks } from '../../../src/store/values/json.js'
import type { Ring } from './ring.js'

/** A state as text, and where it stands. */
export interface StateText {
  readonly replica: ReplicaState
  /** In the ring. */
  readonly position: number
  readonly place: LogPosition | null
  readonly parts: ReadonlyArray<string>
}

export interface SnapshotCacheOptions {
  readonly replica: () => ReplicaState
  readonly ring: Ring<unknown>
  readonly scheduler: SchedulerLike
}

interface CacheEntry {
  readonly appliedIndex: number
  readonly position: number
  readonly text$: Observable<StateText>
}

/**
 * Serializes the state for pages. Pages that need the same slices at the same time share one snapshot, as long as the
 * ring buffer still has all changes after it.
 */
export class SnapshotCache {
  private readonly latest = new Map<string, CacheEntry>()

  constructor(private readonly options: SnapshotCacheOptions) {}

  /**
   * Emits the text of these slices (null: of all), some turns later. If `isPresent`, it is not that of an earlier
   * state, and it is never of one before `minIndex`. The text is kept until all its subscribers have left.
   */
  textOf(names: ReadonlySet<string> | null, isPresent = false, minIndex = 0): Observable<StateText> {
    const { ring } = this.options
    return defer(() => {
      const replica = this.options.replica()
      const slices = Object.entries(replica.state).filter(([name]) => names?.has(name) !== false)
      const key = JSON.stringify(slices.map(([name]) => name))
      const cached = this.latest.get(key)
      const isUsable =
        cached !== undefined && cached.appliedIndex >= minIndex && (isPresent ? cached.position === ring.end : ring.has(cached.position))
      return (isUsable ? cached : this.write(key, { ...replica, state: Object.fromEntries(slices) })).text$
    })
  }

  private write(key: string, replica: ReplicaState): CacheEntry {
    const { ring, scheduler } = this.options
    const { end: position, place } = ring
    const written$ = inTimeSlices(scheduler, () => toJsonChunks(replica.state, 4)).pipe(
      map((parts) => ({ replica, position, place, parts })),
    )
    const forget = (): void => {
      if (this.latest.get(key) === entry) this.latest.delete(key)
    }
    const entry = {
      appliedIndex: replica.appliedIndex,
      position,
      text$: concat(written$, NEVER).pipe(finalize(forget), shareReplay({ bufferSize: 1, refCount: true })),
    }
    this.latest.set(key, entry)
    return entry
  }
}
