import { editsAt } from '../history.js'
import { nextRevision, revision } from '../ids.js'
import type { Key } from '../../service/key.js'
import type { KeyValue } from '../keyValue.js'
import { Layer } from '../layer.js'
import { putUnder } from '../layers.js'
import { byString } from '../../service/order.js'
import { type Draft, fork, seal, type KvStore } from '../store.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { emptyTree, pairsPerTimeSlice } from '../tree.js'
import type { SortedTree } from '../../service/sortedMap.js'
import { recordsPerBlock } from './block.js'
import { cleaning } from './cleaning.js'
import { PackedStore } from './packedStore.js'
import { Records, RecordsDraft } from './records.js'
import { lastRevisionOf, packingSegment, type Segment } from './segment.js'
import { isLong } from './summed.js'

/**
 * Commands wait while changes are packed, at all servers at about the same time. And few changes are packed before the
 * collector has moved them. But each packing copies the index and the list of blocks, so a large store gathers more.
 */
const changesPerPacking = (records: Records | undefined): number =>
  Math.min(8_192, Math.max(1_024, (records?.index.length ?? 0) / 64, (records?.blocks.size ?? 0) / 4))
/** A store that has lost so many bytes is packed early, which gives their memory back. */
const shrunkBytes = 8 << 20

const packedOf = ({ history: { base } }: KvStore): PackedStore | null => (base instanceof PackedStore ? base : null)
const estimatedBytesOf = ({ liveBytes, history }: KvStore): number => liveBytes + history.bytes

/** True if a store has many versions as objects, or its buffers have much that it has forgotten. */
export const needsPacking = (store: KvStore): boolean => {
  const packed = packedOf(store)
  const enough = changesPerPacking(packed?.records)
  return (
    store.checkpoints.length > 0 ||
    store.changesSinceCheckpoint >= enough ||
    Math.abs(store.keys.size - (packed?.size ?? 0)) >= enough ||
    (packed?.estimatedBytes ?? 0) - estimatedBytesOf(store) >= shrunkBytes
  )
}

/** The same store, with its keys and its history in a `PackedStore`. No answer changes. It must have no other base. */
export function* packing(store: KvStore): TimeSliced<KvStore> {
  const draft = fork(store)
  yield* packingDraft(draft)
  return seal(draft)
}

/** What changes in the index for one key. */
interface IndexEdit {
  readonly position: number
  readonly former: number | undefined
  /** Null: the key leaves the index. */
  record: number | null
}

/** The same for a draft without pending changes. */
export function* packingDraft(draft: Draft): TimeSliced<void> {
  const { history, revision: last } = draft
  const packed = packedOf(draft)
  const before = packed?.records ?? new Records()
  const records = new RecordsDraft(before)
  const edits = emptyTree<Key, IndexEdit>(byString)
  /** Gives the record of the key that `record` replaces. */
  const replace = (key: Key, record: number | null): number => {
    const edit = edits.get(key)
    if (edit === undefined) {
      const position = before.search(key)
      const former = before.lastOf(key, position)
      edits.set(key, { position, former, record })
      return former ?? -1
    }
    const replaced = edit.record ?? -1
    edit.record = record
    return replaced
  }

  const segments = packed?.segments.filter((segment) => lastRevisionOf(segment) >= history.first) ?? []
  const isWhole = segments.length > 0
  const firstRevision = isWhole ? nextRevision(packed!.revision) : history.first
  const revisions = Array.from({ length: last + 1 - firstRevision }, (_, i) => editsAt(history, revision(firstRevision + i)))
  const unpacked = { firstRevision, revisions, pastBytes: segments.at(-1)?.pastBytes.at(-1) ?? 0, size: draft.keys.size }
  if (revisions.length > 0) segments.push(yield* packingSegment(unpacked, records, replace))
  // The history may lack changes since the last packing. The keys have their results.
  let count = 0
  for (const [key, kv] of isWhole ? [] : unpackedKeys(draft)) {
    if (isLong(kv)) yield* records.longValues.summing(kv)
    if (edits.get(key) === undefined) replace(key, kv === null ? null : records.addMoved(kv))
    if (++count % recordsPerBlock === 0) yield
  }

  const indexed = records.seal(yield* merging(before.index, edits, records))
  const cleaned = yield* cleaning(indexed, firstKeptChange(segments[0], history.first) ?? records.nextChange)
  putUnder(draft, new PackedStore(last, draft.keys.size, estimatedBytesOf(draft), cleaned, segments))
  draft.changesSinceCheckpoint = 0
}

/** The number of the first change of the revision `first`. */
export const firstKeptChange = (oldest: Segment | undefined, first: number): number | undefined =>
  oldest?.starts[first - oldest.firstRevision]

/** The keys that are objects, with null for a packed one that was deleted. */
const unpackedKeys = (store: KvStore): Iterable<readonly [Key, KeyValue | null]> => {
  const keys = store.keys.copy()
  return packedOf(store) !== null && keys instanceof Layer ? keys.changes() : keys.entries()
}

/** A copy of the index with these edits. */
function* merging(before: Float64Array, edits: SortedTree<Key, IndexEdit>, records: RecordsDraft): TimeSliced<Float64Array> {
  const index = new Float64Array(before.length + edits.size)
  let [read, length, count] = [0, 0, 0]
  for (const { position, former, record } of edits.values()) {
    while (read < position) index[length++] = before[read++]!
    if (former !== undefined) records.count(before[read++]!, -1)
    if (record !== null) index[length++] = record
    if (record !== null && record >= 0) records.count(record, 1)
    if (++count % pairsPerTimeSlice === 0) yield
  }
  index.set(before.subarray(read), length)
  return index.subarray(0, length + before.length - read)
}
