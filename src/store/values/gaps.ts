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
 * The stretches in which two lists differ, in order. All items between them are equal, and keep their order. This is
 * the patience diff: it takes O(n log n), however many items differ.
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
  for (const [from, to] of [...longestRun(equalPairs(former, next)), [former.length, next.length] as const]) {
    if (from > i || to > j) gaps.push({ at: head + j, removed: former.slice(i, from), added: next.slice(j, to) })
    i = from + 1
    j = to + 1
  }
  return gaps
}

/** The positions of an item in the first list and in the second. */
type Pair = readonly [from: number, to: number]

/** In the order of `next`. Only items that are not in both lists themselves are compared by their contents. */
const equalPairs = (former: ReadonlyArray<unknown>, next: ReadonlyArray<unknown>): ReadonlyArray<Pair> => {
  // A single replaced item is a gap. It is not compared, because it may be large.
  if (former.length * next.length <= 1) return []
  const inFormer = new Set(former)
  const inNext = new Set(next)
  const keyOf = (item: unknown): unknown => (typeof item === 'object' && inFormer.has(item) && inNext.has(item) ? item : stateToJson(item))
  const positions = new Map<unknown, number[]>()
  for (let from = former.length - 1; from >= 0; from--) {
    const key = keyOf(former[from])
    if (positions.get(key)?.push(from) === undefined) positions.set(key, [from])
  }
  return next.flatMap((item, to) => {
    const from = positions.get(keyOf(item))?.pop()
    return from === undefined ? [] : [[from, to] as const]
  })
}

/** The most pairs that have the same order in both lists: a longest increasing subsequence. */
const longestRun = (pairs: ReadonlyArray<Pair>): ReadonlyArray<Pair> => {
  interface Run {
    readonly last: Pair
    readonly rest: Run | undefined
  }
  const best: Run[] = []
  for (const last of pairs) {
    let low = 0
    let high = best.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (best[middle]!.last[0] < last[0]) low = middle + 1
      else high = middle
    }
    best[low] = { last, rest: best[low - 1] }
  }
  const found: Pair[] = []
  for (let run = best.at(-1); run !== undefined; run = run.rest) found.push(run.last)
  return found.reverse()
}
