import type { Patch } from 'immer'
import { toJson } from '../../../values/json.js'
import { childOf } from '../../../values/childOf.js'
import { isRecord, type State } from '../../../values/state.js'
import { measureOf } from '../../../values/measure.js'
import { internals, isTable } from '../../../values/tableInternals.js'

/** A row of a table, or a value outside of tables, before and after a command. */
export interface ChangedRow {
  /** The slice, the fields, and the key of the row. */
  readonly path: ReadonlyArray<string>
  /** It is undefined if the command has added the row. */
  readonly before: unknown
  /** It is undefined if the command has deleted the row. */
  readonly after: unknown
}

type Path = ChangedRow['path']

const overlaps = (path: Patch['path'] | Path, other: Path): boolean =>
  path.every((key, at) => at >= other.length || String(key) === other[at])

/** A quick check that needs no state. The items of a list move, so a patch in one may change any of them. */
export const mayChange = (patches: ReadonlyArray<Patch>, within: Path): boolean =>
  patches.some(({ path }) => path.some((key) => typeof key === 'number') || overlaps(path, within))

/** The rows that patches have changed at or below the path `within`. */
export const findChangedRows = (before: State, after: State, patches: ReadonlyArray<Patch>, within: Path): ReadonlyArray<ChangedRow> => {
  const paths = patches
    .map(({ path }) => cutAtRow(before, path.map(String)))
    .filter((path) => overlaps(path, within))
    .map((path) => (path.length < within.length ? within : path))
  const distinct = new Map(paths.map((path) => [JSON.stringify(path), path]))
  return [...distinct.values()].flatMap((path) =>
    compare(path, path.reduce<unknown>(childOf, before), path.reduce<unknown>(childOf, after)),
  )
}

/** A list counts as one value, because its items move. */
const cutAtRow = (part: unknown, [key, ...rest]: Path): Path => {
  if (key === undefined || Array.isArray(part)) return []
  return isTable(part) ? [key] : [key, ...cutAtRow(childOf(part, key), rest)]
}

/** A patch may replace a whole table, or the slice around it. */
const compare = (path: Path, before: unknown, after: unknown): ReadonlyArray<ChangedRow> => {
  if (before === after) return []
  if (!hasTable(before) && !hasTable(after)) return toJson({ row: before }) === toJson({ row: after }) ? [] : [{ path, before, after }]
  const keys = new Set([...keysOf(before), ...keysOf(after)])
  return [...keys].flatMap((key) => compare([...path, key], childOf(before, key), childOf(after, key)))
}

const hasTable = (part: unknown): boolean => isTable(part) || (isRecord(part) && measureOf(part).hasTable)

const keysOf = (part: unknown): Path => {
  if (isTable(part)) return Array.from(part[internals].texts(), ([key]) => key)
  return isRecord(part) ? Object.keys(part) : []
}
