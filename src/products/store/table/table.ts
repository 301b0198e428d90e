import { atOnce, type TimeSliced } from '../../../timeSlices.js'
import {
  buildContents,
  buildIndexes,
  bytesOfContents,
  type Contents,
  type IndexDefinition,
  jsonOfLine,
  noContents,
  withIndexes,
  withRow,
} from '../../../values/rows/contents.js'
import { linesIn } from '../../../values/rows/lines.js'
import { headOfKey, headOfLine, keyOfHead } from '../../../values/rows/order.js'
import { list } from '../../../options/checks.js'
import { checkString } from './formerReads.js'
import { InvalidOption } from '../../../options/invalidOption.js'
import { stateToJson } from '../../../values/json.js'
import { changesBetween } from './changes.js'
import { sharedRowOfLine } from './identity.js'
import {
  type AnyTable,
  internals,
  type ProducedSlice,
  type RowChange,
  type TableInternals,
  type TableRun,
} from '../../../values/tableInternals.js'
import { produceWithTables } from './produce.js'
import { Searchable } from './reads.js'
import { frozenRowOfLine, headOf } from './rowText.js'
import type { Table } from '../../../values/tableTypes.js'
import { lineAt } from '../../../values/rows/deferred.js'

/**
 * Creates an empty table: a large collection of rows with string keys and indexes. Use it as the `initial` of a slice,
 * or as a field of it. A command pays only for the rows that it uses (docs/tables.md).
 *
 * @example
 * interface Booking { owner: string; show: string; seat: number }
 * const bookings = slice({
 *   name: 'bookings',
 *   initial: table<Booking>().index('owner').index('place', ['show', 'seat']),
 *   reducers: (reducer) => ({
 *     made: reducer(t.type({ id: t.string, owner: t.string, show: t.string, seat: t.number }), (draft, { id, ...booking }) => {
 *       if (draft.by('place', [booking.show, booking.seat]).size > 0) return decline('taken')
 *       return draft.set(id, booking)
 *     }),
 *   }),
 * })
 * const store = createStore({ id: 'n1', network, storage, slices: { bookings } })
 * store.select((state) => state.bookings.by('owner', 'ann')).subscribe((hers) => console.log([...hers.values()]))
 */
export const table = <Row>(...rows: []): Table<Row> => {
  if ((rows as ReadonlyArray<unknown>).length > 0) throw new TypeError('`table` makes an empty table: give rows to `tableFrom`.')
  return tableOf(noContents) as unknown as Table<Row>
}

/** The contents, or the work that makes them. */
export type ContentsSource = Contents | ((maxBytes: number) => TimeSliced<Contents>)

export const tableOf = (source: ContentsSource): AnyTable => new FrozenTable(new LazyInternals(source))

/** A walk over a million rows must not keep them all. The rows after this position are not shared. */
const maxSharedRows = 50_000

class FrozenTable extends Searchable {
  readonly #inside: LazyInternals

  constructor(own: LazyInternals) {
    super()
    this.#inside = own
    Object.freeze(this)
  }

  get [internals](): TableInternals {
    return this.#inside
  }

  has(key: string): boolean {
    return lineAt(this.#inside.contents.rows, headOf(key)) !== undefined
  }

  get(key: string): unknown {
    const line = lineAt(this.#inside.contents.rows, headOf(key))
    return line === undefined ? undefined : sharedRowOfLine(line, true)
  }

  index(name: string, fields: ReadonlyArray<string> = [name], options?: unknown): AnyTable {
    checkString('name', name)
    list(checkString)('fields', fields)
    if (fields.length === 0) throw new InvalidOption('fields', 'must name a field of the rows')
    if (options !== undefined) throw new InvalidOption('withNull', withoutOptions)
    return this.#inside.withIndex({ name, fields: [...fields] })
  }

  protected contentsWith(index?: string): Contents {
    return index === undefined ? this.#inside.contents : this.#inside.indexed(index)
  }

  protected rowAt(line: string, position: number): unknown {
    return sharedRowOfLine(line, position < maxSharedRows)
  }
}

const withoutOptions =
  'is gone, and an index has no options: delete the third argument. A search finds the rows with a null in a later field, ' +
  'unless it has a bound for that field (docs/tables.md#rows-with-null)'

/** The rows of a table never change. They may be made, and an index may be built, when they are first needed. */
class LazyInternals implements TableInternals {
  constructor(private source: ContentsSource) {}

  get contents(): Contents {
    return typeof this.source === 'function' ? atOnce(this.making()) : this.source
  }

  *making(maxBytes = Infinity): TimeSliced<Contents> {
    if (typeof this.source === 'function') this.source = yield* this.source(maxBytes)
    return this.source
  }

  get isMade(): boolean {
    return typeof this.source !== 'function'
  }

  get bytes(): number {
    return bytesOfContents(this.contents)
  }

  indexed(name: string): Contents {
    const { contents } = this
    const isBuilt = contents.indexes.find((index) => index.name === name)?.entries !== null
    return isBuilt ? contents : (this.source = atOnce(buildIndexes(contents, name)))
  }

  withIndex(definition: IndexDefinition): AnyTable {
    const added = (contents: Contents): Contents => {
      if (contents.indexes.some(({ name }) => name === definition.name))
        throw new InvalidOption('name', `must be new, and the table has an index ${definition.name} already`)
      return withIndexes(contents, [...contents.indexes, definition])
    }
    const making = (maxBytes: number): TimeSliced<Contents> => this.making(maxBytes)
    if (typeof this.source !== 'function') return tableOf(added(this.source))
    return tableOf(function* (maxBytes) {
      return added(yield* making(maxBytes))
    })
  }

  withContents(contents: Contents): AnyTable {
    return tableOf(withIndexes(contents, this.contents.indexes))
  }

  withRows(rows: Iterable<readonly [string, unknown]>): AnyTable {
    return this.withContents(atOnce(buildContents(Array.from(rows, ([key, row]) => `${headOfKey(key)}${stateToJson(row)}\n`).sort())))
  }

  rowAt(key: string): unknown {
    const line = lineAt(this.contents.rows, headOfKey(key))
    return line === undefined ? undefined : frozenRowOfLine(line)
  }

  withRow(key: string, row: unknown): AnyTable {
    return tableOf(withRow(this.contents, headOfKey(key), row === undefined ? undefined : stateToJson(row)))
  }

  *texts(): Iterable<readonly [string, string]> {
    for (const line of linesIn(this.contents.rows)) yield [keyOfHead(headOfLine(line)), jsonOfLine(line)]
  }

  changesSince(before: AnyTable, maxLeaves: number): ReadonlyArray<RowChange> | null {
    return changesBetween(before[internals].contents, this.contents, maxLeaves)?.rows ?? null
  }

  produce(slice: unknown, run: TableRun): ProducedSlice {
    return produceWithTables(slice, run)
  }
}
