import { hasSameItems } from '../../../hasSameItems.js'
import { type Contents, headOfEntry, type Index, isSameIndex } from '../../../values/rows/contents.js'
import { above, type Lines, linesIn, rankOf } from '../../../values/rows/lines.js'
import { missingIn, type RequiredFields, type RankRun, runsWithValues } from '../../../values/rows/nulls.js'
import { headOfKey, headOfLine, keyOfHead } from '../../../values/rows/order.js'
import { sharedChangesBetween } from './changes.js'
import type { Reach } from '../../../values/tableInternals.js'
import { checkIndex } from './oversized.js'
import { lineAt } from '../../../values/rows/deferred.js'

/* A span is the result of a range scan: positions in a sorted tree. No row is read until it is iterated. */

/** Lines of a table, or of one of its indexes. They follow each other, except for the entries with a skipped null. */
export interface Span {
  readonly contents: Contents
  /** It is built. Null: the order is that of the keys. */
  readonly index: Index | null
  /** In the order of reading. None is empty. */
  readonly runs: ReadonlyArray<RankRun>
  readonly size: number
  readonly required: RequiredFields
  readonly isReversed: boolean
  /** The rank of the first line that a limit has left out. Null if there is none. */
  readonly cutAt: number | null
}

/** The lines from `low` on and below `high`, as far as they belong to a page. Null: no bound. */
export interface SpanBounds {
  readonly low: string | null
  readonly high: string | null
  readonly after: string | null
  readonly limit: number
  /** Default: none. */
  readonly required?: RequiredFields
  readonly isReversed: boolean
}

export const wholeSpan = (contents: Contents): Span => {
  const { size } = contents.rows
  return { contents, index: null, runs: size === 0 ? [] : [[0, size]], size, required: [], isReversed: false, cutAt: null }
}

export const spanOf = (contents: Contents, index: Index | null, bounds: SpanBounds): Span => {
  if (index !== null) checkIndex(index)
  const { low, high, after, limit, required = [], isReversed } = bounds
  const tree = treeOf({ contents, index })
  let start = low === null ? 0 : rankOf(tree, low)
  let end = high === null ? tree.size : rankOf(tree, high)
  if (after !== null) {
    const last = headOfCursor(index, after)
    if (isReversed) end = Math.min(end, rankOf(tree, last))
    else start = Math.max(start, rankOf(tree, above(last)))
  }
  const runs: RankRun[] = []
  let size = 0
  let cutAt: number | null = null
  for (const [from, to] of runsWithValues(tree, [start, end], required, isReversed)) {
    const count = Math.min(limit - size, to - from)
    if (count > 0) runs.push(isReversed ? [to - count, to] : [from, from + count])
    size += count
    if (count === to - from) continue
    cutAt = isReversed ? to - count - 1 : from + count
    break
  }
  return { contents, index, runs, size, required, isReversed, cutAt }
}

/** A change of another line leaves the span as it is. It ends with the first line that its limit has left out. */
export const reachOf = (span: Span, { low, high, after }: SpanBounds): Reach => {
  const { index, isReversed, cutAt } = span
  const headAt = (rank: number): string => (index === null ? headOfLine(lineOfRank(span, rank)) : lineOfRank(span, rank).slice(0, -1))
  const last = after === null ? null : headOfCursor(index, after)
  if (isReversed)
    return { index, low: cutAt === null ? low : headAt(cutAt), high: last !== null && (high === null || last < high) ? last : high }
  return {
    index,
    low: last !== null && (low === null || last >= low) ? above(last) : low,
    high: cutAt === null ? high : above(headAt(cutAt)),
  }
}

const headOfCursor = (index: Index | null, after: string): string => (index === null ? headOfKey(after) : `${after}\t`)

/** The `after` of the next page: the last key, or the last entry of the index. */
export const nextOf = (span: Span): string | null => {
  if (span.cutAt === null) return null
  const last = lineOfRank(span, span.isReversed ? lowestOf(span) : highestOf(span))
  return span.index === null ? keyOfHead(headOfLine(last)) : last.slice(0, -2)
}

/** The heads of the rows. */
export function* headsIn(span: Span): Generator<string, void> {
  for (const line of linesOfSpan(span)) yield span.index === null ? headOfLine(line) : headOfEntry(line)
}

/** The lines of the rows. */
export function* rowLinesIn(span: Span): Generator<string, void> {
  if (span.index === null) yield* linesOfSpan(span)
  else for (const head of headsIn(span)) yield lineAt(span.contents.rows, head)!
}

/** Up to this many rows, comparing them is faster than comparing two trees. */
const fewRows = 4
/** Spans with more rows count as different if their tables share too little. */
const maxComparedRows = 4_096

/** True if two spans have the same rows. It costs as much as the changes between their tables, and not as the rows. */
export const isSameSpan = (a: Span, b: Span): boolean => {
  const { size, required } = a
  const isSameOrder = a.isReversed === b.isReversed && (a.index && b.index ? isSameIndex(a.index, b.index) : a.index === b.index)
  if (size !== b.size || (a.cutAt === null) !== (b.cutAt === null) || !isSameOrder || !hasSameItems(required, b.required)) return false
  if (size === 0 || (a.contents.rows === b.contents.rows && lowestOf(a) === lowestOf(b))) return true
  const first = lineOfRank(a, lowestOf(a))
  const last = lineOfRank(a, highestOf(a))
  if (first !== lineOfRank(b, lowestOf(b)) || last !== lineOfRank(b, highestOf(b))) return false
  const changes = size > fewRows ? sharedChangesBetween(a.contents, b.contents) : null
  if (changes !== null)
    return !changes.linesIn(a.index).some((line) => first <= line && line <= last && missingIn(line, required) === undefined)
  if (size > maxComparedRows) return false
  const others = rowLinesIn(b)
  return [...rowLinesIn(a)].every((line) => line === others.next().value)
}

const treeOf = ({ contents, index }: Pick<Span, 'contents' | 'index'>): Lines => (index === null ? contents.rows : index.entries!)
const lineOfRank = (span: Span, rank: number): string => linesIn(treeOf(span), rank, rank + 1).next().value!

/** The ranks of the two outer lines of a span that is not empty. */
const lowestOf = ({ runs, isReversed }: Span): number => runs.at(isReversed ? -1 : 0)![0]
const highestOf = ({ runs, isReversed }: Span): number => runs.at(isReversed ? 0 : -1)![1] - 1

function* linesOfSpan(span: Span): Generator<string, void> {
  for (const [start, end] of span.runs) yield* linesIn(treeOf(span), start, end, span.isReversed)
}
