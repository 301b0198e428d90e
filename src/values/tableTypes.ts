import type { Draft } from 'immer'
import type { IndexValue } from './rows/order.js'

/** Rows with their keys, in order. They read like a `Map`. */
export interface Rows<Row> extends Iterable<[key: string, row: Row]> {
  /** The number of rows. No row is read for it. */
  readonly size: number
  /** The keys. No row is read for them. */
  keys(): IterableIterator<string>
  /** The rows without their keys. */
  values(): IterableIterator<Row>
  /** Pairs of a key and its row, as `for … of` gives them. */
  entries(): IterableIterator<[key: string, row: Row]>
  /** Calls a function for each row. */
  forEach(visit: (row: Row, key: string) => void): void
  /** The rows as a record. An object puts keys that are integers first, so send `[...rows]` where the order counts. */
  toJSON(): Record<string, Row>
}

/**
 * The rows that `by` or `range` has found. They are read when they are asked for. A selection keeps its whole table in
 * memory, so copy rows that you keep for long with `[...selection]`. `select` emits a selection only when its rows
 * change, but one of more than 4,096 rows may emit without a change.
 */
export interface Selection<Row> extends Rows<Row> {
  /** The cursor to pass as `after` for the following rows. It is null if `limit` has left no row out. */
  readonly next: string | null
}

/** The options for the pagination of a search. */
export interface PageOptions {
  /** The maximum number of rows. Default: all. */
  readonly limit?: number | undefined
  /**
   * Continues after the rows of an earlier selection: pass its `next`. The search must be the same. The cursor stays
   * valid when rows change. Pass it through `encodeURIComponent` for a URL. Default: the search begins with its first
   * row.
   */
  readonly after?: string | null | undefined
  /** True: the last row comes first. Default false. */
  readonly reverse?: boolean | undefined
}

/** A range of keys, or of the values of an index. */
export interface RangeOptions<Value> extends PageOptions {
  /** The lower bound, which is included. It is the lower bound with `reverse` too. Default: none. */
  readonly from?: Value | undefined
  /** The upper bound, which is excluded. Default: none. */
  readonly to?: Value | undefined
}

/** The reads of a table. `Indexes` has the values that each index takes, by its name. */
export interface TableReads<Row, Indexes> extends Rows<Row> {
  /** True if a row has this key. */
  has(key: string): boolean
  /** The row with this key. Throws if the key is not a string. */
  get(key: string): Row | undefined
  /**
   * Finds the rows that have this value in an index. For an index of several fields, pass an array with the values of
   * its first fields. The rows are sorted by the remaining fields, and then by key.
   */
  by<Name extends keyof Indexes & string>(index: Name, value: Indexes[Name], options?: PageOptions): Selection<Row>
  /** The rows in a range of keys. */
  range(options?: RangeOptions<string>): Selection<Row>
  /**
   * The rows in a range of an index, in the order of their values, and then of their keys. A bound for a field leaves
   * out the rows in which that field is null, unless a bound has null for it.
   */
  range<Name extends keyof Indexes & string>(index: Name, options?: RangeOptions<Indexes[Name]>): Selection<Row>
}

/**
 * An immutable collection of rows in the order of their keys, with indexes. `table` makes one. Any string is a key. A
 * row, a payload or an answer cannot hold a table.
 *
 * `JSON.stringify` shows a table as a record. `structuredClone` gives `{ rows }`, and `tableFrom(copy.rows)` makes a
 * table again. While you hold an unchanged row, the table returns the same object for it, so `===` and React's `memo`
 * work. That holds for the first 50,000 rows of one iteration.
 */
export interface Table<Row, Indexes = unknown> extends TableReads<Row, Indexes> {
  /**
   * The same table with an index of this top-level field. The index leaves out a row whose field is not a string, a
   * number, a boolean or an array of these. An array has one entry for each item, so a range may contain its row
   * several times. Values sort in this order: false, true, numbers, strings.
   *
   * A row may have 10,000 entries in an index, and together they may be 64 times as large as the row. A command beyond
   * that ends as `Threw`. If a new index finds an older row beyond these limits, each search in it throws an error with
   * that row's key, until you shorten or delete the row.
   */
  index<Field extends IndexedField<Row>>(field: Field): Table<Row, Indexes & Record<Field, ValueAt<Row, Field>>>
  /**
   * The same table with an index of several fields. A field after the first that has no value counts as null. A row may
   * have an array in only one of the fields, or its command ends as `Threw`.
   */
  index<Name extends string, const Fields extends readonly [IndexedField<Row>, ...IndexedField<Row>[]]>(
    name: Name,
    fields: Fields,
  ): Table<Row, Indexes & Record<Name, Beginnings<{ [At in keyof Fields]: ValueAt<Row, Fields[At]> | (At extends '0' ? never : null) }>>>
  /** Only for the compiler: no table has this field. */
  readonly '~table': { readonly row: Row; readonly indexes: Indexes }
}

/**
 * A table in a reducer. Its rows are drafts of immer. Use its methods, because `draft[id] = row` and
 * `Object.keys(draft)` throw. A reducer cannot add or remove a table, so do that in `initial` or in a migration.
 */
export interface TableDraft<Row, Indexes = unknown> extends TableReads<Draft<Row>, Indexes> {
  /** Adds a row, or replaces the one with this key. */
  set(key: string, row: Row | Draft<Row>): void
  /** Returns false if there was no such row. */
  delete(key: string): boolean
  /** Deletes all rows. */
  clear(): void
}

/** The type of the draft of a slice with tables. Use it in place of immer's `Draft`, which does not know tables. */
export type SliceDraft<S> = S extends TableOf<infer Row, infer Indexes> ? TableDraft<Row, Indexes> : FieldDrafts<S>

type FieldDrafts<S> = {
  -readonly [Field in keyof S]: S[Field] extends TableOf<infer Row, infer Indexes> ? TableDraft<Row, Indexes> : Draft<S[Field]>
}

/** `unknown` for a table, and for an object that has one. Else `never`. */
export type HasTable<S> = 0 extends 1 & S ? never : true extends IsTable<S> | IsTableAt<S, keyof S> ? unknown : never

/** Each field by itself: in their union, one of the type `unknown` would hide the others. */
type IsTableAt<S, Field extends keyof S> = Field extends unknown ? IsTable<S[Field]> : never

type IsTable<T> = 0 extends 1 & T ? false : T extends TableOf<unknown, unknown> ? true : false

/** A table, as the compiler recognizes it quickly. */
export interface TableOf<Row, Indexes> {
  readonly '~table': { readonly row: Row; readonly indexes: Indexes }
}

/** The fields that have values for an index. Rows may be of several types. */
type IndexedField<Row> = unknown extends Row
  ? string
  : Row extends object
    ? { [Field in keyof Row & string]: [ValueAt<Row, Field>] extends [never] ? never : Field }[keyof Row & string]
    : never

type ValueAt<Row, Field> = unknown extends Row ? IndexValue : Row extends unknown ? ItemOf<Row[Field & keyof Row]> : never

type ItemOf<Value> = unknown extends Value
  ? IndexValue
  : Value extends ReadonlyArray<infer Item>
    ? Extract<Item, IndexValue>
    : Extract<Value, IndexValue>

/** A list, and the shorter lists with which it begins. */
type Beginnings<List> = List extends readonly [...infer Rest, unknown] ? Readonly<List> | Beginnings<Rest> : never
