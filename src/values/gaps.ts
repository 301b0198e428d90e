import { align, alignInRuns, type Pair } from './alignment.js'
import { stateToJson } from './json.js'

/**
 * A stretch in which two lists differ: `removed` stood in the first list, where `added` stands in the second, from `at`
 * on.
 */
export interface Gap<T> {
  readonly at: number
  readonly removed: ReadonlyArray<T>
  readonly added: ReadonlyArray<T>
}

/**
 * The stretches in which two lists differ, in order. All items between them are equal, and keep their order.
 *
 *   before   a b c d e
 *   after    a c d x e      gaps: b is removed at 1, x is added at 3
 */
export const gapsBetween = <T>(before: ReadonlyArray<T>, after: ReadonlyArray<T>): ReadonlyArray<Gap<T>> => {
  const shorter = Math.min(before.length, after.length)
  let head = 0
  let tail = 0
  while (head < shorter && before[head] === after[head]) head++
  while (head + tail < shorter && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++
  const former = before.slice(head, before.length - tail)
  const next = after.slice(head, after.length - tail)
  const gaps: Gap<T>[] = []
  let i = 0
  let j = 0
  for (const [from, to, length = 1] of [...equalPairs(former, next), [former.length, next.length] as const]) {
    if (from > i || to > j) gaps.push({ at: head + j, removed: former.slice(i, from), added: next.slice(j, to) })
    i = from + length
    j = to + length
  }
  return gaps
}

/** `align` takes some hundred bytes for each item, and a number takes eight in the state. */
const maxAlignedScalars = 1 << 16

const isScalar = (item: unknown): boolean => item === null || typeof item === 'number' || typeof item === 'boolean'

/** Only items that are not in both lists themselves are compared by their contents. */
const equalPairs = (former: ReadonlyArray<unknown>, next: ReadonlyArray<unknown>): ReadonlyArray<Pair> => {
  // A single replaced item is a gap. It is not compared, because it may be large.
  if (former.length * next.length <= 1) return []
  if (former.length + next.length > maxAlignedScalars && next.every(isScalar)) return alignInRuns(former, next)
  const inFormer = new Set(former)
  const inNext = new Set(next)
  const keyOf = (item: unknown): unknown => (typeof item === 'object' && inFormer.has(item) && inNext.has(item) ? item : stateToJson(item))
  return align(former.map(keyOf), next.map(keyOf))
}
