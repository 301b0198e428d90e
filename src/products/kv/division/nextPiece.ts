import { changesAt } from '../history.js'
import { type LeaseId, nextRevision } from '../ids.js'
import { type Key, key, withPrefix } from '../../service/key.js'
import { type KeyValue, overheadBytes, sizeOf } from '../keyValue.js'
import { copyTtlMs } from '../leaseTable.js'
import { stateAt } from '../past.js'
import type { KvStore } from '../store.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { scanning } from '../tree.js'
import type { SortedMap } from '../../service/sortedMap.js'
import { type CopiedAnswer, type CopiedRevision, type CopiedWrite, maxRevisions, type Piece } from './piece.js'
import type { Copying, Position } from './state.js'

/* The old group cuts its copy into pieces. A piece depends only on the store, so each replica can make it. */

export const firstPosition = ({ prefix, revision }: Copying): Position => ({ nextKey: prefix, keys: 0, revision, usedAt: 0 })

/** True if a piece has all that the store has. */
export const isCaughtUp = ({ revision, clients }: KvStore, { to }: Piece): boolean => {
  for (const _ of clients.idempotencyKeys.entriesAfter(to.usedAt)) return false
  return to.nextKey === null && to.revision === revision
}

/** The piece after a position. It ends when it has `maxBytes`, by the estimate of the memory. */
export function* nextPiece(store: KvStore, copying: Copying, from: Position, maxBytes = copying.pieceBytes): TimeSliced<Piece> {
  const limits = store.areLimitsSet ? store.limits : null
  const empty: Piece = { from, to: from, kvs: [], revisions: [], leases: [], answers: [], limits, history: null }
  if (from.nextKey !== null) {
    const range = { ...withPrefix(copying.prefix), start: from.nextKey }
    const { kvs, nextKey } = yield* sliceOf(stateAt(store, copying.revision, range), copying.prefix, from.nextKey, maxBytes)
    return { ...empty, to: { ...from, nextKey, keys: from.keys + kvs.length }, kvs, leases: leasesOf(store, kvs) }
  }
  const { revisions, revision } = yield* revisionsAfter(store, copying, from, maxBytes)
  const answers = answersAfter(store, from, maxBytes)
  const leases = leasesOf(
    store,
    revisions.flatMap(({ writes }) => writes),
  )
  return { ...empty, to: { ...from, revision, usedAt: answers.at(-1)?.usedAt ?? from.usedAt }, revisions, leases, answers }
}

/** The keys with a prefix from `start` on, until they have `maxBytes`. `nextKey` is null if no more follow. */
export function* sliceOf(
  keys: SortedMap<Key, KeyValue>,
  prefix: Key,
  start: Key,
  maxBytes: number,
): TimeSliced<{ readonly kvs: ReadonlyArray<KeyValue>; readonly nextKey: Key | null }> {
  const kvs: KeyValue[] = []
  let bytes = 0
  yield* scanning<Key, KeyValue>(keys, { ...withPrefix(prefix), start }, (kv) => kvs.push(kv) > 0 && (bytes += sizeOf(kv)) < maxBytes)
  return { kvs, nextKey: bytes < maxBytes ? null : key(`${kvs.at(-1)!.key}\0`) }
}

/** On a disk, each revision may take a search. */
const revisionsPerTimeSlice = 256

function* revisionsAfter({ history, revision: last }: KvStore, { prefix }: Copying, from: Position, maxBytes: number) {
  const revisions: CopiedRevision[] = []
  const range = withPrefix(prefix)
  let [revision, bytes, pages] = [from.revision, 0, 0]
  while (revision < Math.min(last, from.revision + maxRevisions) && bytes < maxBytes) {
    revision = nextRevision(revision)
    const writes: CopiedWrite[] = []
    for (const page of changesAt(history, revision, range)) {
      for (const { key, kv } of page) {
        writes.push({ key, value: kv?.value ?? null, lease: kv?.lease ?? null })
        bytes += overheadBytes + key.length + (kv?.value.length ?? 0)
      }
      if (++pages % revisionsPerTimeSlice === 0 || page.length >= revisionsPerTimeSlice / 2) yield
    }
    if (writes.length > 0) revisions.push({ revision, writes })
  }
  return { revisions, revision }
}

/** An answer does not say for which key it is. So all are copied. */
const answersAfter = ({ clients }: KvStore, from: Position, maxBytes: number): ReadonlyArray<CopiedAnswer> => {
  const answers: CopiedAnswer[] = []
  let bytes = 0
  for (const [name, { usedAt, bytes: size, value }] of clients.idempotencyKeys.entriesAfter(from.usedAt)) {
    answers.push({ name, usedAt, ...value })
    if ((bytes += overheadBytes + name.length + size) >= maxBytes) break
  }
  return answers
}

/** A shard has only copies of the leases of group 0. */
const leasesOf = ({ leases, shard }: KvStore, named: ReadonlyArray<{ readonly lease?: LeaseId | null }>): Piece['leases'] =>
  [...new Set(named.flatMap(({ lease }) => lease ?? []))].flatMap((id) => {
    const lease = leases.leases.get(id)
    return lease === undefined ? [] : [{ id, ttlMs: shard.prefix === '' ? copyTtlMs : lease.value.ttlMs }]
  })
