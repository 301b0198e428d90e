import { hasSameItems } from '../../hasSameItems.js'
import type { TimeSliced } from '../../timeSlices.js'
import { bytesOfText, widthOf } from '../size.js'
import { bytesOfEntries, entriesOf, type Fields, isDotted, isLeftOut, valueAt } from './entries.js'
import { buildTree, createPacer, type Lines, linesIn, noLines } from './lines.js'
import { headOfLine } from './order.js'
import { LineSorter } from './sorting.js'
import { lineAt, withLine } from './deferred.js'

/*
 * A table as sorted lines of text. The encoded key with which a line begins is its head (order.ts). With `→` for a tab:
 *
 *   a row      b17→{"owner":"ann","seat":4}
 *   an entry   tann→b17→                        in the index of `owner`
 */

/** The rows of a table, and what follows from them. */
export interface Contents {
  readonly rows: Lines
  readonly rowBytes: number
  readonly counted: CountedIndexes
  /** The sum of the hashes of the rows. So it follows each change, and does not depend on the shape of the tree. */
  readonly hash: number
  readonly indexes: ReadonlyArray<Index>
}

/** The indexes that the log names, and the size of their entries. This server may have other ones. */
export interface CountedIndexes {
  readonly indexes: ReadonlyArray<Fields>
  readonly bytes: number
}

export interface IndexDefinition {
  readonly name: string
  readonly fields: Fields
}

export interface Index extends IndexDefinition {
  /** Null until the index is built. */
  readonly entries: Lines | null
  /** The number of rows for which `isLeftOut` holds. */
  readonly leftOut?: number
}

export const noContents: Contents = { rows: noLines, rowBytes: 0, counted: { indexes: [], bytes: 0 }, hash: 0, indexes: [] }

/** The size that counts for the limit of a store. */
export const bytesOfContents = ({ rowBytes, counted }: Contents): number => rowBytes + counted.bytes

export const jsonOfLine = (line: string): string => line.slice(line.indexOf('\t') + 1, -1)

/** The head of the row that an entry of an index names. */
export const headOfEntry = (entry: string): string => entry.slice(entry.lastIndexOf('\t', entry.length - 3) + 1, -1)

/** The contents with this JSON as the row of this head, or without that row. The same if nothing changes. */
export const withRow = (contents: Contents, head: string, json: string | undefined): Contents =>
  replaceLine(contents, head, lineAt(contents.rows, head), json)

/** The same for a caller that has the former line. */
export const replaceLine = (contents: Contents, head: string, before: string | undefined, json: string | undefined): Contents => {
  const after = json === undefined ? undefined : `${head}${json}\n`
  if (before === after) return contents
  const isIndexed = contents.counted.indexes.length > 0 || contents.indexes.some(({ entries }) => entries !== null)
  const change = isIndexed ? { before, after, former: before && parseRow(before), next: after && parseRow(after) } : null
  return {
    rows: withLine(contents.rows, head, after),
    rowBytes: contents.rowBytes - bytesOfLine(before) + bytesOfLine(after),
    counted: change === null ? contents.counted : recount(contents.counted, change),
    hash: (contents.hash - hashOfLine(before) + hashOfLine(after)) >>> 0,
    indexes: change === null ? contents.indexes : updateIndexes(contents.indexes, change),
  }
}

/** By how much `withRow` would make the contents larger. It touches no index. */
export const growthBy = ({ rows, counted }: Contents, head: string, json: string): number => {
  const bytesOf = (line: string | undefined): number =>
    line === undefined ? 0 : bytesOfLine(line) + bytesInIndexes(counted.indexes, line, parseRow(line))
  return bytesOf(`${head}${json}\n`) - bytesOf(lineAt(rows, head))
}

/** The contents with these sorted rows, and without indexes. Null stands for work that gave no row. */
export function* buildContents(sorted: Iterable<string | null>): TimeSliced<Contents> {
  let rowBytes = 0
  let hash = 0
  function* summed(): Generator<string | null, void> {
    for (const line of sorted) {
      yield line
      if (line === null) continue
      rowBytes += bytesOfText(line)
      hash = (hash + hashOfLine(line)) >>> 0
    }
  }
  const rows = yield* buildTree(summed())
  return { ...noContents, rows, rowBytes, hash }
}

/** The same table without rows. */
export const withoutRows = ({ counted, indexes }: Contents): Contents => ({
  ...noContents,
  counted: { indexes: counted.indexes, bytes: 0 },
  indexes: indexes.map(({ name, fields }) => ({ name, fields, entries: noLines })),
})

export const counts = ({ counted }: Contents, indexes: ReadonlyArray<Fields>): boolean =>
  counted.indexes === indexes || JSON.stringify(counted.indexes) === JSON.stringify(indexes)

/** The contents for whose size these indexes count. None is built for that. */
export function* countIndexBytes(contents: Contents, indexes: ReadonlyArray<Fields>): TimeSliced<Contents> {
  if (counts(contents, indexes)) return contents
  const isPauseDue = createPacer()
  let bytes = 0
  for (const line of linesIn(contents.rows)) {
    bytes += bytesInIndexes(indexes, line, parseRow(line))
    if (isPauseDue(line.length)) yield
  }
  return { ...contents, counted: { indexes, bytes } }
}

/** The same rows with these indexes. One that the contents have already stays built. */
export const withIndexes = (contents: Contents, definitions: ReadonlyArray<IndexDefinition>): Contents => {
  if (definitions === contents.indexes) return contents
  const indexes = definitions.map(
    ({ name, fields }) => contents.indexes.find((index) => isSameIndex(index, { name, fields })) ?? { name, fields, entries: null },
  )
  return hasSameItems(indexes, contents.indexes) ? contents : { ...contents, indexes }
}

export const isSameIndex = (a: IndexDefinition, b: IndexDefinition): boolean => a.name === b.name && hasSameItems(a.fields, b.fields)

/** The contents with this index built, by default with all. Each row is parsed once for all of them. */
export function* buildIndexes(contents: Contents, name?: string): TimeSliced<Contents> {
  const missing = contents.indexes.filter((index) => index.entries === null && (name ?? index.name) === index.name)
  if (missing.length === 0) return contents
  const works = missing.map((index) => ({ index, unsorted: new LineSorter(), leftOut: 0 }))
  const isPauseDue = createPacer()
  for (const line of linesIn(contents.rows)) {
    const row = parseRow(line)
    for (const work of works) {
      const found = entriesOf(work.index.fields, line, row)
      if (isLeftOut(work.index.fields, row)) work.leftOut++
      if (isPauseDue(line.length + work.unsorted.add(found))) yield
    }
  }
  const built = new Map<Index, Index>()
  for (const { index, unsorted, leftOut } of works) built.set(index, { ...index, entries: yield* unsorted.sort(), leftOut })
  return { ...contents, indexes: contents.indexes.map((index) => built.get(index) ?? index) }
}

/**
 * The contents with those built indexes of `former` that fit them too: the keys are the same, and no row has another
 * value in a field of the index. One comparison of the rows costs less than the sorting.
 */
export function* reuseIndexes(contents: Contents, former: Contents): TimeSliced<Contents> {
  if (contents === former || contents.indexes.length > 0 || contents.rows.size !== former.rows.size) return contents
  const formerLines = linesIn(former.rows)
  const isPauseDue = createPacer()
  let { indexes } = former
  for (const line of linesIn(contents.rows)) {
    const formerLine = formerLines.next().value!
    if (indexes.length === 0 || !line.startsWith(headOfLine(formerLine))) return contents
    if (line !== formerLine) {
      const before = parseRow(formerLine)
      const after = parseRow(line)
      indexes = indexes.filter((index) => isUntouched(index.fields, before, after))
    }
    if (isPauseDue(line.length)) yield
  }
  return { ...contents, indexes }
}

/** An array counts as changed, and so does a nested field. */
const isUntouched = (fields: Fields, former: unknown, next: unknown): boolean => {
  for (const field of fields) if (valueAt(former, field) !== valueAt(next, field) || isDotted(field)) return false
  return true
}

/** The entries that an index has for a row. */
export const entriesOfLine = (index: IndexDefinition, line: string): ReadonlyArray<string> => entriesOf(index.fields, line, parseRow(line))

export const parseRow = (line: string): unknown => JSON.parse(jsonOfLine(line))

/** The two lines of a changed row, and their parsed JSON. Each is undefined where there is no row. */
interface LineChange {
  readonly before: string | undefined
  readonly after: string | undefined
  readonly former: unknown
  readonly next: unknown
}

/** An entry has the width of its row's line, so a wide character in any field changes the size of all. */
const recount = ({ indexes, bytes }: CountedIndexes, { before, after, former, next }: LineChange): CountedIndexes => {
  const hasSameWidth = before !== undefined && after !== undefined && widthOf(before) === widthOf(after)
  for (const fields of indexes)
    if (!hasSameWidth || !isUntouched(fields, former, next))
      bytes += (after ? bytesOfEntries(fields, after, next) : 0) - (before ? bytesOfEntries(fields, before, former) : 0)
  return { indexes, bytes }
}

/** Returns the same list if no entry changes. */
const updateIndexes = (indexes: ReadonlyArray<Index>, change: LineChange): ReadonlyArray<Index> => {
  const updated = indexes.map((index) => updateIndex(index, change))
  return hasSameItems(updated, indexes) ? indexes : updated
}

const updateIndex = (index: Index, { before: formerLine, after: nextLine, former, next }: LineChange): Index => {
  if (index.entries === null || isUntouched(index.fields, former, next)) return index
  const before = formerLine === undefined ? [] : entriesOf(index.fields, formerLine, former)
  const after = nextLine === undefined ? [] : entriesOf(index.fields, nextLine, next)
  let { entries } = index
  for (const entry of without(before, after)) entries = withLine(entries, entry.slice(0, -1))
  for (const entry of without(after, before)) entries = withLine(entries, entry.slice(0, -1), entry)
  const gained = Number(isLeftOut(index.fields, next)) - Number(isLeftOut(index.fields, former))
  return entries === index.entries && gained === 0 ? index : { ...index, entries, leftOut: (index.leftOut ?? 0) + gained }
}

/** Most rows have one entry in an index, and need no set. */
const without = (entries: ReadonlyArray<string>, others: ReadonlyArray<string>): ReadonlyArray<string> => {
  if (others.length <= 1) return entries.filter((entry) => entry !== others[0])
  const known = new Set(others)
  return entries.filter((entry) => !known.has(entry))
}

const bytesInIndexes = (indexes: ReadonlyArray<Fields>, line: string, row: unknown): number =>
  indexes.reduce((sum, fields) => sum + bytesOfEntries(fields, line, row), 0)

const bytesOfLine = (line: string | undefined): number => (line === undefined ? 0 : bytesOfText(line))

/** FNV-1a, and then the last steps of MurmurHash3. Without those, the changes of two rows would often cancel out. */
export const hashOfLine = (line: string | undefined, start = 0, end = line?.length ?? 0): number => {
  if (line === undefined) return 0
  let hash = 0x811c9dc5 | 0
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ line.charCodeAt(i), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
