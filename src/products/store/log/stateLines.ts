import * as shape from '../format/shape.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { maxDepth } from '../../../values/plain.js'
import { type Contents, hashOfLine, jsonOfLine } from '../../../values/rows/contents.js'
import { createPacer, endOf, textsIn } from '../../../values/rows/lines.js'
import { headOfKey, headOfLine, keyOfHead } from '../../../values/rows/order.js'
import { measureOf, measureSliced } from '../../../values/measure.js'
import type { State } from '../../../values/state.js'
import { type AnyTable, internals, isTable } from '../../../values/tableInternals.js'
import { tableOf } from '../table/table.js'
import { fromJson, stateToJson } from '../../../values/json.js'
import { type LineReader, readLineOrRest, readLine, readTree } from '../../../values/rows/lineReader.js'
import { bytesOfText, widthOf } from '../../../values/size.js'

/*
 * A state as short lines, so that a snapshot is written and read in pieces. A line has a key, a tab, and the JSON of
 * its part. A large part has the name of its kind instead, then a line for each of its own parts, and then an empty
 * line. The lines of a table are those that it keeps in the memory, after the indexes that count for its size.
 *
 *   box→object
 *   sold→1
 *   bookings→table {"indexes":[["owner"]],"bytes":10}
 *   b17→{"owner":"ann","seat":4}
 *   (three empty lines: they end the table, the slice and the state)
 */

const maxInlineBytes = 1 << 16
const tableMark = 'table '

/** The line between the state and its stored indexes (storedIndexes.ts). */
export const indexesMark = 'indexes\n'

/** The lines of a state, some at a time. Null stands for work that gave no line. `headingOf` may add fields. */
export function* serializeState(state: State, headingOf = ({ counted }: Contents): object => counted): Generator<string | null, void> {
  for (const _ of measureSliced(state)) yield null
  const open = [partsIn(state)]
  while (open.length > 0) {
    const { done, value: next } = open.at(-1)!.next()
    if (done === true) {
      open.pop()
      yield '\n'
      continue
    }
    const [head, part] = next
    const { bytes, height, hasTable } = measureOf(part)
    if (isTable(part)) {
      yield `${head}${tableMark}${JSON.stringify(headingOf(part[internals].contents))}\n`
      yield* textsIn(part[internals].contents.rows)
      yield '\n'
    } else if (height === 0 || (bytes <= maxInlineBytes && height <= maxDepth && !hasTable)) yield `${head}${stateToJson(part)}\n`
    else {
      yield `${head}${containerKindOf(part)}\n`
      open.push(partsIn(part as State))
    }
  }
}

const containerKindOf = (part: unknown): string => {
  if (Array.isArray(part)) return 'array'
  return Object.getPrototypeOf(part) === null ? 'bare' : 'object'
}

function* partsIn(parent: State | ReadonlyArray<unknown>): Generator<readonly [head: string, part: unknown], void> {
  if (Array.isArray(parent)) for (const item of parent) yield ['\t', item]
  else for (const key of Object.keys(parent)) yield [headOfKey(key), (parent as State)[key]]
}

type Parent = Record<string, unknown> | unknown[]

const emptyOf = new Map<string, () => Parent>([
  ['object', () => ({})],
  ['bare', () => Object.create(null) as Parent],
  ['array', () => []],
])

/** Returns the hash in the heading of a table, or undefined if the hash must be computed from the rows. */
export type StoredHashOf = (heading: object) => number | undefined

/** The state in these lines. Its tables have no indexes. Throws if the lines are damaged. */
export function* parseState(reader: LineReader, storedHashOf?: StoredHashOf): TimeSliced<State> {
  const state = {}
  const open: Parent[] = [state]
  const isPauseDue = createPacer()
  while (open.length > 0) {
    const line = yield* readLine(reader)
    const parent = open.at(-1)!
    if (line === '\n') open.pop()
    else {
      const key = keyOfHead(headOfLine(line))
      const json = jsonOfLine(line)
      const empty = emptyOf.get(json)?.()
      const part =
        empty ?? (json.startsWith(tableMark) ? yield* parseTable(json.slice(tableMark.length), reader, storedHashOf) : fromJson(json))
      if (Array.isArray(parent)) parent.push(part)
      else parent[key] = part
      if (empty !== undefined) open.push(empty)
    }
    if (isPauseDue(line.length)) yield
  }
  if (!['', indexesMark].includes(yield* readLineOrRest(reader))) throw new Error('It has lines after its end.')
  return state
}

const Counted = shape.type({ indexes: shape.array(shape.array(shape.string)), bytes: shape.number })

function* parseTable(json: string, reader: LineReader, storedHashOf?: StoredHashOf): TimeSliced<AnyTable> {
  const heading: unknown = JSON.parse(json)
  if (!Counted.is(heading)) throw new Error('A table does not name its indexes.')
  const counted = { indexes: heading.indexes, bytes: heading.bytes }
  const storedHash = storedHashOf?.(heading)
  let rowBytes = 0
  let hash = 0
  let last = ''
  const rows = yield* readTree(reader, (text) => {
    const isNarrow = widthOf(text) === 1
    for (let start = 0, end; start < text.length; start = end) {
      end = endOf(text, start)
      const line = text.slice(start, end)
      const head = headOfLine(line)
      if (head <= last) throw new Error('The rows of a table are out of order.')
      last = head
      rowBytes += bytesOfText(line, isNarrow ? 1 : widthOf(line))
      // A slice is slower to read than its leaf.
      if (storedHash === undefined) hash = (hash + hashOfLine(text, start, end)) | 0
    }
  })
  return tableOf({ rows, rowBytes, counted, hash: storedHash ?? hash >>> 0, indexes: [] })
}
