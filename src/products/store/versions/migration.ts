import type { TimeSliced } from '../../../timeSlices.js'
import type { VersionSpec } from '../format/versioned.js'
import { versionsAfter } from './formerCode.js'
import { digestOf, hashOfDigest } from '../../../values/digest.js'
import { buildIndexes, reuseIndexes, withIndexes } from '../../../values/rows/contents.js'
import { CannotApply } from '../format/cannotApply.js'
import { measureSliced } from '../../../values/measure.js'
import { frozenCopy, type RootReducer } from '../reduce/rootReducer.js'
import { isRecord, partAt, type PlacedTable, type State, tablesIn, withPartAt } from '../../../values/state.js'
import type { Paths } from '../../../values/initialPaths.js'
import { checkReplicable } from '../../../values/replicable.js'
import { indexesOf, withCountedIndexes } from '../table/counted.js'
import { tableFrom } from '../table/derived.js'
import { internals, isTable } from '../../../values/tableInternals.js'
import { hasFormerReads, type ReadRules, runSlicedUnderFormat } from '../table/formerReads.js'
import { tableOf } from '../table/table.js'
import { stateToJson } from '../../../values/json.js'
import { withCloneAdvice } from '../../../values/cloneAdvice.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import type { CommandCode } from '../reduce/conversions.js'
import { formatOf, supports } from '../../../values/formats.js'
import { forReaders } from '../../../values/forReaders.js'

/* The entries that replace the whole state: the one that begins it, and those that raise its version. */

/**
 * Converts the state of the previous version. That state is frozen, so return a new one. The function blocks the event
 * loop, so convert tables with `tableFrom`, `mapRows` and `filterRows`, which the store executes afterwards in short
 * steps. New slices, fields and tables that it leaves out get their initial values. A change of an indexed field takes
 * longer, because the store rebuilds that index while commands wait.
 *
 * Each member tries the migration before the activation. That trial fails if the migration throws, is not pure, grows
 * the state beyond `maxStateBytes`, or leaves out a slice or field that your code still has.
 *
 * @example
 * const migrations: Record<number, Migration> = { 2: (state) => ({ ...state, counter: Number(state['counter']) * 100 }) }
 */
export type Migration = (state: State) => State

/** The application's part of a store: its reducers, its version and its migrations. */
export interface AppCode extends CommandCode {
  /** The version of this server's code. */
  readonly version: number
  readonly migrations: Readonly<Record<number, Migration>>
}

/**
 * The state after a `Begin` entry. If it equals this code's `initial`, that object is reused: readers see no change.
 */
export function* buildInitialState(rootReducer: RootReducer, entry: VersionSpec): TimeSliced<State> {
  const paths = rootReducer.tables.map(({ path }) => path)
  const isOwn = stateToJson([rootReducer.initial, paths]) === stateToJson([entry.initial, entry.tables ?? []])
  return yield* buildOwnIndexes(
    rootReducer,
    yield* withCountedIndexes(entry.indexes ?? [], isOwn ? rootReducer.initial : decodeInitial(entry)),
  )
}

/** The part of a replica from which a migration begins. */
export interface MigrationSource extends ReadRules {
  readonly version: number
  readonly state: State
  /** Undefined for a state without a log. */
  readonly paths?: Paths
}

/** The state after migrations, without indexes. */
export interface MigrationResult {
  readonly state: State
  /** The names of the slices that they have returned. The others come from `initial`. */
  readonly returned: ReadonlyArray<string>
}

/** A `Raise`. From format 4 on it has the hash on which the members have agreed in their last trial. */
export type MigrationTarget = VersionSpec & { readonly hash?: number | undefined }

/**
 * The state after the migrations up to the version of an entry. Throws `CannotApply`. Until 0.8.0 a search missed the
 * rows with a null. Only the hash tells whether the entry is that old, so a migration that fails gets a second run.
 */
export function* migrateState(code: AppCode, before: MigrationSource, target: MigrationTarget): TimeSliced<State> {
  let state: State
  try {
    state = yield* migrateToHash(code, before, target)
  } catch (error) {
    if (target.hash === undefined) throw error
    state = yield* migrateToHash(code, { ...before, missesNulls: true }, target)
  }
  return yield* buildOwnIndexes(code.rootReducer, state, before.state)
}

function* migrateToHash(code: AppCode, before: MigrationSource, target: MigrationTarget): TimeSliced<State> {
  const migrated = yield* runMigrations(code, before, target, Infinity)
  if (target.hash !== undefined && target.hash !== (yield* hashOfResult(migrated))) throw hashMismatchError(code, before, target)
  return migrated.state
}

const hashMismatchError = ({ migrations }: AppCode, before: MigrationSource, { version }: MigrationTarget): CannotApply => {
  const steps = versionsAfter(before.version, version)
  const names = (all: ReadonlyArray<number>): string => all.map((to) => `migrations[${to}]`).join(', ')
  const lacking = steps.filter((to) => migrations[to] === undefined)
  const what = lacking.length > 0 ? `Its code lacks ${names(lacking)}` : `Its ${names(steps)} gives another one`
  return new CannotApply(
    `This server cannot reach the state with which version ${version} began. ${what}. Start it with the migration that the store ` +
      'was activated with. Or start it with an empty data directory, if the other servers run: it then gets their state.',
  )
}

/** Hashes the slices that the migrations have returned, in any order. In the others, the members' code may differ. */
export const hashOfResult = ({ state, returned }: MigrationResult): TimeSliced<number> =>
  hashOfDigest(digestOf(Object.fromEntries([...returned].sort().map((name) => [name, state[name]]))))

/** Runs the migrations. Throws `CannotApply`, also as soon as their tables have more than `maxBytes`. */
export function* runMigrations(
  { migrations }: Pick<AppCode, 'migrations'>,
  { version, logFormat, missesNulls = false, state }: MigrationSource,
  target: VersionSpec,
  maxBytes: number,
): TimeSliced<MigrationResult> {
  // Else `checkReplicable` would measure in one turn all that a migration replaces.
  yield* measureSliced(state)
  const hasTables = supports({ logFormat }, 'tables')
  let next = state
  for (let to = version + 1; to <= target.version; to++)
    next = yield* runSlicedUnderFormat({ logFormat, missesNulls }, runMigration(migrations[to], next, to, maxBytes))
  const slices = Object.entries({ ...decodeInitial(target), ...next }).map(([name, slice]) => {
    const checked = checkReplicable(state[name], slice, { name: `state.${name}`, logFormat, mayAddTables: hasTables })
    if ('value' in checked) return [name, checked.value] as const
    throw new CannotApply(`After the migration to version ${target.version}, ${checked.path} is ${checked.what}: fix the migration.`)
  })
  const all = Object.freeze(Object.fromEntries(slices))
  return { state: hasTables ? yield* withCountedIndexes(target.indexes ?? [], all) : frozenCopy(all), returned: Object.keys(next) }
}

function* runMigration(migration: Migration | undefined, state: State, to: number, maxBytes: number): TimeSliced<State> {
  try {
    const next: unknown = ignoreRejection(migration?.(forReaders(hasFormerReads() ? withoutRowsKeys(state) : state))) ?? state
    // The parts of a promise or of an array are not slices: all of the state would be lost.
    if (!isRecord(next)) throw new TypeError('A migration must return the next state.')
    let room = maxBytes
    for (const { table } of tablesIn(next)) room -= (yield* table[internals].making(room)).rowBytes
    return next
  } catch (thrown) {
    const cause = withCloneAdvice(thrown)
    throw new CannotApply(`The migration to version ${to} failed: fix it, and start this server again. Nothing is lost.`, { cause })
  }
}

/** The same state with its tables made anew, as `hasFormerReads` has them. */
const withoutRowsKeys = (state: State): State =>
  tablesIn(state).reduce(
    (next, { path, table }) => (Object.hasOwn(table, 'rows') ? withPartAt(next, path, tableOf(table[internals].contents)) : next),
    state,
  )

/** The fields of a `Begin` or a `Raise` of this code. */
export const makeVersionSpec = ({ initial, tables }: RootReducer, version: number): VersionSpec => ({
  version,
  initial,
  logFormat: formatOf('tables'),
  tables: tables.map(({ path }) => path as ReadonlyArray<string>),
  indexes: indexesOf(tables),
})

export const initialTooLarge = (bytes: number): string =>
  `The store cannot begin or raise its version: \`initial\` takes ${bytes} bytes in the log, which is more than maxCommandBytes. ` +
  'Raise that option on every server, or begin with less and fill the state by commands.'

/** The `initial` of an entry, with its tables. */
export const decodeInitial = ({ initial, tables = [] }: VersionSpec): State =>
  tables.reduce((state: State, given) => {
    const path = given as PlacedTable['path']
    return withPartAt(state, path, tableFrom(partAt(state, path) as State))
  }, initial)

/**
 * The state with the indexes that this server's code names, all built. A table has those of the one at its place in
 * `initial`. It takes over those that still fit from its place in `former`.
 */
export function* buildOwnIndexes({ initial }: Pick<RootReducer, 'initial'>, state: State, former: State = {}): TimeSliced<State> {
  let indexed = state
  for (const { path, table } of tablesIn(state)) {
    const own = partAt(initial, path)
    const contents = yield* table[internals].making()
    const source = partAt(former, path)
    const kept = isTable(source) ? yield* reuseIndexes(contents, source[internals].contents) : contents
    const next = yield* buildIndexes(withIndexes(kept, isTable(own) ? own[internals].contents.indexes : []))
    if (next !== contents) indexed = withPartAt(indexed, path, tableOf(next))
  }
  return indexed
}
