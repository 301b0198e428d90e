import { EmptyBTree } from 'sorted-btree'
import type { KeyRange } from '../service/key.js'
import type { EmptyTree, Rest, SortedMap, SortedTree, Visit } from '../service/sortedMap.js'
import { atOnce, type TimeSliced, type Pages } from '../../timeSlices.js'

type TreeConstructor = new <K, V>(entries: undefined, compare: (a: K, b: K) => number) => SortedTree<K, V>

// sorted-btree is a CommonJS module with a default export. Node, bundlers and the CommonJS build all see that
// differently; they see a named export alike.
const BTree = EmptyBTree.constructor as unknown as TreeConstructor

export const emptyTree: EmptyTree = (compare) => new BTree(undefined, compare)

/** Higher than every key, because every unit of a key is at most 255. */
export const afterEveryKey = '\u0100'

/** Visits the pairs of a range in order, until `visit` returns false. */
export const scan = <K extends string, V>(tree: SortedMap<K, V>, { start, end }: KeyRange, visit: (value: V) => boolean): void => {
  const high = end ?? afterEveryKey
  if (start < high) tree.forRange(start as string as K, high as K, false, (_, value) => (visit(value) ? undefined : stop))
}

const stop = { break: 0 } as const

/** So many pairs are visited in a time slice: a few milliseconds, also where each of them is changed. */
export const pairsPerTimeSlice = 2_048
const timeSliceIsFull = { break: -1 } as const

/** `walk` of any map. */
export const walk = <K, V>(tree: SortedMap<K, V>, low: K, high: K, visit: Visit<K, V>, rest: Rest<K>): number =>
  tree.walk === undefined ? tree.forRange(low, high, false, visit) : tree.walk(low, high, visit, rest)

/** A map of keys whose work comes in time slices. */
export abstract class TimeSlicedMap<K extends string, V> implements SortedMap<K, V> {
  abstract readonly size: number
  abstract get(key: K): V | undefined
  abstract walk(low: K, high: K, visit: Visit<K, V>, rest: Rest<K>): number
  abstract counting(low: K, high: K): TimeSliced<number>

  forRange(low: K, high: K, includeHigh: boolean, visit?: Visit<K, V>): number {
    const end = includeHigh ? (`${high}\0` as K) : high
    return visit === undefined ? atOnce(this.counting(low, end)) : this.walk(low, end, visit, () => undefined)
  }
}

/** Like `scan`, in time slices. */
export function* scanning<K extends string, V>(
  tree: SortedMap<K, V>,
  { start, end }: KeyRange,
  visit: (value: V) => boolean,
): TimeSliced<void> {
  const high = (end ?? afterEveryKey) as K
  let low = start as string as K
  let left = 0
  const rest: Rest<K> = (next) => {
    low = next
    return timeSliceIsFull
  }
  const see: Visit<K, V> = (key, value) => {
    if (!visit(value)) return stop
    return --left === 0 ? rest(`${key}\0` as K) : undefined
  }
  for (; low < high; yield) {
    left = pairsPerTimeSlice
    if (walk(tree, low, high, see, rest) !== timeSliceIsFull.break) return
  }
}

/** The values of a range in order, a page for each time slice. */
export function* pagesOf<K extends string, V>(tree: SortedMap<K, V>, range: KeyRange): Pages<V> {
  const page: V[] = []
  for (const _ of scanning(tree, range, (value) => page.push(value) > 0)) yield page.splice(0)
  yield page
}

/** The number of keys in a range. */
export function* countingIn<K extends string, V>(tree: SortedMap<K, V>, { start, end }: KeyRange): TimeSliced<number> {
  const high = end ?? afterEveryKey
  return start < high ? yield* counting(tree, start as string as K, high as K) : 0
}

/** The number of pairs with `low <= key < high`. */
export function* counting<K, V>(tree: SortedMap<K, V>, low: K, high: K): TimeSliced<number> {
  return tree.counting === undefined ? tree.forRange(low, high, false) : yield* tree.counting(low, high)
}
