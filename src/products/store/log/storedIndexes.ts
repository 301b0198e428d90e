import type { TimeSliced } from '../../../timeSlices.js'
import * as shape from '../format/shape.js'
import { type Contents, counts, hashOfLine, type Index, isSameIndex, parseRow } from '../../../values/rows/contents.js'
import { entriesOf, type Fields, isLeftOut } from '../../../values/rows/entries.js'
import { type LineReader, readLineOrRest, readTree, skipTree } from '../../../values/rows/lineReader.js'
import { createPacer, type Lines, linesIn, noLines, textsIn } from '../../../values/rows/lines.js'
import { tableOf } from '../table/table.js'
import { partAt, type State, tablesIn, withPartAt } from '../../../values/state.js'
import { internals, isTable } from '../../../values/tableInternals.js'
import { indexesMark, serializeState, type StoredHashOf } from './stateLines.js'

/*
 * The hashes and the indexes of the tables in a snapshot, so that a start need not compute and sort them again. A hash
 * is in the heading of its table, and the indexes follow the state. A reader may ignore both.
 *
 *   bookings→table {"indexes":[["owner"]],"bytes":10,"writer":"n1","hash":3054}
 *   (the rest of the state)
 *   indexes
 *   {"encoding":1,"writer":"n1","path":["box","bookings"],"name":"owner","fields":["owner"],"leftOut":0}
 *   tann→b17→
 *   (an empty line ends each index)
 */

/** Raise a number whenever `entriesOf` gives other entries for a row. Indexes of other encodings are built anew. */
const encodingOf = (fields: Fields): number => (fields.length === 1 ? 1 : 2)

const Heading = shape.type({
  encoding: shape.number,
  writer: shape.string,
  path: shape.readonlyArray(shape.string),
  name: shape.string,
  fields: shape.readonlyArray(shape.string),
  leftOut: shape.number,
})

/** The lines of a state, with its hashes and all its built indexes. `writer` is the id of this server. */
export function* serializeWithIndexes(state: State, writer: string): Generator<string | null, void> {
  yield* serializeState(state, ({ counted, hash }) => ({ ...counted, writer, hash }))
  yield indexesMark
  for (const { path, table } of tablesIn(state))
    for (const { name, fields, leftOut = 0, entries } of table[internals].contents.indexes) {
      if (entries === null) continue
      yield `${JSON.stringify({ encoding: encodingOf(fields), writer, path, name, fields, leftOut })}\n`
      yield* textsIn(entries)
      yield '\n'
    }
}

const StoredHash = shape.type({ writer: shape.string, hash: shape.number })

/** Takes the stored hashes of the servers for which `isTrusted` returns true. */
export const storedHashesOf =
  (isTrusted: (writer: string) => boolean): StoredHashOf =>
  (heading) =>
    StoredHash.is(heading) && isTrusted(heading.writer) ? heading.hash : undefined

export interface IndexedState {
  readonly state: State
  /** The server that has built the indexes. Null if none of them was taken. */
  readonly writer: string | null
}

/** Gives the state those stored indexes which `initial` defines in the same way. Throws if the lines are damaged. */
export function* parseIndexes(reader: LineReader, state: State, initial: State): TimeSliced<IndexedState> {
  let indexed: IndexedState = { state, writer: null }
  for (let line = yield* readLineOrRest(reader); line !== ''; line = yield* readLineOrRest(reader)) {
    const heading: unknown = JSON.parse(line)
    if (!Heading.is(heading)) throw new Error('An index has no heading.')
    const { name, fields, leftOut, writer } = heading
    const place = tablesIn(indexed.state).find(({ path }) => path[0] === heading.path[0] && path[1] === heading.path[1])
    const own = place && partAt(initial, place.path)
    const isDefined = isTable(own) && own[internals].contents.indexes.some((index) => isSameIndex(index, heading))
    if (place !== undefined && isDefined && heading.encoding === encodingOf(fields)) {
      const { contents } = place.table[internals]
      const indexes = [...contents.indexes, { name, fields, leftOut, entries: yield* readTree(reader) }]
      indexed = { state: withPartAt(indexed.state, place.path, tableOf({ ...contents, indexes })), writer }
    } else yield* skipTree(reader)
  }
  return indexed
}

/** The size of the tables for which a start must build an index of `initial`, or count one for the size limit. */
export const countUnindexedBytes = (state: State, initial: State): number => {
  let bytes = 0
  for (const { path, table } of tablesIn(state)) {
    const own = partAt(initial, path)
    if (!isTable(own)) continue
    const { contents } = table[internals]
    const defined = own[internals].contents.indexes.map(({ fields }) => fields)
    if (contents.indexes.length < defined.length || !counts(contents, defined)) bytes += contents.rowBytes
  }
  return bytes
}

/** Compares each built index with its rows. Returns the name and the place of one that differs, or null. */
export function* findWrongIndex(state: State): TimeSliced<string | null> {
  for (const { path, table } of tablesIn(state))
    for (const { index, hash, leftOut } of yield* summarizeRows(table[internals].contents)) {
      const isRight = leftOut === (index.leftOut ?? 0) && hash === (yield* hashIfSorted(index.entries ?? noLines))
      if (!isRight) return `${index.name} of ${path.join('.')}`
    }
  return null
}

/** Compares the hash of each table with its rows. Returns the place of a table where they differ, or null. */
export function* findWrongHash(state: State): TimeSliced<string | null> {
  for (const { path, table } of tablesIn(state)) {
    const { rows, hash } = table[internals].contents
    if ((hash | 0) !== (yield* hashIfSorted(rows))) return path.join('.')
  }
  return null
}

/** What the rows demand of an index. A sum of hashes does not depend on the order, so nothing has to be sorted. */
interface IndexSummary {
  readonly index: Index
  hash: number
  leftOut: number
}

function* summarizeRows({ rows, indexes }: Contents): TimeSliced<ReadonlyArray<IndexSummary>> {
  const summaries = indexes.filter(({ entries }) => entries !== null).map((index) => ({ index, hash: 0, leftOut: 0 }))
  if (summaries.length === 0) return summaries
  const isPauseDue = createPacer()
  for (const line of linesIn(rows)) {
    const row = parseRow(line)
    for (const summary of summaries) {
      const entries = entriesOf(summary.index.fields, line, row)
      summary.hash = entries.reduce(addHash, summary.hash)
      if (isLeftOut(summary.index.fields, row)) summary.leftOut++
      if (isPauseDue(line.length * Math.max(1, entries.length))) yield
    }
  }
  return summaries
}

function* hashIfSorted(lines: Lines): TimeSliced<number | null> {
  const isPauseDue = createPacer()
  let hash = 0
  let last = ''
  for (const line of linesIn(lines)) {
    if (line <= last) return null
    last = line
    hash = addHash(hash, line)
    if (isPauseDue(line.length)) yield
  }
  return hash
}

const addHash = (sum: number, line: string): number => (sum + hashOfLine(line)) | 0
