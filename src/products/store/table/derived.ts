import type { TimeSliced } from '../../../timeSlices.js'
import { bytesOfText, resultIsTooLarge } from '../../../values/size.js'
import { buildContents, type Contents } from '../../../values/rows/contents.js'
import { linesIn } from '../../../values/rows/lines.js'
import { headOfLine, keyOfHead } from '../../../values/rows/order.js'
import { sortLines } from '../../../values/rows/sorting.js'
import { fn } from '../../../options/checks.js'
import { InvalidOption } from '../../../options/invalidOption.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { hasFormerReads } from './formerReads.js'
import { internals, isTable } from '../../../values/tableInternals.js'
import { isRecord } from '../../../values/state.js'
import { copyMark } from './reads.js'
import { frozenRowOfLine, headOf, jsonOfRow } from './rowText.js'
import { tableOf } from './table.js'
import type { Table } from '../../../values/tableTypes.js'

/*
 * Tables that are made from other values. Each function only describes its result. A store makes the tables that a
 * migration returns in time slices, and anywhere else the first read makes them.
 */

/**
 * A table with the rows of a record, or with these pairs of a key and a row. No two may have the same key.
 *
 * @example
 * const migrations: Record<number, Migration> = {
 *   2: (state) => ({ ...state, accounts: tableFrom(state['accounts'] as Record<string, { balance: number }>) }),
 * }
 */
export const tableFrom = <Row>(rows: Readonly<Record<string, Row>> | Iterable<readonly [key: string, row: Row]>): Table<Row> => {
  const isIterable = typeof rows === 'object' && (rows as unknown) !== null && Symbol.iterator in rows
  if (!isIterable && !isRecord(rows)) throw new InvalidOption('rows', 'must be a record, or pairs of a key and a row')
  if (!isIterable && Object.hasOwn(rows, copyMark) && !hasFormerReads())
    throw new InvalidOption('rows', 'has a spread of a table, which copies no rows: write `[...table, [key, row]]`')
  const pairs = (): Iterable<unknown> => (isIterable ? rows : pairsOf(rows as Readonly<Record<string, Row>>))
  return tableOf((maxBytes) => buildFromPairs(pairs(), maxBytes)) as unknown as Table<Row>
}

/**
 * A table with the same keys, and with the rows that a function returns. The rows that it gets are frozen.
 *
 * @example
 * const migrations: Record<number, Migration> = {
 *   3: (state) => {
 *     const accounts = state['accounts'] as Table<{ balance: number }>
 *     return { ...state, accounts: mapRows(accounts, ({ balance }) => ({ cents: balance * 100 })) }
 *   },
 * }
 */
export const mapRows = <Row, Next>(table: Table<Row>, project: (row: Row, key: string) => Next): Table<Next> => {
  fn('project', project)
  return deriveTable(
    table,
    (line, key) => `${headOfLine(line)}${jsonOfRow('rows', key, ignoreRejection(project(frozenRowOfLine(line) as Row, key)))}\n`,
  )
}

/**
 * A table with only the rows for which a function returns true.
 *
 * @example
 * const accounts = tableFrom({ ann: { cents: 0 }, ben: { cents: 5 } })
 * console.log([...filterRows(accounts, ({ cents }) => cents !== 0).keys()]) // ['ben']
 */
export const filterRows = <Row>(table: Table<Row>, keeps: (row: Row, key: string) => boolean): Table<Row> => {
  fn('keeps', keeps)
  return deriveTable(table, (line, key) => {
    const isKept: unknown = ignoreRejection(keeps(frozenRowOfLine(line) as Row, key))
    if (typeof isKept !== 'boolean') throw new TypeError('The function of `filterRows` must return true or false.')
    return isKept ? line : null
  })
}

const deriveTable = <Row>(table: unknown, lineFor: (line: string, key: string) => string | null): Table<Row> => {
  if (!isTable(table)) throw new InvalidOption('table', 'must be a table: `tableFrom` makes one of a record')
  return tableOf(function* (maxBytes) {
    const { rows } = yield* table[internals].making(maxBytes)
    const counted = limitBytes(maxBytes)
    return yield* buildContents(mapped(linesIn(rows), (line) => counted(lineFor(line, keyOfHead(headOfLine(line))))))
  }) as unknown as Table<Row>
}

/** Hands lines through, and throws when they have more than `maxBytes` together. */
const limitBytes = (maxBytes: number) => {
  let bytes = 0
  return <Line extends string | null>(line: Line): Line => {
    if (line !== null) bytes += bytesOfText(line)
    if (bytes > maxBytes) throw new RangeError(resultIsTooLarge)
    return line
  }
}

function* mapped<T>(items: Iterable<T>, project: (item: T) => string | null): Generator<string | null, void> {
  for (const item of items) yield project(item)
}

function* pairsOf(record: Readonly<Record<string, unknown>>): Generator<readonly [string, unknown], void> {
  for (const key of Object.keys(record)) yield [key, record[key]]
}

function* buildFromPairs(pairs: Iterable<unknown>, maxBytes: number): TimeSliced<Contents> {
  const counted = limitBytes(maxBytes)
  const sorted = yield* sortLines(pairs, (pair) => {
    if (!Array.isArray(pair) || pair.length !== 2)
      throw new TypeError('`tableFrom` takes pairs of a key and a row, such as `list.map((row) => [row.id, row])`.')
    const [key, row] = pair as [string, unknown]
    return [counted(`${headOf(key)}${jsonOfRow('rows', key, row)}\n`)]
  })
  let last = ''
  return yield* buildContents(
    mapped(linesIn(sorted), (line) => {
      if (headOfLine(line) === last) throw new TypeError(`\`tableFrom\` got two rows with the key ${JSON.stringify(keyOfHead(last))}.`)
      last = headOfLine(line)
      return line
    }),
  )
}
