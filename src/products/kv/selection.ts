import type { Revision } from './ids.js'
import type { Key, KeyRange } from '../service/key.js'
import { type KeyValue, sizeOf } from './keyValue.js'
import { byBytes, byNumber, byString } from '../service/order.js'
import type { TimeSliced } from '../../timeSlices.js'
import { scanning } from './tree.js'
import type { SortedMap } from '../service/sortedMap.js'

/** The field by which a range is sorted. Ties are sorted by key. */
export type SortBy = 'key' | 'version' | 'createRevision' | 'modRevision' | 'value'

/**
 * The order of a range, and bounds for its keys. All bounds are inclusive, and null is none.
 *
 * @example
 * // What was written since revision 100, the newest first.
 * const recent: Selection = {
 *   sortBy: 'modRevision', descending: true,
 *   minModRevision: revision(100), maxModRevision: null, minCreateRevision: null, maxCreateRevision: null,
 * }
 * range(kvServer.store(), everything, { select: recent, limit: 10 })
 */
export interface Selection {
  readonly sortBy: SortBy
  readonly descending: boolean
  readonly minModRevision: Revision | null
  readonly maxModRevision: Revision | null
  readonly minCreateRevision: Revision | null
  readonly maxCreateRevision: Revision | null
}

type Order = (a: KeyValue, b: KeyValue) => number

const orders: Readonly<Record<SortBy, Order>> = {
  key: (a, b) => byString(a.key, b.key),
  version: (a, b) => byNumber(a.version, b.version),
  createRevision: (a, b) => byNumber(a.createRevision, b.createRevision),
  modRevision: (a, b) => byNumber(a.modRevision, b.modRevision),
  value: (a, b) => byBytes(a.value, b.value),
}

/** Keys in the order of a selection. Sorting is stable: equal ones stay in the order in which they came. */
export const sorted = (kvs: ReadonlyArray<KeyValue>, { sortBy, descending }: Pick<Selection, 'sortBy' | 'descending'>): KeyValue[] => {
  const order = orders[sortBy]
  return [...kvs].sort(descending ? (a, b) => order(b, a) : order)
}

const isWanted = ({ modRevision, createRevision }: KeyValue, bounds: Selection): boolean =>
  modRevision >= (bounds.minModRevision ?? 0) &&
  modRevision <= (bounds.maxModRevision ?? Infinity) &&
  createRevision >= (bounds.minCreateRevision ?? 0) &&
  createRevision <= (bounds.maxCreateRevision ?? Infinity)

interface Wanted {
  readonly limit: number | null
  readonly select?: Selection
  readonly keysOnly?: boolean
}

/** So many keys more than are wanted may wait until they are sorted. */
const waiting = 1024

export interface Selected {
  readonly kvs: ReadonlyArray<KeyValue>
  /** True if there are others. */
  readonly more: boolean
}

/** The keys of a range that a query selects: the first `limit` in its order, up to one that exceeds `maxBytes`. */
export function* selecting(
  keys: SortedMap<Key, KeyValue>,
  query: Wanted & { readonly range: KeyRange },
  maxBytes = Infinity,
): TimeSliced<Selected> {
  const selection = selectionOf(query, maxBytes)
  yield* scanning(keys, query.range, selection.visit)
  return selection.selected()
}

/** Selects among keys that `visitAll` gives in their order, until its callback answers false. */
export const selectAmong = (visitAll: (visit: (kv: KeyValue) => boolean) => void, wanted: Wanted): Selected => {
  const selection = selectionOf(wanted, Infinity)
  visitAll(selection.visit)
  return selection.selected()
}

const noBytes = new Uint8Array(0)

/** In the order of the keys it has enough early. In any other order it must see all, and keeps only the first ones. */
const selectionOf = ({ limit, select, keysOnly = false }: Wanted, maxBytes: number) => {
  const isInOrder = select === undefined || (select.sortBy === 'key' && !select.descending)
  const most = limit ?? Infinity
  const shown = (kv: KeyValue): KeyValue => (keysOnly && kv.value.length > 0 ? { ...kv, value: noBytes } : kv)
  const bytesOf = (kv: KeyValue): number => sizeOf(kv) - (keysOnly ? kv.value.length : 0)
  let found: KeyValue[] = []
  let bytes = 0
  let more = false
  /** Takes the next key in the order of the answer. False if it exceeds a limit. */
  const take = (kv: KeyValue): boolean => {
    const fits = found.length < most && bytes <= maxBytes
    if (fits) add(kv)
    else more = true
    return fits
  }
  const add = (kv: KeyValue): void => {
    found.push(select?.sortBy === 'value' ? kv : shown(kv))
    bytes += bytesOf(kv)
  }
  const keepFirst = (order: Selection): void => {
    const all = sorted(found, order)
    found = []
    bytes = 0
    all.every(take)
  }
  return {
    /** False if it has enough. */
    visit: (kv: KeyValue): boolean => {
      if (select !== undefined && !isWanted(kv, select)) return true
      if (isInOrder) return take(kv)
      add(kv)
      if (found.length >= 2 * most + waiting || bytes > 2 * maxBytes) keepFirst(select)
      return true
    },
    selected: (): Selected => {
      if (!isInOrder) keepFirst(select)
      return { kvs: keysOnly ? found.map(shown) : found, more }
    },
  }
}
