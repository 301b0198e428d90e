import type { Immer } from 'immer'
import type { TimeSliced } from '../../service/timeSlices.js'
import type { Contents, IndexDefinition } from '../rows/contents.js'
import type { Selection } from './types.js'

/*
 * The seam between tables and the rest of the store. It reaches the code of tables only through a table, so a page
 * without one loads none of it. All copies of this package share these symbols.
 */

export const inside: unique symbol = Symbol.for('rxraft.table')

/** The method by which `shallow` compares tables and selections. */
export const hasSameRows: unique symbol = Symbol.for('rxraft.hasSameRows')

/** The key of a selection's `Reach`. */
export const reach: unique symbol = Symbol.for('rxraft.reach')

/** The lines of an index on which a selection depends: from `low` on, and below `high`. Null: no bound. */
export interface Reach {
  /** Null: the lines of the rows themselves. */
  readonly index: IndexDefinition | null
  readonly low: string | null
  readonly high: string | null
}

export type AnySelection = Selection<unknown> & { readonly [reach]: Reach }

export const isSelection = (value: unknown): value is AnySelection => typeof value === 'object' && value !== null && reach in value

export interface AnyTable extends Iterable<readonly [key: string, row: unknown]> {
  readonly [inside]: TableInside
  readonly size: number
}

/** A row that came, went or changed. `undefined` stands for no row. */
export interface RowChange {
  readonly key: string
  readonly before: unknown
  readonly after: unknown
}

/** A reducer's run on a slice with tables. */
export interface TableRun {
  readonly immer: Immer
  /** The name of the slice. */
  readonly name: string
  readonly recipe: (draft: unknown) => unknown
  /** The reducer is stopped when a table has grown by more. */
  readonly maxGrowth: number
  /** By how much the slice may have grown at the end. */
  readonly room: number
  readonly logFormat: number
  /** The run fills it. */
  readonly usedRows: UsedRows
}

/** By the field of a table: the heads of the rows that a reducer had in its hands. None if it has replaced all rows. */
export type UsedRows = Map<string | undefined, ReadonlyArray<string>>

export interface TableInside {
  readonly contents: Contents
  /**
   * The same in time slices, for a table of a migration whose rows are not made yet. Throws as soon as those have more
   * than `maxBytes`.
   */
  making(maxBytes?: number): TimeSliced<Contents>
  /** False while its rows are only described. */
  readonly isMade: boolean
  /** The size that counts for the limit of a store. */
  readonly bytes: number
  /** The contents, in which the index with this name is built. */
  indexed(name: string): Contents
  /** A table with these contents, and with the indexes of this one. */
  withContents(contents: Contents): AnyTable
  /** A table with these rows, which a server has checked, and with the indexes of this one. */
  withRows(rows: Iterable<readonly [string, unknown]>): AnyTable
  /** A frozen row that no program has seen; undefined if there is none. */
  rowAt(key: string): unknown
  /** The table with another row at this key, or without one. */
  withRow(key: string, row: unknown): AnyTable
  /** The keys, each with the JSON of its row. */
  texts(): Iterable<readonly [key: string, json: string]>
  /** The rows in which it differs from another table. Null: it would have to read more than `maxLeaves` leaves. */
  changesSince(before: AnyTable, maxLeaves: number): ReadonlyArray<RowChange> | null
  /** The slice that has this table, after a reducer. */
  produce(slice: unknown, run: TableRun): unknown
}

export const isTable = (value: unknown): value is AnyTable => typeof value === 'object' && value !== null && inside in value

type Parts = Readonly<Record<string, unknown>>

/** True for an object that is neither an array, nor bytes, nor a table. */
export const isRecord = (value: unknown): value is Parts => Object.prototype.toString.call(value) === '[object Object]'

/** A table, and its place: the name of its slice, and its field unless it is all of the slice. */
export interface PlacedTable {
  readonly path: readonly [slice: string, field?: string]
  readonly table: AnyTable
}

export const tablesOfSlice = (name: string, slice: unknown): ReadonlyArray<PlacedTable> => {
  if (isTable(slice)) return [{ path: [name], table: slice }]
  const fields = isRecord(slice) ? Object.keys(slice).filter((field) => isTable(slice[field])) : []
  return fields.map((field) => ({ path: [name, field], table: (slice as Parts)[field] as AnyTable }))
}

export const tablesIn = (state: Parts): ReadonlyArray<PlacedTable> =>
  Object.entries(state).flatMap(([name, slice]) => tablesOfSlice(name, slice))

export const partAt = (state: unknown, path: PlacedTable['path']): unknown =>
  path.reduce<unknown>((parent, key) => (isRecord(parent) && Object.hasOwn(parent, key!) ? parent[key!] : undefined), state)

/** A frozen copy of the state, with another part at a place that it has. */
export const withPartAt = (state: Parts, [name, field]: PlacedTable['path'], part: unknown): Parts =>
  withField(state, name, field === undefined ? part : withField(state[name] as Parts, field, part))

export const withField = (record: Parts, key: string, part: unknown): Parts => Object.freeze(Object.assign(copyOf(record), { [key]: part }))

/** A copy that has a prototype only if the record has one. */
export const copyOf = (record: Parts): Record<string, unknown> =>
  Object.getPrototypeOf(record) === null ? Object.assign(Object.create(null) as object, record) : { ...record }

/** The state with a table for each record that stands where the code has a table. Pages get tables as records. */
export const withTables = (state: Parts, tables: ReadonlyArray<PlacedTable>): Parts =>
  tables.reduce((next, { path, table }) => {
    const part = partAt(next, path)
    return isRecord(part) ? withPartAt(next, path, table[inside].withRows(Object.entries(part))) : next
  }, state)
