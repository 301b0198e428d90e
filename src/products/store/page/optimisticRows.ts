import { freeze } from 'immer'
import { hasSameItems } from '../../../hasSameItems.js'
import type { Search } from '../query/tracking.js'
import type { RootReducer } from '../reduce/rootReducer.js'
import { forReaders } from '../../../values/forReaders.js'
import { isRecord, partAt, type PlacedTable, type State, withField, withPartAt } from '../../../values/state.js'
import { type AnyTable, internals, isTable } from '../../../values/tableInternals.js'
import type { PageOptions, Selection } from '../../../values/tableTypes.js'
import { type PackedResult, type PackedRows, type RowSource, slicesIn } from '../query/results.js'

/*
 * Optimistic edits of a query's result. The rows of all results join the page's tables, where its reducers run. Each
 * selection then takes the rows that they have changed, and repeats its search:
 *
 *   results ──join──▶ state ──reducers──▶ optimistic state ──search──▶ values
 *
 * A table that the view supplies takes no rows of queries, because the view may show them in another form.
 */

type RowMap = ReadonlyMap<string, unknown>

/** The slices of a page's state, with the rows of some results in their tables. */
export interface JoinedState {
  readonly state: State
  /** The slices as the server has sent them. Null at first. */
  readonly slices: State | null
  readonly results: ReadonlyArray<PackedResult>
  readonly tables: ReadonlyArray<JoinedTable>
}

/** A table of the page's slices, with only the rows of the results. */
interface JoinedTable extends PlacedTable {
  readonly rows: RowMap
}

export const emptyJoin = ({ tables, initial }: Pick<RootReducer, 'tables' | 'initial'>): JoinedState => ({
  state: initial,
  slices: null,
  results: [],
  tables: tables.map(({ path, table }) => ({ path, table: table[internals].withRows([]), rows: new Map() })),
})

/**
 * Puts the rows of the results into the page's tables. The state stays the same object unless something has changed.
 */
export const joinResults = (before: JoinedState, received: State, results: ReadonlyArray<PackedResult>, initial: State): JoinedState => {
  const slices = Object.freeze(slicesIn(received))
  const tables = hasSameItems(results, before.results) ? before.tables : before.tables.map((table) => withRowsOf(results, table))
  const hasSameSlices = before.slices !== null && hasSameItems(Object.entries(slices).flat(), Object.entries(before.slices).flat())
  const hasSameTables = tables.every(({ table }, i) => table === before.tables[i]!.table)
  const join = (state: State, { path, table }: PlacedTable): State => {
    const [name] = path
    if (partAt(slices, path) !== undefined) return state
    const whole = Object.hasOwn(state, name) ? state : withField(state, name, initial[name])
    return path.length === 1 || isRecord(whole[name]) ? withPartAt(whole, path, table) : state
  }
  return { state: hasSameSlices && hasSameTables ? before.state : tables.reduce(join, slices), slices, results, tables }
}

const withRowsOf = (results: ReadonlyArray<PackedResult>, { path, table, rows: before }: JoinedTable): JoinedTable => {
  const rows = new Map(results.flatMap((result) => rowsOf(result, path)))
  const changed = [...new Set([...before.keys(), ...rows.keys()])].filter((key) => before.get(key) !== rows.get(key))
  return { path, rows, table: changed.reduce((next, key) => next[internals].withRow(key, rows.get(key)), table) }
}

const rowsOf = (result: PackedResult, path: PlacedTable['path']): ReadonlyArray<readonly [string, unknown]> =>
  result.sources.flatMap((source) => {
    const { search } = source
    if (search === null || !hasSameItems(search.table, path)) return []
    return search.method === 'get'
      ? [[search.args[0] as string, partOf(result, source)] as const]
      : pairsOf(partOf(result, source) as PackedRows)
  })

const partOf = ({ value }: PackedResult, { at }: RowSource): unknown =>
  at.reduce((parent, key) => Reflect.get(parent as object, key) as unknown, value)

const pairsOf = ({ keys, rows }: PackedRows): ReadonlyArray<readonly [string, unknown]> => keys.map((key, i) => [key, rows[i]])

/** A selection in a result. It needs none of the code of tables. Like a table, it gives out copies of bytes. */
export class SelectedRows extends Map<string, unknown> implements Selection<unknown> {
  constructor(
    rows: Iterable<readonly [string, unknown]>,
    readonly next: string | null,
  ) {
    super(rows)
  }

  override get(key: string): unknown {
    return forReaders(super.get(key))
  }

  override *entries(): MapIterator<[string, unknown]> {
    for (const [key, row] of super.entries()) yield [key, forReaders(row)]
  }

  override *values(): MapIterator<unknown> {
    for (const row of super.values()) yield forReaders(row)
  }

  override [Symbol.iterator](): MapIterator<[string, unknown]> {
    return this.entries()
  }

  override forEach(visit: (row: unknown, key: string, rows: Map<string, unknown>) => void): void {
    for (const [key, row] of this) visit(row, key, this)
  }

  toJSON(): Record<string, unknown> {
    return Object.fromEntries(this)
  }
}

/** The states of a page: as its server has sent it, with the rows of its results, and with its pending commands. */
export interface StateLayers {
  readonly received: State
  readonly committed: State
  readonly optimistic: State
}

/** True if the pending commands make a table larger. */
export const addsRows = ({ tables }: JoinedState, { committed, optimistic }: StateLayers): boolean =>
  tables.some(({ path }) => sizeOf(partAt(optimistic, path)) > sizeOf(partAt(committed, path)))

const sizeOf = (table: unknown): number => (isTable(table) ? table.size : 0)

/** The row or the selection at a source, as the server has sent it. */
export const resolveSource = (result: PackedResult, source: RowSource): unknown => {
  const part = partOf(result, source) as PackedRows
  return source.search?.method === 'get' ? part : new SelectedRows(pairsOf(part), part.next)
}

/** The rows of a selection, with the changes from the table `committed` to the table `optimistic`. */
interface EditedRows {
  readonly committed: AnyTable
  optimistic: AnyTable
  /** It has only these rows, and sorts them. */
  table: AnyTable
  readonly rows: Map<string, unknown>
  /** What the search has found, until an edit adds, moves or deletes a row. */
  found?: SelectedRows
}

/**
 * Makes the function that gives the row or the selection at a source, with the pending edits. It takes each edit once.
 * A single row stays even if a pending command deletes it, because the query's type may require one.
 */
export const createSourceSelector = (result: PackedResult, source: RowSource): ((layers: StateLayers) => unknown) => {
  const { search } = source
  const sent = resolveSource(result, source)
  let edited: EditedRows | undefined
  return (layers) => {
    if (search === null || partAt(layers.received, search.table) !== undefined) return sent
    const committed = partAt(layers.committed, search.table)
    const optimistic = partAt(layers.optimistic, search.table)
    if (committed === optimistic || !isTable(committed) || !isTable(optimistic)) return sent
    const rowAt = (key: unknown, asSent: unknown): unknown => {
      const row = call(optimistic, 'get', [key])
      return row === call(committed, 'get', [key]) ? asSent : row
    }
    if (!(sent instanceof SelectedRows)) return rowAt(search.args[0], sent) ?? sent
    if (edited?.committed !== committed)
      edited = { committed, optimistic: committed, table: committed[internals].withRows(sent), rows: new Map(sent) }
    for (const { key } of optimistic[internals].changesSince(edited.optimistic, Infinity)!) {
      const { table } = edited
      const row = rowAt(key, sent.get(key))
      edited.rows.set(key, row)
      edited.table = table[internals].withRow(key, row)
      if (!hasSameItems(orderOf(table), orderOf(edited.table))) delete edited.found
      if (edited.found?.has(key) === true) edited.found.set(key, row)
    }
    edited.optimistic = optimistic
    try {
      edited.found ??= repeatSearch(sent, search, edited)
      return frozenCopy(edited.found)
    } catch {
      return sent // The table of this page lacks the index.
    }
  }
}

/** Its rows are frozen already, so nothing needs to walk them again. */
const frozenCopy = (rows: SelectedRows): SelectedRows => freeze(new SelectedRows(rows, rows.next))

const orderOf = (table: AnyTable): ReadonlyArray<unknown> => [table.size, ...table[internals].contents.indexes]

/** Repeats the server's search on the rows that it has sent, together with those that pending commands have changed. */
const repeatSearch = ({ next }: SelectedRows, { method, args }: Search, { table, rows }: EditedRows): SelectedRows => {
  const given = args.at(-1)
  const [bounds, options]: readonly [Search['args'], PageOptions] = isRecord(given) ? [args.slice(0, -1), given] : [args, {}]
  const select = (more: PageOptions): Selection<unknown> => call(table, method, [...bounds, { ...options, ...more }]) as Selection<unknown>
  // The page lacks the rows after the last one of the server, so no row may be shown beyond that.
  const beyond = next === null ? 0 : select({ limit: undefined, after: next }).size
  const size = select({ limit: undefined }).size - beyond
  const selection = select({})
  const shown = new SelectedRows([], size > selection.size ? selection.next : next)
  for (const key of [...selection.keys()].slice(0, size)) shown.set(key, rows.get(key))
  return shown
}

const call = (table: AnyTable, method: Search['method'], args: Search['args']): unknown =>
  Reflect.apply(Reflect.get(table, method) as () => unknown, table, args)
