import type { Reduced } from '../reduce/rootReducer.js'
import { partAt, type PlacedTable, type State, tablesOfSlice, withPartAt } from '../values/state.js'
import { type Contents, jsonOfLine } from '../rows/contents.js'
import { difference } from '../rows/difference.js'
import { linesIn } from '../rows/lines.js'
import { headOfLine } from '../rows/order.js'
import { type AnyTable, inside } from '../values/tableInternals.js'
import { type Delta, deltaOf, isEmpty } from '../values/delta.js'
import { stateTextOf, valueOf } from '../values/json.js'
import { lineAt } from '../rows/deferred.js'
import {
  maxSmallRow,
  noPatches,
  type Patches,
  patchesOfRows,
  patchesOfSlice,
  reachesTable,
  replacing,
  shownRow,
  type ShownRow,
} from './patches.js'

/** The change that one command has made to its slice. The leader takes it from the reducer's run. */
export interface Edit {
  /** That of the slice, in which null stands for each table. Null: only tables have changed. */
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
export const editOf = (before: State, { state: after, usedRows }: Reduced, name: string): readonly [Edit | null, Patches] => {
  if (after === before) return [null, noPatches]
  const places = tablesOfSlice(name, before[name])
  const [delta, patches] = deltaOf(withoutTables(before, places)[name], withoutTables(after, places)[name])
  const made = places.flatMap((place) => {
    const table = partAt(after, place.path) as AnyTable
    return table === place.table ? [] : [tableEditOf(place, table, usedRows?.get(place.path[1]))]
  })
  const tables = made.map(([edit]) => edit).filter(({ isCleared, rows }) => isCleared || rows.length > 0)
  if (isEmpty(delta) && tables.length === 0) return [null, noPatches]
  const ofTables = made.map(([, shown]) => shown)
  const shown = reachesTable(patches, places) ? replacing([name], after[name]) : patchesOfSlice(name, patches, ofTables)
  return [{ delta: isEmpty(delta) ? null : delta, tables }, shown]
}

export const withoutTables = (state: State, places: ReadonlyArray<PlacedTable>): State =>
  places.reduce((next, { path }) => withPartAt(next, path, null), state)

/** `used` has the heads of the rows that the reducer had in its hands. Without them the two trees are compared. */
const tableEditOf = (
  { path, table }: PlacedTable,
  next: AnyTable,
  used: ReadonlyArray<string> | undefined,
): readonly [TableEdit, Patches] => {
  const before = table[inside].contents
  const after = next[inside].contents
  const field = path[1] ?? null
  const heads = used ?? differingHeads(before, after)
  if (heads === null) {
    const rows = Array.from(linesIn(after.rows), (line): RowEdit => [headOfLine(line), jsonOfLine(line)])
    return [{ field, isCleared: true, rows }, replacing(path, next)]
  }
  const rows: RowEdit[] = []
  const shown: ShownRow[] = []
  for (const head of [...heads].sort()) {
    const former = jsonAt(before, head)
    const json = jsonAt(after, head)
    if (former === json) continue
    const [delta, patches] = rowDeltaOf(former, json) ?? []
    rows.push([head, delta ?? json ?? null])
    shown.push(patches === undefined ? shownRow(head, former, json) : { head, patches })
  }
  return [{ field, isCleared: false, rows }, patchesOfRows(path, shown)]
}

/** Null if the table is shorter than its changes, as it is after `clear()`. */
const differingHeads = (before: Contents, after: Contents): ReadonlyArray<string> | null => {
  const lines = difference(before.rows, after.rows, 4 * (after.rows.size + 8))
  return lines && [...new Set([...lines.removed, ...lines.added].map(headOfLine))]
}

/** Null if the JSON of the row is as short. */
const rowDeltaOf = (former: string | undefined, json: string | undefined): ReturnType<typeof deltaOf> | null => {
  if (former === undefined || json === undefined || json.length <= maxSmallRow) return null
  const made = deltaOf(valueOf(former), valueOf(json))
  return stateTextOf(made[0]).length < json.length ? made : null
}

const jsonAt = ({ rows }: Contents, head: string): string | undefined => {
  const line = lineAt(rows, head)
  return line === undefined ? undefined : jsonOfLine(line)
}
