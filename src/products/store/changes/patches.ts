import { freeze, type Patch } from 'immer'
import { lazy } from '../../../lazy.js'
import { keyOfHead } from '../../../values/rows/order.js'
import type { PlacedTable } from '../../../values/state.js'
import { diff } from '../../../values/diff.js'
import { measureOf } from '../../../values/measure.js'
import { fromJson } from '../../../values/json.js'
import { addFootprint, footprintOfPatches, footprintOfValue, itemBytes } from './footprint.js'

/*
 * Turns an edit into immer patches for readers. The leader and its followers make the same ones. They do not refer to
 * the previous slice, so a history of changes keeps no old states in memory.
 */

/** Most servers have no reader for patches, so those of rows are made when they are asked for. */
export interface LazyPatches {
  (): ReadonlyArray<Patch>
  /** See footprint.ts. */
  readonly footprint: number
}

const withFootprint = (footprint: number, patches: () => ReadonlyArray<Patch>): LazyPatches => Object.assign(patches, { footprint })

export const noPatches: LazyPatches = /* @__PURE__ */ withFootprint(0, () => [])

/** A row with a longer JSON is logged as a delta. */
export const maxSmallRow = 1_024

/** What readers need of a changed row: its patches, or its JSON before and after. */
export type RowDiff = { readonly head: string } & (
  { readonly patches: ReadonlyArray<Patch> } | { readonly before: string | undefined; readonly after: string | undefined }
)

/**
 * To save memory, a large old row is swapped for a placeholder that differs from `after`. The patch then removes or
 * replaces the whole row.
 */
export const makeRowDiff = (head: string, before: string | undefined, after: string | undefined): RowDiff => {
  const isLarge = before !== undefined && before.length > maxSmallRow
  const placeholder = after === '0' ? '1' : '0'
  return new TextDiff(head, isLarge ? placeholder : before, after)
}

/** A class, to avoid pretenuring (see `TreeNode`): `before` is a slice of a leaf, and keeps all of it in memory. */
class TextDiff {
  constructor(
    readonly head: string,
    readonly before: string | undefined,
    readonly after: string | undefined,
  ) {}
}

export const patchesOfRows = (path: PlacedTable['path'], rows: ReadonlyArray<RowDiff>): LazyPatches =>
  withFootprint(
    rows.reduce(addRow, 0),
    lazy(() =>
      rows.flatMap((row) => {
        const place = [...(path as ReadonlyArray<string>), keyOfHead(row.head)]
        if (!('patches' in row)) return diff(rowOf(row.before), rowOf(row.after), place)
        return row.patches.map((patch) => ({ ...patch, path: [...place, ...patch.path] }))
      }),
    ),
  )

const addRow = (sum: number, row: RowDiff): number =>
  sum +
  itemBytes +
  footprintOfValue(row.head) +
  ('patches' in row ? footprintOfPatches(row.patches) : footprintOfValue(row.before) + footprintOfValue(row.after))

const rowOf = (json: string | undefined): unknown => (json === undefined ? undefined : freeze(fromJson(json), true))

export const replacePatch = (path: PlacedTable['path'] | readonly [], value: unknown): LazyPatches =>
  withFootprint(measureOf(value).bytes, () => [{ op: 'replace', path: [...(path as ReadonlyArray<string>)], value }])

/** True if a patch overwrites a table. A delta has null in place of tables, so readers then need the whole slice. */
export const touchesTable = (deltaPatches: ReadonlyArray<Patch>, places: ReadonlyArray<PlacedTable>): boolean =>
  deltaPatches.some(({ path: [field] }) => places.some(({ path }) => field === undefined || field === path[1]))

export const patchesOfSlice = (name: string, deltaPatches: ReadonlyArray<Patch>, tablePatches: ReadonlyArray<LazyPatches>): LazyPatches => {
  if (deltaPatches.length === 0 && tablePatches.length === 1) return tablePatches[0]!
  return withFootprint(
    tablePatches.reduce(addFootprint, footprintOfPatches(deltaPatches)),
    lazy(() => [
      ...deltaPatches.map((patch) => ({ ...patch, path: [name, ...patch.path] })),
      ...tablePatches.flatMap((patches) => patches()),
    ]),
  )
}
