import { shared, type TimeSliced } from '../../../../src/timeSlices.js'
import type { LogPosition } from '../../../../src/products/store/page/messages.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { toJsonChunks } from '../../../../src/values/json.js'
import type { Ring } from './ring.js'

/** A state as text, and where it stands. */
export interface StateText {
  readonly replica: ReplicaState
  /** In the ring. */
  readonly position: number
  readonly place: LogPosition | null
  readonly parts: ReadonlyArray<string>
}

/** One page's share in a text. The cache keeps the text until all its shares are released and the line is empty. */
export interface SnapshotShare {
  readonly text: TimeSliced<StateText>
  release(): void
}

export interface SnapshotCacheOptions {
  readonly replica: () => ReplicaState
  readonly ring: Ring<unknown>
}

interface CacheEntry {
  readonly appliedIndex: number
  readonly position: number
  readonly write: () => TimeSliced<StateText>
  /** The line has a share too, for the pages that have not had their turn. */
  readonly shares: Set<SnapshotShare | 'Line'>
}

/**
 * Serializes the state for pages. Pages that wait for the same slices share one snapshot, as long as the ring
 * buffer still has all changes after it.
 */
export class SnapshotCache {
  private readonly latest = new Map<string, CacheEntry>()

  constructor(private readonly options: SnapshotCacheOptions) {}

  /** A share in the text of these slices. It never shows a state before `minIndex`. */
  share(names: ReadonlySet<string>, minIndex = 0): SnapshotShare {
    const { ring } = this.options
    const replica = this.options.replica()
    const slices = Object.entries(replica.state).filter(([name]) => names.has(name))
    const key = JSON.stringify(slices.map(([name]) => name))
    const cached = this.latest.get(key)
    const isUsable = cached !== undefined && cached.appliedIndex >= minIndex && ring.has(cached.position)
    const entry = isUsable ? cached : entryOf({ ...replica, state: Object.fromEntries(slices) }, ring)
    const share: SnapshotShare = { text: entry.write(), release: () => this.release(key, entry, share) }
    entry.shares.add(share).add('Line')
    this.latest.set(key, entry)
    return share
  }

  /** Call it when no page waits in the line. */
  onIdle(): void {
    for (const [key, entry] of this.latest) this.release(key, entry, 'Line')
  }

  private release(key: string, entry: CacheEntry, share: SnapshotShare | 'Line'): void {
    entry.shares.delete(share)
    if (entry.shares.size === 0 && this.latest.get(key) === entry) this.latest.delete(key)
  }
}

const entryOf = (replica: ReplicaState, { end: position, place }: Ring<unknown>): CacheEntry => ({
  appliedIndex: replica.appliedIndex,
  position,
  write: shared(writeState({ replica, position, place })),
  shares: new Set(),
})

function* writeState(head: Omit<StateText, 'parts'>): TimeSliced<StateText> {
  return { ...head, parts: yield* toJsonChunks(head.replica.state, 4) }
}
