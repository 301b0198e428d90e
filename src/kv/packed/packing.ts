import { isChange } from '../edit.js'
import { editsAt, heldIn } from '../history.js'
import { revision } from '../ids.js'
import type { Key } from '../key.js'
import type { Change } from '../keyValue.js'
import { byString } from '../order.js'
import type { Store } from '../store.js'
import type { TimeSliced } from '../timeSlices.js'
import { emptyTree, pairsPerTimeSlice } from '../tree.js'
import { PackedHistory } from './packedHistory.js'
import { ChangeReader, packingSegment, type Segment, startAfter } from './segment.js'

/** The history since so many checkpoints stays as objects: most watches and reads of the past are there. */
const keptCheckpoints = 2

/**
 * The same store, with its older history in a `PackedHistory`, and without what compaction has dropped from that. No
 * answer changes. The store must have no other base.
 */
export function* packing(store: Store, kept = keptCheckpoints): TimeSliced<Store> {
  let packed = yield* trimming(store)
  while (packed.checkpoints.length > kept) packed = yield* packingToCheckpoint(packed)
  return packed
}

const packedOf = ({ history: { base } }: Store): PackedHistory | null => (base instanceof PackedHistory ? base : null)

function* packingToCheckpoint(store: Store): TimeSliced<Store> {
  const { history } = store
  const [checkpoint, ...checkpoints] = store.checkpoints
  const { revision: last, keys } = checkpoint!
  const before = packedOf(store)
  const start = before === null ? { firstRevision: history.first, firstChange: 0, pastBytes: 0 } : startAfter(before.segments.at(-1)!)
  const revisions = Array.from({ length: last + 1 - start.firstRevision }, (_, i) =>
    editsAt(history, revision(start.firstRevision + i)).filter(isChange),
  )
  const lastChanges = before?.lastChanges.clone() ?? emptyTree<Key, number>(byString)
  const segment = yield* packingSegment(start, revisions, (key, change) => {
    const previous = lastChanges.get(key) ?? -1
    lastChanges.set(key, change)
    return previous
  })
  const [segments, sizes] = [
    [...(before?.segments ?? []), segment],
    [...(before?.sizes ?? []), sizesOf(revisions, keys.size)],
  ]
  return {
    ...store,
    checkpoints,
    history: heldIn(history, new PackedHistory(last, keys, lastChanges, segments, sizes, before?.first ?? history.first)),
  }
}

/** The number of keys before each of these revisions, and after the last. */
const sizesOf = (revisions: ReadonlyArray<ReadonlyArray<Change>>, last: number): Uint32Array => {
  const sizes = new Uint32Array(revisions.length + 1).fill(last)
  for (let i = revisions.length - 1; i >= 0; i--)
    sizes[i] = revisions[i]!.reduce((size, { kv, prevKv }) => size - Number(kv !== null) + Number(prevKv !== null), sizes[i + 1]!)
  return sizes
}

function* trimming(store: Store): TimeSliced<Store> {
  const { history } = store
  const packed = packedOf(store)
  if (packed === null || packed.first === history.first) return store
  if (packed.revision < history.first) return { ...store, history: { ...history, base: null } }
  const count = packed.segments.findLastIndex(({ firstRevision }) => firstRevision <= history.first)
  const [oldest, ...others] = packed.segments.slice(count) as [Segment, ...Segment[]]
  const lastChanges = packed.lastChanges.clone()
  for (const segment of packed.segments.slice(0, count))
    for (let change = segment.firstChange; change < startAfter(segment).firstChange; change++) {
      const { changed } = new ChangeReader(segment, change)
      if (lastChanges.get(changed) === change) lastChanges.delete(changed)
      if (change % pairsPerTimeSlice === 0) yield
    }
  const firstSlot = 2 * (oldest.starts[history.first - oldest.firstRevision]! - oldest.firstChange)
  const segments = [{ ...oldest, longValues: new Map([...oldest.longValues].filter(([slot]) => slot >= firstSlot)) }, ...others]
  const base = new PackedHistory(packed.revision, packed.keys, lastChanges, segments, packed.sizes.slice(count), history.first)
  return { ...store, history: { ...history, base } }
}
