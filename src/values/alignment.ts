/* Matches the items of two lists, so that few edits turn one into the other. Items are compared by identity. */

/** The positions of an item in the first list and in the second, or those of the first of `length` items. */
export type Pair = readonly [from: number, to: number, length?: number]

/** Pairs of equal items, which rise in both lists. */
type Alignment = ReadonlyArray<Pair>
type List = ReadonlyArray<unknown>

/**
 * Takes O(n log n), however many items differ. The patience diff is best for unique items, but it pairs the wrong ones
 * where items repeat, as in a list of zeros and ones.
 */
export const align = (former: List, next: List): Alignment => {
  const patient = longestRun(pairInOrder(former, next))
  if (!hasRepeats(former) && !hasRepeats(next)) return patient
  const path = findShortestPath(former, next)
  const other = path === null ? alignByPosition(former, next) : pairsOf(path)
  return other.length >= patient.length ? other : patient
}

/** Takes no memory for each item, but finds nothing in lists with many edits. */
export const alignInRuns = (former: List, next: List): Alignment => {
  const runs: Pair[] = []
  for (let path = findShortestPath(former, next) ?? undefined; path !== undefined; path = path.rest)
    runs.push([path.start, path.start + path.shift, path.end - path.start])
  return runs.reverse()
}

const hasRepeats = (list: List): boolean => new Set(list).size < list.length

const alignByPosition = (former: List, next: List): Alignment =>
  next.flatMap((item, at) => (item === former[at] ? [[at, at] as const] : []))

/** Some edits, then equal items: in `former` from `start` to before `end`, and `shift` places later in `next`. */
interface Path {
  readonly shift: number
  readonly start: number
  readonly end: number
  readonly rest: Path | undefined
}

/** A step compares two items. Making a path takes as long as many steps. */
const stepsPerPath = 64
const maxStepsPerItem = 16
const maxExtraSteps = 256 * stepsPerPath

/**
 * Ukkonen's algorithm. Each round allows one more edit, and keeps the furthest path for each shift. Null if the lists
 * differ too much to finish in linear time.
 */
const findShortestPath = (former: List, next: List): Path | null => {
  let stepsLeft = maxExtraSteps + maxStepsPerItem * (former.length + next.length)
  const extend = (shift: number, start: number, rest?: Path): Path => {
    let end = start
    while (end < former.length && former[end] === next[end + shift]) end++
    stepsLeft -= stepsPerPath + end - start
    return { shift, start, end, rest }
  }
  let paths = new Map([[0, extend(0, 0)]])
  while (stepsLeft > 0) {
    const last = paths.get(next.length - former.length)
    if (last?.end === former.length) return last
    const longer = new Map<number, Path>()
    const offer = (shift: number, start: number, rest: Path): void => {
      const isInside = start <= former.length && start + shift <= next.length
      if (isInside && start > (longer.get(shift)?.end ?? -1)) longer.set(shift, extend(shift, start, rest))
    }
    for (const path of paths.values()) offer(path.shift, path.end + 1, path) // An item is replaced.
    for (const path of paths.values()) offer(path.shift - 1, path.end + 1, path) // It is removed.
    for (const path of paths.values()) offer(path.shift + 1, path.end, path) // It is added.
    paths = longer
  }
  return null
}

const pairsOf = (last: Path): Alignment => {
  const pairs: Pair[] = []
  for (let path: Path | undefined = last; path !== undefined; path = path.rest)
    for (let from = path.end - 1; from >= path.start; from--) pairs.push([from, from + path.shift])
  return pairs.reverse()
}

/** Pairs each item of `next` with the first equal one of `former` that is still free. */
const pairInOrder = (former: List, next: List): ReadonlyArray<Pair> => {
  const positions = new Map<unknown, number[]>()
  for (let from = former.length - 1; from >= 0; from--) {
    if (positions.get(former[from])?.push(from) === undefined) positions.set(former[from], [from])
  }
  return next.flatMap((item, to) => {
    const from = positions.get(item)?.pop()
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
