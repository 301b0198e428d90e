import type { Search } from '../query/tracking.js'
import type { RootReducer } from '../reduce/rootReducer.js'
import { isRecord, partAt, type PlacedTable, type State, withField, withPartAt } from '../values/state.js'
import { type AnyTable, internals, isTable } from '../values/tableInternals.js'
import type { PageOptions, Selection } from '../values/tableTypes.js'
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
  const tables = isSameList(results, before.results) ? before.tables : before.tables.map((table) => withRowsOf(results, table))
  const hasSameSlices = before.slices !== null && isSameList(Object.entries(slices).flat(), Object.entries(before.slices).flat())
  const hasSameTables = tables.every(({ table }, i) => table === before.tables[i]!.table)
  const join = (state: State, { path, table }: PlacedTable): State => {
    const [name] = path
    if (partAt(slices, path) !== undefined) return state
    const whole = Object.hasOwn(state, name) ? state : withField(state, name, initial[name])
    return path.length === 1 || isRecord(whole[name]) ? withPartAt(whole, path, table) : state
  }
  return { state: hasSameSlices && hasSameTables ? before.state : tables.reduce(join, slices), slices, results, tables }
}

export const isSameList = (a: ReadonlyArray<unknown>, b: ReadonlyArray<unknown>): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i])

const withRowsOf = (results: ReadonlyArray<PackedResult>, { path, table, rows: before }: JoinedTable): JoinedTable => {
  const rows = new Map(results.flatMap((result) => rowsOf(result, path)))
  const changed = [...new Set([...before.keys(), ...rows.keys()])].filter((key) => before.get(key) !== rows.get(key))
  return { path, rows, table: changed.reduce((next, key) => next[internals].withRow(key, rows.get(key)), table) }
}

const rowsOf = (result: PackedResult, path: PlacedTable['path']): ReadonlyArray<readonly [string, unknown]> =>
  result.sources.flatMap((source) => {
    const { search } = source
    if (search === null || !isSameList(search.table, path)) return []
    return search.method === 'get'
      ? [[search.args[0] as string, partOf(result, source)] as const]
      : pairsOf(partOf(result, source) as PackedRows)
  })

const partOf = ({ value }: PackedResult, { at }: RowSource): unknown =>
  at.reduce((parent, key) => Reflect.get(parent as object, key) as unknown, value)

const pairsOf = ({ keys, rows }: PackedRows): ReadonlyArray<readonly [string, unknown]> => keys.map((key, i) => [key, rows[i]])

/** A selection in a result. It needs none of the code of tables. */
export class SelectedRows extends Map<string, unknown> implements Selection<unknown> {
  constructor(
    rows: Iterable<readonly [string, unknown]>,
    readonly next: string | null,
  ) {
    super(rows)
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

/**
 * The table of a source after the pending commands, and the rows that they have changed. A deleted one is undefined.
 */
export interface PendingEdits {
  readonly table: AnyTable
  readonly rows: RowMap
}

/** Null if no pending command has changed a row that could be one of this source. */
export const findPendingEdits = ({ search }: RowSource, { received, committed, optimistic }: StateLayers): PendingEdits | null => {
  if (search === null || partAt(received, search.table) !== undefined) return null
  const before = partAt(committed, search.table)
  const table = partAt(optimistic, search.table)
  if (before === table || !isTable(before) || !isTable(table)) return null
  const changes = table[internals].changesSince(before, Infinity)!
  return { table, rows: new Map(changes.map(({ key }) => [key, call(table, 'get', [key])])) }
}

/**
 * The row or the selection at a source, with the pending edits. A single row stays even if a pending command deletes
 * it, because the query's type may require one.
 */
export const resolveSource = (result: PackedResult, source: RowSource, edits: PendingEdits | null): unknown => {
  const { search } = source
  const part = partOf(result, source)
  if (search?.method === 'get') return edits?.rows.get(search.args[0] as string) ?? part
  const packed = part as PackedRows
  const asSent = (): SelectedRows => new SelectedRows(pairsOf(packed), packed.next)
  try {
    return search === null || edits === null ? asSent() : repeatSearch(packed, search, edits)
  } catch {
    return asSent() // The table of this page lacks the index.
  }
}

/** Repeats the server's search on the rows that it has sent, together with those that pending commands have changed. */
const repeatSearch = (packed: PackedRows, { method, args }: Search, edits: PendingEdits): SelectedRows => {
  const rows = new Map([...pairsOf(packed), ...edits.rows])
  const table = edits.table[internals].withRows([...rows].filter(([, row]) => row !== undefined))
  const given = args.at(-1)
  const [bounds, options]: readonly [Search['args'], PageOptions] = isRecord(given) ? [args.slice(0, -1), given] : [args, {}]
  const select = (more: PageOptions): Selection<unknown> => call(table, method, [...bounds, { ...options, ...more }]) as Selection<unknown>
  // The page lacks the rows after the last one of the server, so no row may be shown beyond that.
  const beyond = packed.next === null ? 0 : select({ limit: undefined, after: packed.next }).size
  const size = select({ limit: undefined }).size - beyond
  const selection = select({})
  const keys = [...selection.keys()].slice(0, size)
  return new SelectedRows(
    keys.map((key) => [key, rows.get(key)]),
    size > selection.size ? selection.next : packed.next,
  )
}

const call = (table: AnyTable, method: Search['method'], args: Search['args']): unknown =>
  Reflect.apply(Reflect.get(table, method) as () => unknown, table, args)
