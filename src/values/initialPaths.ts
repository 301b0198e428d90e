import { isTable } from './tableInternals.js'
import { isRecord, partAt, type PlacedTable, type State, withField, withPartAt } from './state.js'
import { supports } from './formats.js'

/*
 * The slices of `initial` and their fields, as far as the log knows them: `box` and `box/bookings`. A leader adds those
 * that are new in its code. Each is added once, so a field that a command has deleted never comes back.
 */

export type Paths = ReadonlySet<string>

export const noPaths: Paths = new Set()

export const pathsOf = (initial: State): ReadonlyArray<string> =>
  Object.entries(initial).flatMap(([name, slice]) => [
    name,
    ...(isRecord(slice) ? Object.keys(slice).map((field) => `${name}/${field}`) : []),
  ])

/** The name of a slice has no slash. */
export const parsePath = (path: string): PlacedTable['path'] => {
  const slash = path.indexOf('/')
  return slash < 0 ? [path] : [path.slice(0, slash), path.slice(slash + 1)]
}

export const hasPath = (state: State, path: string): boolean => partAt(state, parsePath(path)) !== undefined

/**
 * The paths of `initial` that a state has, or once had. A missing field counts as deleted by a command, unless it is a
 * table: no command can delete one.
 */
export const initializedPaths = (initial: State, state: State): ReadonlyArray<string> =>
  pathsOf(initial).filter((path) => {
    const [name, field] = parsePath(path)
    return hasPath(state, path) || (field !== undefined && hasPath(state, name) && !isTable(partAt(initial, [name, field])))
  })

/**
 * The known paths after a migration. The log forgets what the migration has removed, so that can come again. It keeps
 * what a command has deleted. A new field that the migration leaves out stays new, so the leader adds it next.
 */
export const pathsAfterMigration = (known: Paths, initial: State, before: State, after: State): Paths => {
  const isDeleted = (path: string): boolean => !hasPath(before, path) || hasPath(initial, path)
  const stays = (path: string): boolean => hasPath(after, path) || (hasPath(after, parsePath(path)[0]) && isDeleted(path))
  return new Set([...[...known].filter(stays), ...pathsOf(initial).filter((path) => hasPath(after, path))])
}

/** The paths of `initial` that the log does not know yet. */
export const newPathsOf = (initial: State, known: Paths): ReadonlyArray<string> => pathsOf(initial).filter((path) => !known.has(path))

/** The parts of `initial` at these paths, and no others. */
export const partsAt = (initial: State, paths: ReadonlyArray<string>): State => {
  const wanted = new Set(paths)
  const names = new Set(paths.map((path) => parsePath(path)[0]))
  const fieldsOf = (name: string): State =>
    Object.fromEntries(Object.entries(initial[name] as State).filter(([field]) => wanted.has(`${name}/${field}`)))
  return Object.fromEntries([...names].map((name) => [name, wanted.has(name) ? initial[name] : fieldsOf(name)]))
}

/** The state with the initial value at each of these paths, where it has no value, and has room for one. */
export const withInitialAt = (state: State, initial: State, paths: ReadonlyArray<string>): State =>
  paths.reduce((next, path) => {
    const place = parsePath(path)
    if (hasPath(next, path)) return next
    if (place[1] === undefined) return withField(next, path, initial[path])
    return isRecord(next[place[0]]) ? withPartAt(next, place, partAt(initial, place)) : next
  }, state)

/** By slice: the known fields that this `initial` lacks. Other code has brought them. */
export const foreignFieldsOf = (initial: State, known: Paths): ReadonlyMap<string, ReadonlyArray<string>> => {
  const found = new Map<string, string[]>()
  for (const path of known) {
    const [name, field] = parsePath(path)
    if (field !== undefined && !hasPath(initial, path) && found.get(name)?.push(field) === undefined) found.set(name, [field])
  }
  return found
}

/** The part of a replica or of a page that says what its state lacks. A page knows no paths. */
export interface PartialReplica {
  readonly state: State
  readonly version?: number
  readonly logFormat?: number
  readonly paths?: Paths
}

/**
 * Makes a function that fills in the initial values which this code has and the log does not have yet: new slices, and
 * under `ownVersion` new fields. It is memoized, because React compares states by identity.
 */
export const createStateCompleter = (initial: State, ownVersion?: number): ((replica: PartialReplica) => State) => {
  const slices = Object.keys(initial)
  /** The states are weak keys: the last one that a program has read may be long gone, with all its rows. */
  const createCache = (known?: Paths) => ({
    known,
    paths: known === undefined ? slices : [...slices, ...newPathsOf(initial, known)],
    wholes: new WeakMap<State, State>(),
  })
  let last = createCache()
  return (replica) => {
    const known = replica.version === ownVersion && supports(replica, 'changes') ? replica.paths : undefined
    if (known !== last.known) last = createCache(known)
    const whole = last.wholes.get(replica.state) ?? withInitialAt(replica.state, initial, last.paths)
    if (whole !== replica.state) last.wholes.set(replica.state, whole)
    return whole
  }
}
