import type { Range } from '../../../../src/products/kv/command.js'
import { type Revision, revision } from '../../../../src/products/kv/ids.js'
import { between, bytesOfKey, from, type KeyRange, keyOfBytes, single } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { type Selection, type SortBy, sorted } from '../../../../src/products/kv/selection.js'
import type { RangeRequest, RangeResponse } from './messages/kv.js'
import type { MessageOf } from './protobuf.js'
import type { keyValue } from './messages/kv.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { failure } from './status.js'
import { pieceBytes } from './whileTaken.js'

/** The keys from `key` to before `rangeEnd`. No end: that key alone. A zero byte as the end: all keys from there on. */
export const keysOf = ({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): KeyRange => {
  if (key.length === 0) throw failure('EmptyKey')
  const start = keyOfBytes(key)
  if (rangeEnd.length === 0) return single(start)
  return rangeEnd.length === 1 && rangeEnd[0] === 0 ? from(start) : between(start, keyOfBytes(rangeEnd))
}

/** What keys can be sorted by, in the order of etcd's numbers. */
const targets: ReadonlyArray<SortBy> = ['key', 'version', 'createRevision', 'modRevision', 'value']
/** The third one is 0, which is none. */
const [ascending, descending] = [1, 2]

const minOf = (bound: number): Revision | null => (bound > 0 ? revision(bound) : null)
/** 0 is none. No revision is as low as a negative bound. */
const maxOf = (bound: number): Revision | null => (bound === 0 ? null : revision(Math.max(0, bound)))

/** Undefined: all keys, in their order. */
const selectionOf = (request: RangeRequest): Selection | undefined => {
  const selection: Selection = {
    sortBy: targets[request.sortTarget]!,
    descending: request.sortOrder === descending,
    minModRevision: minOf(request.minModRevision),
    maxModRevision: maxOf(request.maxModRevision),
    minCreateRevision: minOf(request.minCreateRevision),
    maxCreateRevision: maxOf(request.maxCreateRevision),
  }
  const bound = selection.minModRevision ?? selection.maxModRevision ?? selection.minCreateRevision ?? selection.maxCreateRevision
  return selection.sortBy === 'key' && !selection.descending && bound === null ? undefined : selection
}

const isFiltered = ({ minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }: RangeRequest): boolean =>
  [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some((bound) => bound !== 0)

/**
 * True if the answer is still to be sorted. As in etcd, the limit counts in the order of the keys if a target has no
 * order. Then one key more is sorted with the others.
 */
const isSortedLater = (request: RangeRequest): boolean =>
  request.limit > 0 && request.sortOrder === 0 && request.sortTarget > 0 && !isFiltered(request)

export const commandOfRange = (request: RangeRequest): Range => {
  const { sortOrder, sortTarget, limit, keysOnly, countOnly } = request
  const range = keysOf(request)
  if (sortOrder > descending || sortTarget >= targets.length) throw failure('InvalidSortOption')
  const isLater = isSortedLater(request)
  const select = countOnly || isLater ? undefined : selectionOf(request)
  return {
    _tag: 'Range',
    range,
    limit: countOnly ? 0 : limit > 0 ? limit + Number(isLater) : null,
    revision: request.revision > 0 ? revision(request.revision) : null,
    keysOnly: keysOnly && !isLater,
    count: true,
    ...(select !== undefined && { select }),
  }
}

/** The answer in etcd's form. The header is left to the caller. */
export const rangeAnswer = (
  request: RangeRequest,
  answer: Extract<KvAnswer, { readonly _tag: 'Ranged' }>,
): Omit<RangeResponse, 'header'> => {
  const { limit, keysOnly, countOnly, sortTarget } = request
  const count = answer.count ?? 0
  if (countOnly) return { kvs: [], more: false, count }
  const isLater = isSortedLater(request)
  const kvs = isLater ? sorted(answer.kvs, { sortBy: targets[sortTarget]!, descending: false }).slice(0, limit) : answer.kvs
  return {
    kvs: kvs.map((kv) => keyValueOf(keysOnly ? withoutValue(kv, targets[sortTarget] === 'value') : kv)),
    more: isLater ? answer.kvs.length > limit : answer.more,
    count,
  }
}

/** Why a range cannot be streamed, in etcd's words; null if it can. */
export const refusalToStream = (request: RangeRequest): string | null => {
  const isInOrder = request.sortOrder === 0 || (request.sortOrder === ascending && request.sortTarget === 0)
  if (!isInOrder) return 'RangeStream does not support custom sort orders'
  return isFiltered(request) ? 'RangeStream does not support revision filters' : null
}

/** An answer in pieces. Only the last one has more than keys. */
export function* chunksOf({ kvs, ...rest }: RangeResponse): Generator<RangeResponse, void> {
  let chunk: RangeResponse['kvs'][number][] = []
  let bytes = 0
  for (const kv of kvs) {
    if (bytes >= pieceBytes) {
      yield { header: undefined, kvs: chunk, more: false, count: 0 }
      chunk = []
      bytes = 0
    }
    chunk.push(kv)
    bytes += kv.key.length + kv.value.length
  }
  yield { kvs: chunk, ...rest }
}

/** etcd answers from its index where it can, and that knows no leases. */
const withoutValue = ({ lease, ...kv }: KeyValue, keepsLease: boolean): KeyValue => ({
  ...kv,
  value: noBytes,
  ...(keepsLease && lease !== undefined && { lease }),
})
const noBytes = new Uint8Array(0)

export const keyValueOf = ({ key, value, createRevision, modRevision, version, lease }: KeyValue): MessageOf<typeof keyValue> => ({
  key: bytesOfKey(key),
  value,
  createRevision,
  modRevision,
  version,
  lease: lease === undefined ? 0n : BigInt.asIntN(64, BigInt(`0x${lease}`)),
})
