import { type AnyTable, internals, isTable } from './tableInternals.js'

/* Reads and immutable updates of the two top levels of a state: its slices, and their fields. */

/** The state of all slices, by their names. A slice that is a record has the same type. */
export type State = Readonly<Record<string, unknown>>

/** True for an object that is neither an array, nor bytes, nor a table. */
export const isRecord = (value: unknown): value is State => Object.prototype.toString.call(value) === '[object Object]'

/** A table, and its place: the name of its slice, and its field unless it is all of the slice. */
export interface PlacedTable {
  readonly path: readonly [slice: string, field?: string]
  readonly table: AnyTable
}

export const tablesOfSlice = (name: string, slice: unknown): ReadonlyArray<PlacedTable> => {
  if (isTable(slice)) return [{ path: [name], table: slice }]
  const fields = isRecord(slice) ? Object.keys(slice).filter((field) => isTable(slice[field])) : []
  return fields.map((field) => ({ path: [name, field], table: (slice as State)[field] as AnyTable }))
}

export const tablesIn = (state: State): ReadonlyArray<PlacedTable> =>
  Object.entries(state).flatMap(([name, slice]) => tablesOfSlice(name, slice))

export const partAt = (state: unknown, path: PlacedTable['path']): unknown =>
  path.reduce<unknown>((parent, key) => (isRecord(parent) && Object.hasOwn(parent, key!) ? parent[key!] : undefined), state)

/** A frozen copy of the state, with another part at a place that it has. */
export const withPartAt = (state: State, [name, field]: PlacedTable['path'], part: unknown): State =>
  withField(state, name, field === undefined ? part : withField(state[name] as State, field, part))

export const withField = (record: State, key: string, part: unknown): State => {
  const copy = copyOf(record)
  copy[key] = part
  return Object.freeze(copy)
}

/** The slice with these tables at their places. It is copied at most once. */
export const placeTables = (
  slice: unknown,
  places: ReadonlyArray<Pick<PlacedTable, 'path'> & { readonly table: AnyTable | null }>,
): unknown => {
  let copy: Record<string, unknown> | undefined
  for (const { path, table } of places) {
    if (path[1] === undefined) return table
    copy ??= copyOf(slice as State)
    copy[path[1]] = table
  }
  return Object.freeze(copy) ?? slice
}

/** A copy that has a prototype only if the record has one. */
export const copyOf = (record: State): Record<string, unknown> =>
  Object.getPrototypeOf(record) === null ? Object.assign(Object.create(null) as object, record) : { ...record }

/** The state with a table for each record that stands where the code has a table. Pages get tables as records. */
export const withTables = (state: State, tables: ReadonlyArray<PlacedTable>): State =>
  tables.reduce((next, { path, table }) => {
    const part = partAt(next, path)
    return isRecord(part) ? withPartAt(next, path, table[internals].withRows(Object.entries(part))) : next
  }, state)
