import { freeze, type Patch } from 'immer'
import { lazy } from '../../lazy.js'
import { keyOfHead } from '../rows/order.js'
import type { PlacedTable } from '../values/state.js'
import { diff } from '../values/diff.js'
import { valueOf } from '../values/json.js'

/*
 * The patches of an edit, for readers. The leader and the others make the same ones. They do not hold the former slice,
 * so the changes of a while keep no old states alive.
 */

/** Most servers have no reader for patches, so those of rows are made when they are asked for. */
export type Patches = () => ReadonlyArray<Patch>

export const noPatches: Patches = () => []

/** A row with a longer JSON goes as a delta. */
export const maxSmallRow = 1_024

/** What readers need of a changed row: its patches, or its JSON before and after. */
export type ShownRow = { readonly head: string } & (
  { readonly patches: ReadonlyArray<Patch> } | { readonly before: string | undefined; readonly after: string | undefined }
)

/** A large row that has gone is not kept. Any other value gives a patch that removes or replaces all of it. */
export const shownRow = (head: string, before: string | undefined, after: string | undefined): ShownRow => {
  const isLarge = before !== undefined && before.length > maxSmallRow
  const placeholder = after === '0' ? '1' : '0'
  return { head, before: isLarge ? placeholder : before, after }
}

export const patchesOfRows =
  (path: PlacedTable['path'], rows: ReadonlyArray<ShownRow>): Patches =>
  () =>
    rows.flatMap((row) => {
      const place = [...(path as ReadonlyArray<string>), keyOfHead(row.head)]
      if (!('patches' in row)) return diff(rowOf(row.before), rowOf(row.after), place)
      return row.patches.map((patch) => ({ ...patch, path: [...place, ...patch.path] }))
    })

const rowOf = (json: string | undefined): unknown => (json === undefined ? undefined : freeze(valueOf(json), true))

export const replacing =
  (path: PlacedTable['path'], value: unknown): Patches =>
  () => [{ op: 'replace', path: [...(path as ReadonlyArray<string>)], value }]

/** A patch of the delta that reaches the place of a table has null for it. Readers then get the whole slice. */
export const reachesTable = (ofDelta: ReadonlyArray<Patch>, places: ReadonlyArray<PlacedTable>): boolean =>
  ofDelta.some(({ path: [field] }) => places.some(({ path }) => field === undefined || field === path[1]))

export const patchesOfSlice = (name: string, ofDelta: ReadonlyArray<Patch>, ofTables: ReadonlyArray<Patches>): Patches =>
  lazy(() => [...ofDelta.map((patch) => ({ ...patch, path: [name, ...patch.path] })), ...ofTables.flatMap((patches) => patches())])
