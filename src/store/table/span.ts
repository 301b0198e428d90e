import { type Contents, headOfEntry, type Index, isSameIndex } from '../rows/contents.js'
import { above, type Lines, linesIn, rankOf } from '../rows/lines.js'
import { headOfKey, headOfLine, keyOfHead } from '../rows/order.js'
import { sharedChangesBetween } from './changes.js'
import type { Reach } from '../values/tableInternals.js'
import { checkIndex } from './oversized.js'
import { lineAt } from '../rows/deferred.js'

/* A span is the result of a range scan: two positions in a sorted tree. No row is read until it is iterated. */

/** Lines that follow each other in a table, or in one of its indexes: from the rank `start` on, and before `end`. */
export interface Span {
  readonly contents: Contents
  /** It is built. Null: the order is that of the keys. */
  readonly index: Index | null
  readonly start: number
  readonly end: number
  readonly isReversed: boolean
  /** True if a limit has left lines out. */
  readonly isCut: boolean
}

/** The lines from `low` on and below `high`, as far as they belong to a page. Null: no bound. */
export interface SpanBounds {
  readonly low: string | null
  readonly high: string | null
  readonly after: string | null
  readonly limit: number
  readonly isReversed: boolean
}

export const wholeSpan = (contents: Contents): Span => ({
  contents,
  index: null,
  start: 0,
  end: contents.rows.size,
  isReversed: false,
  isCut: false,
})

export const spanOf = (contents: Contents, index: Index | null, { low, high, after, limit, isReversed }: SpanBounds): Span => {
  if (index !== null) checkIndex(index)
  const tree = treeOf({ contents, index })
  let start = low === null ? 0 : rankOf(tree, low)
  let end = high === null ? tree.size : rankOf(tree, high)
  if (after !== null) {
    const last = headOfCursor(index, after)
    if (isReversed) end = Math.min(end, rankOf(tree, last))
    else start = Math.max(start, rankOf(tree, above(last)))
  }
  const size = Math.min(limit, Math.max(0, end - start))
  const isCut = size < end - start
  return { contents, index, start: isReversed ? end - size : start, end: isReversed ? end : start + size, isReversed, isCut }
}

/** A change of another line leaves the span as it is. It ends with the first line that its limit has left out. */
export const reachOf = (span: Span, { low, high, after }: SpanBounds): Reach => {
  const { index, start, end, isReversed, isCut } = span
  const headAt = (rank: number): string => (index === null ? headOfLine(lineOfRank(span, rank)) : lineOfRank(span, rank).slice(0, -1))
  const last = after === null ? null : headOfCursor(index, after)
  if (isReversed)
    return { index, low: isCut ? headAt(start - 1) : low, high: last !== null && (high === null || last < high) ? last : high }
  return { index, low: last !== null && (low === null || last >= low) ? above(last) : low, high: isCut ? above(headAt(end)) : high }
}

const headOfCursor = (index: Index | null, after: string): string => (index === null ? headOfKey(after) : `${after}\t`)

/** The `after` of the next page: the last key, or the last entry of the index. */
export const nextOf = (span: Span): string | null => {
  if (!span.isCut) return null
  const last = lineOfRank(span, span.isReversed ? span.start : span.end - 1)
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
  const size = a.end - a.start
  const isSameOrder = a.isReversed === b.isReversed && (a.index && b.index ? isSameIndex(a.index, b.index) : a.index === b.index)
  if (size !== b.end - b.start || a.isCut !== b.isCut || !isSameOrder) return false
  if (size === 0 || (a.contents.rows === b.contents.rows && a.start === b.start)) return true
  const first = lineOfRank(a, a.start)
  const last = lineOfRank(a, a.end - 1)
  if (first !== lineOfRank(b, b.start) || last !== lineOfRank(b, b.end - 1)) return false
  const changes = size > fewRows ? sharedChangesBetween(a.contents, b.contents) : null
  if (changes !== null) return !changes.linesIn(a.index).some((line) => first <= line && line <= last)
  if (size > maxComparedRows) return false
  const others = rowLinesIn(b)
  return [...rowLinesIn(a)].every((line) => line === others.next().value)
}

const treeOf = ({ contents, index }: Pick<Span, 'contents' | 'index'>): Lines => (index === null ? contents.rows : index.entries!)
const linesOfSpan = (span: Span): Iterable<string> => linesIn(treeOf(span), span.start, span.end, span.isReversed)
const lineOfRank = (span: Span, rank: number): string => linesIn(treeOf(span), rank, rank + 1).next().value!
