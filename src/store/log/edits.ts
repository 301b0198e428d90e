import { freeze, type Patch } from 'immer'
import { lazy } from '../../lazy.js'
import type { TimeSliced } from '../../service/timeSlices.js'
import type { Reduced, State } from '../reduce/reducing.js'
import { type Contents, emptied, jsonOfLine, replacingLine } from '../rows/contents.js'
import { difference } from '../rows/difference.js'
import { lineAt, linesIn, pacer } from '../rows/lines.js'
import { headOfLine, keyOfHead } from '../rows/order.js'
import { type AnyTable, inside, isTable, partAt, type PlacedTable, tablesOfSlice, withField, withPartAt } from '../table/inside.js'
import { applyDelta, type Delta, deltaOf, isEmpty } from '../values/delta.js'
import { diff } from '../values/diff.js'
import { trusting } from '../values/measure.js'
import { stateTextOf, valueOf } from '../values/text.js'

/*
 * What one command did to its slice. The leader takes it from the reducer's run, and the others apply it. Both make the
 * same patches of it for readers. Neither holds the former slice, so the changes of a while keep no old states alive.
 */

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

/** Most servers have no reader for patches, so those of rows are made when they are asked for. */
export type Patches = () => ReadonlyArray<Patch>

export const noPatches: Patches = () => []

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
  return [{ delta: isEmpty(delta) ? null : delta, tables }, patchesOf(name, after, places, patches, ofTables)]
}

/** The state after an edit. Throws if it does not fit. */
export function* applyingEdit(before: State, { delta, tables }: Edit, name: string): TimeSliced<readonly [State, Patches]> {
  const places = delta === null ? [] : tablesOfSlice(name, before[name])
  let [state, patches]: readonly [State, ReadonlyArray<Patch>] = [before, []]
  if (delta !== null) {
    // Else this server would measure them all at once when it leads, and its first command would wait for that.
    for (const { value } of delta.patches) yield* trusting(value)
    const applied = applyDelta(withoutTables(before, places)[name], delta)
    state = places.reduce((next, { path, table }) => withPartAt(next, path, table), withField(before, name, applied[0]))
    patches = applied[1]
  }
  const ofTables: Patches[] = []
  for (const edit of tables) {
    const path: PlacedTable['path'] = edit.field === null ? [name] : [name, edit.field]
    const table = partAt(state, path)
    if (!isTable(table)) throw new Error(`${path.join('.')} is no table.`)
    const [next, shown] = yield* applyingRows({ path, table }, edit)
    state = withPartAt(state, path, next)
    ofTables.push(shown)
  }
  return [state, patchesOf(name, state, places, patches, ofTables)]
}

const withoutTables = (state: State, places: ReadonlyArray<PlacedTable>): State =>
  places.reduce((next, { path }) => withPartAt(next, path, null), state)

/** A row with a longer JSON goes as a delta. */
const maxSmallRow = 1_024

/** `used` has the heads of the rows that the reducer had in its hands. Without them the two trees are compared. */
const tableEditOf = (
  { path, table }: PlacedTable,
  next: AnyTable,
  used: ReadonlyArray<string> | undefined,
): readonly [TableEdit, Patches] => {
  const [before, after, field] = [table[inside].contents, next[inside].contents, path[1] ?? null]
  const heads = used ?? differingHeads(before, after)
  if (heads === null) {
    const rows = Array.from(linesIn(after.rows), (line): RowEdit => [headOfLine(line), jsonOfLine(line)])
    return [{ field, isCleared: true, rows }, replacing(path, next)]
  }
  const [rows, shown] = [[] as RowEdit[], [] as ShownRow[]]
  for (const head of [...heads].sort()) {
    const [former, json] = [jsonAt(before, head), jsonAt(after, head)]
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

function* applyingRows({ path, table }: PlacedTable, { isCleared, rows }: TableEdit): TimeSliced<readonly [AnyTable, Patches]> {
  let contents = isCleared ? emptied(table[inside].contents) : table[inside].contents
  const [shown, isPauseDue] = [[] as ShownRow[], pacer()]
  for (const [head, next] of rows) {
    const line = lineAt(contents.rows, head)
    const former = line && jsonOfLine(line)
    const [row, patches] = next === null || typeof next === 'string' ? [] : applyDelta(valueOf(former!), next)
    const json = patches === undefined ? ((next as string | null) ?? undefined) : stateTextOf(row)
    contents = replacingLine(contents, head, line, json)
    if (!isCleared) shown.push(patches === undefined ? shownRow(head, former, json) : { head, patches })
    if (isPauseDue(json?.length ?? 0)) yield
  }
  const next = table[inside].withContents(contents)
  return [next, isCleared ? replacing(path, next) : patchesOfRows(path, shown)]
}

const jsonAt = ({ rows }: Contents, head: string): string | undefined => {
  const line = lineAt(rows, head)
  return line === undefined ? undefined : jsonOfLine(line)
}

/** What readers need of a changed row: its patches, or its JSON before and after. */
type ShownRow = { readonly head: string } & (
  { readonly patches: ReadonlyArray<Patch> } | { readonly before: string | undefined; readonly after: string | undefined }
)

/** A large row that has gone is not kept. Any other value gives a patch that removes or replaces all of it. */
const shownRow = (head: string, before: string | undefined, after: string | undefined): ShownRow => ({
  head,
  before: before !== undefined && before.length > maxSmallRow ? (after === '0' ? '1' : '0') : before,
  after,
})

const patchesOfRows =
  (path: PlacedTable['path'], rows: ReadonlyArray<ShownRow>): Patches =>
  () =>
    rows.flatMap((row) => {
      const place = [...(path as ReadonlyArray<string>), keyOfHead(row.head)]
      if (!('patches' in row)) return diff(rowOf(row.before), rowOf(row.after), place)
      return row.patches.map((patch) => ({ ...patch, path: [...place, ...patch.path] }))
    })

const rowOf = (json: string | undefined): unknown => (json === undefined ? undefined : freeze(valueOf(json), true))

const replacing =
  (path: PlacedTable['path'], value: unknown): Patches =>
  () => [{ op: 'replace', path: [...(path as ReadonlyArray<string>)], value }]

/** A patch of the delta that reaches the place of a table has null for it. Readers then get the whole slice. */
const patchesOf = (
  name: string,
  after: State,
  places: ReadonlyArray<PlacedTable>,
  ofDelta: ReadonlyArray<Patch>,
  ofTables: ReadonlyArray<Patches>,
): Patches => {
  const reachesTable = ofDelta.some(({ path: [field] }) => places.some(({ path }) => field === undefined || field === path[1]))
  return reachesTable ? replacing([name], after[name]) : joined(name, ofDelta, ofTables)
}

const joined = (name: string, ofDelta: ReadonlyArray<Patch>, ofTables: ReadonlyArray<Patches>): Patches =>
  lazy(() => [...ofDelta.map((patch) => ({ ...patch, path: [name, ...patch.path] })), ...ofTables.flatMap((patches) => patches())])
