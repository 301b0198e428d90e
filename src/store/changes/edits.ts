import type { ReduceResult } from '../reduce/rootReducer.js'
import type { FormatRules } from '../format/formats.js'
import { partAt, type PlacedTable, type State, tablesOfSlice, withPartAt } from '../values/state.js'
import { type Contents, jsonOfLine } from '../rows/contents.js'
import { difference } from '../rows/difference.js'
import { linesIn } from '../rows/lines.js'
import { headOfLine } from '../rows/order.js'
import { type AnyTable, internals } from '../values/tableInternals.js'
import { type Delta, deltaOf, isEmpty } from '../values/delta.js'
import { fromJson, stateToJson } from '../values/json.js'
import { lineAt } from '../rows/deferred.js'
import {
  type LazyPatches,
  makeRowDiff,
  maxSmallRow,
  noPatches,
  patchesOfRows,
  patchesOfSlice,
  replacePatch,
  type RowDiff,
  touchesTable,
} from './patches.js'

/* The leader compares the states before and after a reducer. The log gets an edit, and readers get patches. */

/** The change that one command has made to its slice. The leader takes it from the reducer's run. */
export interface Edit {
  /** The change outside the slice's tables, which count as null here. Null if only tables have changed. */
  readonly delta: Delta | null
  readonly tables: ReadonlyArray<TableEdit>
}

export interface TableEdit {
  /** Null if the table is all of its slice. */
  readonly field: string | null
  /** True if the rows replace all former ones. */
  readonly isCleared: boolean
  readonly rows: ReadonlyArray<RowEdit>
}

/** The JSON of the next row, the delta of a large one, or null for a row that is deleted. */
export type RowEdit = readonly [head: string, next: string | Delta | null]

/** The edit of a reducer's run on the slice `name`. Null if it has changed nothing. */
export const computeEdit = (
  before: State,
  { state: after, usedRows }: ReduceResult,
  name: string,
  rules: FormatRules = {},
): readonly [Edit | null, LazyPatches] => {
  if (after === before) return [null, noPatches]
  const places = tablesOfSlice(name, before[name])
  const hasTableFields = places[0]?.path.length === 2
  const [delta, patches] = deltaOf(withoutTables(before, places)[name], withoutTables(after, places)[name], rules, hasTableFields)
  const computed = places.flatMap((place) => {
    const table = partAt(after, place.path) as AnyTable
    return table === place.table ? [] : [computeTableEdit(place, table, usedRows?.get(place.path[1]), rules)]
  })
  const tables = computed.map(([edit]) => edit).filter(({ isCleared, rows }) => isCleared || rows.length > 0)
  if (isEmpty(delta) && tables.length === 0) return [null, noPatches]
  const tablePatches = computed.map(([, forReaders]) => forReaders)
  const forReaders = touchesTable(patches, places) ? replacePatch([name], after[name]) : patchesOfSlice(name, patches, tablePatches)
  return [{ delta: isEmpty(delta) ? null : delta, tables }, forReaders]
}

export const withoutTables = (state: State, places: ReadonlyArray<PlacedTable>): State =>
  places.reduce((next, { path }) => withPartAt(next, path, null), state)

/** `used` has the encoded keys of the rows that the reducer has accessed. Without it, the two tables are compared. */
const computeTableEdit = (
  { path, table }: PlacedTable,
  next: AnyTable,
  used: ReadonlyArray<string> | undefined,
  rules: FormatRules,
): readonly [TableEdit, LazyPatches] => {
  const before = table[internals].contents
  const after = next[internals].contents
  const field = path[1] ?? null
  const heads = used ?? differingHeads(before, after)
  if (heads === null) {
    const rows = Array.from(linesIn(after.rows), (line): RowEdit => [headOfLine(line), jsonOfLine(line)])
    return [{ field, isCleared: true, rows }, replacePatch(path, next)]
  }
  const rows: RowEdit[] = []
  const forReaders: RowDiff[] = []
  for (const head of [...heads].sort()) {
    const former = jsonAt(before, head)
    const json = jsonAt(after, head)
    if (former === json) continue
    const [delta, patches] = computeRowDelta(former, json, rules) ?? []
    rows.push([head, delta ?? json ?? null])
    forReaders.push(patches === undefined ? makeRowDiff(head, former, json) : { head, patches })
  }
  return [{ field, isCleared: false, rows }, patchesOfRows(path, forReaders)]
}

/** Null if the table is shorter than its changes, as it is after `clear()`. */
const differingHeads = (before: Contents, after: Contents): ReadonlyArray<string> | null => {
  const lines = difference(before.rows, after.rows, 4 * (after.rows.size + 8))
  return lines && [...new Set([...lines.removed, ...lines.added].map(headOfLine))]
}

/** The delta of a large row. Null if it is cheaper to log the whole row. */
const computeRowDelta = (former: string | undefined, json: string | undefined, rules: FormatRules): ReturnType<typeof deltaOf> | null => {
  if (former === undefined || json === undefined || json.length <= maxSmallRow) return null
  const computed = deltaOf(fromJson(former), fromJson(json), rules)
  return stateToJson(computed[0]).length < json.length ? computed : null
}

const jsonAt = ({ rows }: Contents, head: string): string | undefined => {
  const line = lineAt(rows, head)
  return line === undefined ? undefined : jsonOfLine(line)
}
