import type { Append, Delete, Put } from './command.js'
import { type LeaseId, nextRevision } from './ids.js'
import type { Key, KeyRange } from '../service/key.js'
import { type KeyChange, deleteAt, type KeyValue, sizeOf } from './keyValue.js'
import { Layer } from './layer.js'
import { headRevision } from './query.js'
import { answerTooLarge, type KvResult } from './result.js'
import type { TimeSliced } from '../../timeSlices.js'
import { change, changing, type Draft, growthOf, sweeping } from './store.js'
import { scanning } from './tree.js'

export const put = (draft: Draft, op: Omit<Put, '_tag'>): KvResult => {
  const { key, prevKv } = op
  const { limits, liveBytes, alarms, leases } = draft
  const { maxKeyBytes, maxValueBytes, maxLiveBytes } = limits
  if (key.length === 0) return { _tag: 'KeyEmpty' }
  if (key.length > maxKeyBytes) return { _tag: 'KeyTooLong', maxKeyBytes }
  const isMissing = op.lease !== undefined && op.ignoreLease !== true && leases.leases.get(op.lease) === undefined
  if (isMissing) return { _tag: 'LeaseNotFound', id: op.lease }
  const keeps = op.ignoreValue === true || op.ignoreLease === true
  const old = keeps ? draft.keys.get(key) : undefined
  if (keeps && old === undefined) return { _tag: 'KeyNotFound' }
  const value = op.ignoreValue === true ? old!.value : op.value
  const lease = op.ignoreLease === true ? old!.lease : op.lease
  if (value.length > maxValueBytes) return { _tag: 'ValueTooLarge', maxValueBytes }
  if (alarms.length > 0) return { _tag: 'DiskAlarm', servers: alarms }

  const changed = putOf(draft, key, value, lease)
  const growth = growthOf(changed)
  if (growth > 0 && liveBytes + growth > maxLiveBytes) return { _tag: 'StoreFull', maxLiveBytes }

  change(draft, changed)
  return { _tag: 'Written', revision: changed.revision, prevKv: prevKv ? changed.prevKv : null }
}

export const append = (draft: Draft, op: Append): KvResult => {
  const { maxValueBytes } = draft.limits
  const former = draft.keys.get(op.key)
  if (former === undefined) return put(draft, op)
  // Check this before any allocation, because the result of an append is bounded too.
  if (former.value.length + op.value.length > maxValueBytes) return { _tag: 'ValueTooLarge', maxValueBytes }
  const value = new Uint8Array(former.value.length + op.value.length)
  value.set(former.value)
  value.set(op.value, former.value.length)
  return put(draft, { ...op, value, ignoreLease: true })
}

/** `budget` is the most bytes of former versions that the answer may have. */
export function* deletingRange(draft: Draft, { range, prevKv }: Delete, budget: number): TimeSliced<KvResult> {
  const prevKvs = yield* victims(draft, range, prevKv ? budget : (draft.history.base?.sweepsFromBytes ?? Infinity))
  if (prevKvs === null) {
    if (prevKv) return answerTooLarge
    const keys = draft.keys.copy()
    const deleted = yield* sweeping(draft, keys instanceof Layer ? keys : new Layer(keys), range)
    return { _tag: 'Deleted', revision: headRevision(draft), deleted, prevKvs: [] }
  }
  yield* changing(draft, prevKvs, (kv) => deleteOf(draft, kv))
  return { _tag: 'Deleted', revision: headRevision(draft), deleted: prevKvs.length, prevKvs: prevKv ? prevKvs : [] }
}

/**
 * The next version of a key. All its versions share one string, which saves memory and keeps the tree's keys close
 * together.
 */
export const putOf = (draft: Draft, named: Key, value: Uint8Array, lease?: LeaseId): KeyChange => {
  const revision = nextRevision(draft.revision)
  const prevKv = draft.keys.get(named) ?? null
  const key = prevKv === null ? named : prevKv.key
  const createRevision = prevKv === null ? revision : prevKv.createRevision
  const version = prevKv === null ? 1 : prevKv.version + 1
  const kv = { key, value, createRevision, modRevision: revision, version }
  return { _tag: 'Put', revision, key, kv: lease === undefined ? kv : { ...kv, lease }, prevKv }
}

export const deleteOf = (draft: Draft, prevKv: KeyValue): KeyChange => deleteAt(nextRevision(draft.revision), prevKv)

/** The keys of a range; null if they have more than `maxBytes`. */
function* victims({ keys }: Draft, range: KeyRange, maxBytes: number): TimeSliced<ReadonlyArray<KeyValue> | null> {
  const found: KeyValue[] = []
  let bytes = 0
  yield* scanning<Key, KeyValue>(keys, range, (kv) => found.push(kv) > 0 && (bytes += sizeOf(kv)) <= maxBytes)
  return bytes > maxBytes ? null : found
}
