import type { State } from './state.js'

/*
 * To compare a large container with its predecessor costs half as much as to copy it. So the check, the codec, the
 * freezing and the diff of one command share one comparison.
 *
 * `===` reads each object to see whether it is a boxed `NaN`, which misses the cache once for each row. `Object.is`
 * compares only the addresses of an unchanged row.
 */

/** How a record differs from an earlier one. */
export interface KeyChanges {
  /** The keys that are new, or have another value. */
  readonly changed: ReadonlyArray<string>
  readonly removed: ReadonlyArray<string>
  /** True if the other keys have kept their order, and each new key is behind them. */
  readonly isInOrder: boolean
}

/** How a list differs from an earlier one. */
export interface ItemChanges {
  /** The items from this index on are the last items of the earlier list. */
  readonly tailAt: number
  /** The indexes before `tailAt` at which the earlier list has another item, or none. */
  readonly changed: ReadonlyArray<number>
}

type List = ReadonlyArray<unknown>

/** The comparison of a container with this many parts is kept, and the container is frozen so that it stays true. */
export const manyParts = 256

/** `since` is the name of the predecessor. The predecessor itself would keep every former state alive. */
interface Comparison {
  readonly since: object
  readonly changes: unknown
}

const comparisons = new WeakMap<object, Comparison>()
/** The name of a record is the list of its keys. */
const names = new WeakMap<object, ReadonlyArray<string>>()

/** The keys of a record. Those of a large one are listed only once. */
export const keysOf = (record: State): ReadonlyArray<string> => names.get(record) ?? Object.keys(record)

const kept = (next: object, previous: object): unknown => {
  const comparison = comparisons.get(next)
  return comparison !== undefined && comparison.since === names.get(previous) ? comparison.changes : undefined
}

const keep = (next: object, name: ReadonlyArray<string>, previous: object, since: ReadonlyArray<string>, changes: unknown): void => {
  if (!Object.isFrozen(previous)) return
  names.set(previous, since).set(Object.freeze(next), name)
  comparisons.set(next, { since, changes })
}

/** Undefined unless `changedKeys` has kept its result. */
export const knownKeyChanges = (next: State, previous: State): KeyChanges | undefined => kept(next, previous) as KeyChanges | undefined

export const changedKeys = (next: State, previous: State): KeyChanges => {
  const known = knownKeyChanges(next, previous)
  if (known !== undefined) return known
  const keys = keysOf(next)
  const former = keysOf(previous)
  const changes = compareKeys(next, keys, previous, former)
  if (keys.length >= manyParts) keep(next, keys, previous, former, changes)
  return changes
}

const compareKeys = (next: State, keys: ReadonlyArray<string>, previous: State, former: ReadonlyArray<string>): KeyChanges => {
  const changed: string[] = []
  const removed: string[] = []
  let isInOrder = true
  let at = 0
  for (const key of keys) {
    while (at < former.length && former[at] !== key && !Object.hasOwn(next, former[at]!)) removed.push(former[at++]!)
    const isInPlace = former[at] === key
    if (isInPlace) at++
    else if (at < former.length) isInOrder = false
    if (!Object.is(next[key], previous[key]) || !(isInPlace || Object.hasOwn(previous, key))) changed.push(key)
  }
  return { changed, removed: [...removed, ...former.slice(at).filter((key) => !Object.hasOwn(next, key))], isInOrder }
}

/** Null for a list with holes, which may be very long. */
export const changedItems = (next: List, previous: List): ItemChanges | null => {
  const known = kept(next, previous) as ItemChanges | undefined
  if (known !== undefined) return known
  const changes = compareItems(next, previous)
  if (changes !== null && next.length >= manyParts) keep(next, names.get(next) ?? [], previous, names.get(previous) ?? [], changes)
  return changes
}

const compareItems = (given: List, frozen: List): ItemChanges | null => {
  // V8 reads the items of a frozen list slowly. A spread copies such a list quickly, and `slice` does not.
  const previous: List = [...frozen]
  // A list that has grown by much may be all holes, and its copy could fill the heap.
  const next: List = given.length < previous.length + manyParts ? [...given] : given
  const shorter = Math.min(next.length, previous.length)
  const shift = previous.length - next.length
  let head = 0
  let tailAt = next.length
  while (head < shorter && Object.is(next[head], previous[head])) head++
  while (tailAt > head && tailAt + shift > head && Object.is(next[tailAt - 1], previous[tailAt - 1 + shift])) tailAt--
  const changed: number[] = []
  for (let i = head; i < tailAt; i++) {
    if (i < shorter && Object.is(next[i], previous[i])) continue
    if (!(i in given)) return null
    changed.push(i)
  }
  return { tailAt, changed }
}
