import type { TimeSliced } from '../../timeSlices.js'

/** Sees a pair, and may end the visit. */
export type Visit<K, V> = (key: K, value: V) => Break | undefined
/** Hears that all pairs before `next` were visited, and may end the visit. */
export type Rest<K> = (next: K) => Break | undefined
export interface Break {
  readonly break: number
}

/** The ordered map that queries need. */
export interface SortedMap<K, V> {
  readonly size: number
  get(key: K): V | undefined
  /**
   * Visits the pairs with `low <= key < high` (or `<= high`) in order, until `visit` returns `break`. Returns the
   * number of visited pairs, or that `break`.
   */
  forRange(low: K, high: K, includeHigh: boolean, visit?: Visit<K, V>): number
  /**
   * The same for `low <= key < high`. It calls `rest` whenever it has done much work: a map on a disk may pass millions
   * of deleted keys between two pairs. Left out: each pair is cheap.
   */
  walk?(low: K, high: K, visit: Visit<K, V>, rest: Rest<K>): number
  /** The number of pairs with `low <= key < high`, in time slices. Left out: `forRange` counts fast. */
  counting?(low: K, high: K): TimeSliced<number>
}

/** The part of sorted-btree that we use. `SortedList` has it too. */
export interface SortedTree<K, V> extends SortedMap<K, V> {
  set(key: K, value: V): boolean
  delete(key: K): boolean
  minKey(): K | undefined
  entries(from?: K): IterableIterator<[K, V]>
  values(): IterableIterator<V>
  /** A tree copies nothing now: from then on, both copies copy a node before they change it. */
  clone(): SortedTree<K, V>
}

/** Makes an empty map in the order of `compare`. */
export type EmptyTree = <K, V>(compare: (a: K, b: K) => number) => SortedTree<K, V>
