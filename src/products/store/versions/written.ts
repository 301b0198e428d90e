import { byBytes } from '../../service/order.js'
import { stateToJson } from '../../../values/json.js'
import { isBytes } from '../../../values/plain.js'
import { isRecord } from '../../../values/state.js'
import { internals, isTable } from '../../../values/tableInternals.js'

/*
 * The values that a command has written. A new collection is one, also if it is empty. A deletion writes none, and
 * neither does a move within an array.
 */

/** A value of the next state that is written, or that has written parts. */
export interface Written {
  readonly value: unknown
  /** By key, or by position in an array. Null for a primitive and for bytes. */
  readonly parts: ReadonlyMap<string | number, Written> | null
}

type Pair = readonly [key: string | number, before: unknown, after: unknown]

/** Null if nothing is written. It skips what the two states share. */
export const writtenIn = (before: unknown, after: unknown): Written | null => {
  if (after === undefined || isSameLeaf(before, after)) return null
  const pairs = pairsOf(before, after)
  if (pairs === null) return { value: after, parts: null }
  const parts = new Map<string | number, Written>()
  for (const [key, former, next] of pairs) {
    const part = writtenIn(former, next)
    if (part !== null) parts.set(key, part)
  }
  return parts.size === 0 && shapeOf(before) === shapeOf(after) ? null : { value: after, parts }
}

const shapeOf = (value: unknown): 'list' | 'table' | 'record' | 'leaf' =>
  Array.isArray(value) ? 'list' : isTable(value) ? 'table' : isRecord(value) ? 'record' : 'leaf'

/** True for two empty lists, two empty tables or two empty records. */
export const areBothEmpty = (a: unknown, b: unknown): boolean =>
  shapeOf(a) === shapeOf(b) && [a, b].every((one) => (isTable(one) ? one.size : Object.keys(one as object).length) === 0)

export const isSameLeaf = (a: unknown, b: unknown): boolean => a === b || (isBytes(a) && isBytes(b) && byBytes(a, b) === 0)

/** The row or the field with this key. */
export const memberOf = (whole: unknown, key: string | number): unknown => {
  if (isTable(whole)) return whole[internals].rowAt(String(key))
  return isRecord(whole) && Object.hasOwn(whole, key) ? whole[key] : undefined
}

const pairsOf = (before: unknown, after: unknown): ReadonlyArray<Pair> | null => {
  if (Array.isArray(after)) return pairsOfItems(Array.isArray(before) ? before : [], after)
  if (isRecord(after)) {
    const former = isRecord(before) ? before : {}
    const keys = Object.keys(after).filter((key) => former[key] !== after[key])
    return keys.map((key) => [key, memberOf(before, key), after[key]])
  }
  if (!isTable(after)) return null
  const changes = after[internals].changesSince(isTable(before) ? before : after[internals].withRows([]), Infinity)!
  return changes.map((change) => [change.key, change.before, change.after])
}

/** The new items. If as many have gone, each is taken for an edit of one of those. */
const pairsOfItems = (before: ReadonlyArray<unknown>, after: ReadonlyArray<unknown>): ReadonlyArray<Pair> => {
  let start = 0
  let rest = 0
  const shared = Math.min(before.length, after.length)
  while (start < shared && before[start] === after[start]) start++
  while (start + rest < shared && before.at(-1 - rest) === after.at(-1 - rest)) rest++
  const middleOf = (items: ReadonlyArray<unknown>): Items => items.slice(start, items.length - rest).map((item, i) => [start + i, item])
  const others = withoutCommon([middleOf(before), middleOf(after)], (item) => item)
  // The items of a row are parsed anew, so their texts are compared too.
  const [gone, come] = withoutCommon(others, stateToJson)
  return come.map(([at, item], i) => [at, gone.length === come.length ? gone[i]![1] : undefined, item])
}

type Items = ReadonlyArray<readonly [at: number, item: unknown]>

/** Each of two lists without the items that the other has. An item that one list has more often stays that often. */
const withoutCommon = ([a, b]: readonly [Items, Items], keyOf: (item: unknown) => unknown): readonly [Items, Items] => {
  const without = (items: Items, others: Items): Items => {
    const counts = new Map<unknown, number>()
    for (const key of others.map(([, item]) => keyOf(item))) counts.set(key, (counts.get(key) ?? 0) + 1)
    return items.filter(([, item]) => {
      const key = keyOf(item)
      const count = counts.get(key) ?? 0
      counts.set(key, count - 1)
      return count <= 0
    })
  }
  return [without(a, b), without(b, a)]
}
