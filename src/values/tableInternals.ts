import type { Immer } from 'immer'
import type { TimeSliced } from '../timeSlices.js'
import type { Contents, IndexDefinition } from './rows/contents.js'
import type { Selection } from './tableTypes.js'

/*
 * The interface between tables and the rest of the store, which reaches the code of tables only through a table, so a
 * page without one loads none of it. All copies of this package share these symbols.
 */

export const internals: unique symbol = Symbol.for('rxraft.table')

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
  readonly [internals]: TableInternals
  readonly size: number
}

/** A row that came, went or changed. `undefined` stands for no row. */
export interface RowChange {
  readonly key: string
  readonly before: unknown
  readonly after: unknown
}

/** Until `run` returns, `structuredClone` passes its input through `prepare`. The core touches no global itself. */
export type WithCloneInput = <T>(prepare: (value: unknown) => unknown, run: () => T) => T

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
  readonly withCloneInput?: WithCloneInput | undefined
}

/** The result of a run. Its two parts stay apart, so that no later step looks at a table that has not changed. */
export interface ProducedSlice {
  /** The next slice with its former tables. It is the former slice if only rows have changed. */
  readonly fields: unknown
  readonly tables: ReadonlyArray<ChangedTable>
}

export interface ChangedTable {
  readonly path: readonly [slice: string, field?: string]
  readonly before: AnyTable
  readonly table: AnyTable
  /** The lines that `before` has for the written rows, by their heads. Null if the reducer has replaced all rows. */
  readonly formerLines: ReadonlyMap<string, string | undefined> | null
}

export interface TableInternals {
  readonly contents: Contents
  /**
   * Materializes the contents of a lazy table, such as one of `mapRows`, in time slices. Throws as soon as its rows
   * have more than `maxBytes`.
   */
  making(maxBytes?: number): TimeSliced<Contents>
  /** False until a lazy table is materialized. */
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
  produce(slice: unknown, run: TableRun): ProducedSlice
}

export const isTable = (value: unknown): value is AnyTable => typeof value === 'object' && value !== null && internals in value
