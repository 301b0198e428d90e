import { above, type Lines, linesOf, rankOf } from './lines.js'
import { headOfNull } from './order.js'

/*
 * A null sorts first in an index, and yet it is not less than a bound: a purge of the rows that expire before now must
 * spare those that never expire. So a range skips the entries that have a null in a field for which it has a bound.
 */

/** The lines of a tree from the rank `start` on, and before the rank `end`. */
export type RankRun = readonly [start: number, end: number]

/** The positions of the fields of an index in which a search needs a value, in rising order. */
export type RequiredFields = ReadonlyArray<number>

/** The fields after the first for which a bound has a value, and no bound has null. */
export const requiredBy = (...bounds: ReadonlyArray<string | null>): RequiredFields => {
  const all = bounds.map((bound) => headsOf(bound ?? ''))
  const positions = Array.from({ length: Math.max(...all.map(({ length }) => length)) }, (_, at) => at)
  return positions.filter((at) => at > 0 && all.every((heads) => heads[at] !== headOfNull))
}

/** The first required field in which this entry has a null. */
export const missingIn = (entry: string, required: RequiredFields): number | undefined =>
  required.find((at) => headsOf(entry)[at] === headOfNull)

const headsOf = (text: string): ReadonlyArray<string> => text.match(/[^\t]*\t/g) ?? []

/**
 * The parts of a run whose entries have all required values, in the order of reading. Entries with the same first
 * fields are taken or skipped together, and so is a branch of the tree without any null.
 */
export function* runsWithValues(
  entries: Lines,
  [start, end]: RankRun,
  required: RequiredFields,
  isReversed: boolean,
): Generator<RankRun, void> {
  let rest: RankRun = [start, end]
  while (rest[0] < rest[1]) {
    const entry = required.length === 0 ? undefined : findNull(entries, rest, isReversed)
    if (entry === undefined) break
    const missing = missingIn(entry, required)
    const prefix = headsOf(entry)
      .slice(0, missing ?? required.at(-1))
      .join('')
    const nulls = prefix + headOfNull
    const rank = (bound: string): number => Math.min(end, Math.max(start, rankOf(entries, bound)))
    // Without a missing value, the gap is an empty one at the far end of the entries that begin as this one does.
    const far = isReversed ? above(nulls) : above(prefix)
    const [from, to] = missing === undefined ? [rank(far), rank(far)] : [rank(nulls), rank(above(nulls))]
    const taken: RankRun = isReversed ? [to, rest[1]] : [rest[0], from]
    if (taken[0] < taken[1]) yield taken
    rest = isReversed ? [start, from] : [to, end]
  }
  if (rest[0] < rest[1]) yield rest
}

const nullMark = `\t${headOfNull}`

/** The first entry of a run that may have a null, in the order of reading. */
const findNull = (node: Lines, [start, end]: RankRun, isReversed: boolean): string | undefined => {
  if (end <= 0 || start >= node.size || !hasNull(node)) return undefined
  const inOrder = <T>(items: T[]): T[] => (isReversed ? items.reverse() : items)
  if (node.children === null) return inOrder(linesOf(node.text).slice(Math.max(0, start), end)).find((line) => line.includes(nullMark))
  let size = 0
  for (const { child, first } of inOrder(node.children.map((child) => ({ child, first: (size += child.size) - child.size })))) {
    const found = findNull(child, [start - first, end - first], isReversed)
    if (found !== undefined) return found
  }
  return undefined
}

/** A command changes few branches, so only those are searched again. */
const searched = new WeakMap<Lines, boolean>()

const hasNull = (node: Lines): boolean => {
  if (node.children === null) return node.text.includes(nullMark)
  const found = searched.get(node) ?? node.children.some(hasNull)
  searched.set(node, found)
  return found
}
