import type { Patch } from 'immer'
import type { ReduceResult } from '../reduce/rootReducer.js'
import type { FormatRules } from '../../../values/formats.js'
import { type PlacedTable, placeTables, type State, tablesOfSlice } from '../../../values/state.js'
import { type Contents, jsonOfLine } from '../../../values/rows/contents.js'
import { difference } from '../../../values/rows/difference.js'
import { linesIn } from '../../../values/rows/lines.js'
import { headOfLine } from '../../../values/rows/order.js'
import { type ChangedTable, internals } from '../../../values/tableInternals.js'
import { type Delta, deltaOf, isEmpty } from '../../../values/delta.js'
import { fromJson, stateToJson } from '../../../values/json.js'
import { lineAt } from '../../../values/rows/deferred.js'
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

/** A class, to avoid pretenuring (see `TreeNode`). */
export class RowEdit<Diff extends RowDiff | null = RowDiff | null> {
  constructor(
    readonly head: string,
    /** The JSON of the next row, the delta of a large one, or null for a row that is deleted. */
    readonly next: string | Delta | null,
    /** What readers get. Null if it was read from the log, or if the whole table is replaced. */
    readonly diff: Diff,
  ) {}
}

export interface ComputedEdit {
  /** Null if the command has changed nothing. */
  readonly edit: Edit | null
  readonly patches: LazyPatches
}

const noEdit: ComputedEdit = { edit: null, patches: noPatches }

/** The edit of a reducer's run on the slice `name`. */
export const computeEdit = (
  before: State,
  { state: after, produced }: ReduceResult,
  name: string,
  rules: FormatRules = {},
): ComputedEdit => {
  if (produced === undefined) return noEdit
  const { delta, patches } = produced.fields === before[name] ? sameFields : computeFieldEdit(name, before[name], produced.fields, rules)
  const computed = produced.tables.map((table) => computeTableEdit(table, rules)).filter(isPresent)
  if (delta === null && computed.length === 0) return noEdit
  const tablePatches = computed.map((table) => table.patches)
  const forReaders = patches === null ? replacePatch([name], after[name]) : patchesOfSlice(name, patches, tablePatches)
  return { edit: { delta, tables: computed }, patches: forReaders }
}

/** The change of a slice outside its tables. */
interface FieldEdit {
  readonly delta: Delta | null
  /** Null if readers need the whole slice. */
  readonly patches: ReadonlyArray<Patch> | null
}

const sameFields: FieldEdit = { delta: null, patches: [] }

const computeFieldEdit = (name: string, before: unknown, after: unknown, rules: FormatRules): FieldEdit => {
  const places = tablesOfSlice(name, before)
  const [delta, patches] = deltaOf(withoutTables(before, places), withoutTables(after, places), rules, places.length > 0)
  return { delta: isEmpty(delta) ? null : delta, patches: touchesTable(patches, places) ? null : patches }
}

export const withoutTables = (slice: unknown, places: ReadonlyArray<PlacedTable>): unknown =>
  placeTables(
    slice,
    places.map(({ path }) => ({ path, table: null })),
  )

/** Null if all rows are as they were. Without `formerLines`, the two tables are compared. */
const computeTableEdit = (changed: ChangedTable, rules: FormatRules): (TableEdit & { readonly patches: LazyPatches }) | null => {
  const { path, table } = changed
  const before = changed.before[internals].contents
  const after = table[internals].contents
  const field = path[1] ?? null
  const formerLines = changed.formerLines ?? findFormerLines(before, after)
  if (formerLines === null) {
    const rows = Array.from(linesIn(after.rows), (line) => new RowEdit(headOfLine(line), jsonOfLine(line), null))
    return { field, isCleared: true, rows, patches: replacePatch(path, table) }
  }
  const heads = [...formerLines.keys()].sort()
  const rows = heads
    .map((head) => computeRowEdit(head, jsonOf(formerLines.get(head)), jsonOf(lineAt(after.rows, head)), rules))
    .filter(isPresent)
  const diffs = rows.map(({ diff }) => diff)
  return rows.length === 0 ? null : { field, isCleared: false, rows, patches: patchesOfRows(path, diffs) }
}

const isPresent = <T>(item: T | null): item is T => item !== null

/** Null if the table is shorter than its changes, as it is after `clear()`. */
const findFormerLines = (before: Contents, after: Contents): ChangedTable['formerLines'] => {
  const lines = difference(before.rows, after.rows, 4 * (after.rows.size + 8))
  return lines && new Map([...lines.removed, ...lines.added].map(headOfLine).map((head) => [head, lineAt(before.rows, head)]))
}

/** Null if the row is as it was. A large row is logged as a delta, if that is shorter. */
const computeRowEdit = (
  head: string,
  former: string | undefined,
  json: string | undefined,
  rules: FormatRules,
): RowEdit<RowDiff> | null => {
  if (former === json) return null
  if (former !== undefined && json !== undefined && json.length > maxSmallRow) {
    const [delta, patches] = deltaOf(fromJson(former), fromJson(json), rules)
    if (stateToJson(delta).length < json.length) return new RowEdit(head, delta, { head, patches })
  }
  return new RowEdit(head, json ?? null, makeRowDiff(head, former, json))
}

const jsonOf = (line: string | undefined): string | undefined => line && jsonOfLine(line)
