import type { TimeSliced } from '../../service/timeSlices.js'
import type { Versioned } from '../format/versioned.js'
import { versionsAfter } from './formerCode.js'
import { digestOf, hashOfDigest } from '../values/digest.js'
import { indexing, keepingIndexes, withIndexes } from '../rows/contents.js'
import { CannotApply } from '../format/cannotApply.js'
import { measuring } from '../values/measure.js'
import { frozen, type Reducing } from '../reduce/rootReducer.js'
import { isRecord, partAt, type PlacedTable, type State, tablesIn, withPartAt } from '../values/state.js'
import { replicable } from '../values/replicable.js'
import { indexesOf, withCounted } from '../table/counted.js'
import { tableFrom } from '../table/derived.js'
import { inside, isTable } from '../values/tableInternals.js'
import { hasFormerReads, slicedAsIn } from '../table/formerReads.js'
import { tableOf } from '../table/table.js'
import { stateTextOf } from '../values/json.js'
import { withCloneAdvice } from '../values/cloneAdvice.js'
import { unawaited } from '../values/ignoreRejection.js'
import type { Converting } from '../reduce/conversions.js'
import { formatOf, supports } from '../format/formats.js'

/* The entries that replace the whole state: the one that begins it, and those that raise its version. */

/**
 * Makes a state of a version from one of the version before. The state is frozen, so it returns another one. The
 * function runs in one turn. The tables of `tableFrom`, `mapRows` and `filterRows` are made after it, in time slices.
 *
 * @example
 * const migrations: Record<number, Migration> = { 2: (state) => ({ ...state, counter: Number(state['counter']) * 100 }) }
 */
export type Migration = (state: State) => State

/** The program's part of a store. */
export interface Code extends Converting {
  /** The version of this server's code. */
  readonly version: number
  readonly migrations: Readonly<Record<number, Migration>>
}

/** The first state. It is the very value of this server's code if the log has the same: then nothing changes. */
export function* begun(reducing: Reducing, entry: Versioned): TimeSliced<State> {
  const paths = reducing.tables.map(({ path }) => path)
  const isOwn = stateTextOf([reducing.initial, paths]) === stateTextOf([entry.initial, entry.tables ?? []])
  return yield* withOwnIndexes(reducing, yield* withCounted(entry.indexes ?? [], isOwn ? reducing.initial : initialIn(entry)))
}

/** The part of a replica from which a migration begins. */
export interface Before {
  readonly version: number
  readonly logFormat: number
  readonly state: State
}

/** The state after migrations, without indexes. */
export interface Migrated {
  readonly state: State
  /** The names of the slices that they have returned. The others come from `initial`. */
  readonly returned: ReadonlyArray<string>
}

/** A `Raise`. From format 4 on it has the hash on which the members have agreed in their last trial. */
export type Raised = Versioned & { readonly hash?: number | undefined }

/** The state after the migrations up to the version of an entry. Throws `CannotApply`. */
export function* migrating(code: Code, before: Before, raised: Raised): TimeSliced<State> {
  const migrated = yield* migratingRows(code, before, raised, Infinity)
  if (raised.hash !== undefined && raised.hash !== (yield* hashOfResult(migrated))) throw unreached(code, before, raised)
  return yield* withOwnIndexes(code.reducing, migrated.state, before.state)
}

const unreached = ({ migrations }: Code, before: Before, { version }: Raised): CannotApply => {
  const steps = versionsAfter(before.version, version)
  const names = (all: ReadonlyArray<number>): string => all.map((to) => `migrations[${to}]`).join(', ')
  const lacking = steps.filter((to) => migrations[to] === undefined)
  const what = lacking.length > 0 ? `Its code lacks ${names(lacking)}` : `Its ${names(steps)} gives another one`
  return new CannotApply(
    `This server cannot reach the state with which version ${version} began. ${what}. Start it with the migration that the store ` +
      'was activated with. Or start it with an empty data directory, if the other servers run: it then gets their state.',
  )
}

/** It leaves out the slices of `initial`, in which the members may differ. The order of slices does not count. */
export const hashOfResult = ({ state, returned }: Migrated): TimeSliced<number> =>
  hashOfDigest(digestOf(Object.fromEntries([...returned].sort().map((name) => [name, state[name]]))))

/** Runs the migrations. Throws `CannotApply`, also as soon as their tables have more than `maxBytes`. */
export function* migratingRows(
  { migrations }: Pick<Code, 'migrations'>,
  { version, logFormat, state }: Before,
  raised: Versioned,
  maxBytes: number,
): TimeSliced<Migrated> {
  // Else `replicable` would measure in one turn all that a migration replaces.
  yield* measuring(state)
  const hasTables = supports({ logFormat }, 'tables')
  let next = state
  for (let to = version + 1; to <= raised.version; to++) next = yield* slicedAsIn({ logFormat }, step(migrations[to], next, to, maxBytes))
  const slices = Object.entries({ ...initialIn(raised), ...next }).map(([name, slice]) => {
    const checked = replicable(state[name], slice, { name: `state.${name}`, logFormat, mayAddTables: hasTables })
    if ('value' in checked) return [name, checked.value] as const
    throw new CannotApply(`After the migration to version ${raised.version}, ${checked.path} is ${checked.what}: fix the migration.`)
  })
  const all = Object.freeze(Object.fromEntries(slices))
  return { state: hasTables ? yield* withCounted(raised.indexes ?? [], all) : frozen(all), returned: Object.keys(next) }
}

function* step(migration: Migration | undefined, state: State, to: number, maxBytes: number): TimeSliced<State> {
  try {
    const next: unknown = unawaited(migration?.(hasFormerReads() ? withoutRowsKeys(state) : state)) ?? state
    // The parts of a promise or of an array are no slices: all of the state would be lost.
    if (!isRecord(next)) throw new TypeError('A migration must return the next state.')
    let room = maxBytes
    for (const { table } of tablesIn(next)) room -= (yield* table[inside].making(room)).rowBytes
    return next
  } catch (thrown) {
    const cause = withCloneAdvice(thrown)
    throw new CannotApply(`The migration to version ${to} failed: fix it, and start this server again. Nothing is lost.`, { cause })
  }
}

/** The same state with its tables made anew, as `hasFormerReads` has them. */
const withoutRowsKeys = (state: State): State =>
  tablesIn(state).reduce(
    (next, { path, table }) => (Object.hasOwn(table, 'rows') ? withPartAt(next, path, tableOf(table[inside].contents)) : next),
    state,
  )

/** The fields of a `Begin` or a `Raise` of this code. */
export const versionedOf = ({ initial, tables }: Reducing, version: number, hasTables: boolean): Versioned =>
  hasTables
    ? {
        version,
        initial,
        logFormat: formatOf('tables'),
        tables: tables.map(({ path }) => path as ReadonlyArray<string>),
        indexes: indexesOf(tables),
      }
    : { version, initial, logFormat: formatOf('users') }

export const initialTooLarge = (bytes: number): string =>
  `The store cannot begin or raise its version: \`initial\` takes ${bytes} bytes in the log, which is more than maxCommandBytes. ` +
  'Raise that option on every server, or begin with less and fill the state by commands.'

/** The `initial` of an entry, with its tables. */
export const initialIn = ({ initial, tables = [] }: Versioned): State =>
  tables.reduce((state: State, given) => {
    const path = given as PlacedTable['path']
    return withPartAt(state, path, tableFrom(partAt(state, path) as State))
  }, initial)

/**
 * The state with the indexes that this server's code names, all built. A table has those of the one at its place in
 * `initial`. It takes over those that still fit from its place in `former`.
 */
export function* withOwnIndexes({ initial }: Pick<Reducing, 'initial'>, state: State, former: State = {}): TimeSliced<State> {
  let indexed = state
  for (const { path, table } of tablesIn(state)) {
    const own = partAt(initial, path)
    const contents = yield* table[inside].making()
    const source = partAt(former, path)
    const kept = isTable(source) ? yield* keepingIndexes(contents, source[inside].contents) : contents
    const next = yield* indexing(withIndexes(kept, isTable(own) ? own[inside].contents.indexes : []))
    if (next !== contents) indexed = withPartAt(indexed, path, tableOf(next))
  }
  return indexed
}
