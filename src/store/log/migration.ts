import type { TimeSliced } from '../../service/timeSlices.js'
import type { Versioned } from './entry.js'
import { resultIsTooLarge } from '../values/size.js'
import { indexing, keepingIndexes, withIndexes } from '../rows/contents.js'
import { CannotApply } from './cannotApply.js'
import { measuring } from '../values/measure.js'
import { frozen, type Reducing, type State, type Terms } from '../reduce/reducing.js'
import { replicable } from '../values/replicable.js'
import { indexesOf, withCounted } from '../table/counted.js'
import { tableFrom } from '../table/derived.js'
import { inside, isRecord, isTable, partAt, type PlacedTable, tablesIn, withPartAt } from '../table/inside.js'
import { checkingRows } from '../table/oversized.js'
import { tableOf } from '../table/table.js'
import { stateTextOf } from '../values/text.js'
import { unawaited } from '../reduce/unawaited.js'
import type { Converting } from '../reduce/conversions.js'
import { formatOf, supports } from './formats.js'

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
interface Before {
  readonly version: number
  readonly logFormat: number
  readonly state: State
}

/**
 * The state after the migrations up to the version of an entry. Throws `CannotApply`, also as soon as the result has
 * more than `maxBytes`.
 */
export function* migrating(code: Code, before: Before, raised: Versioned, maxBytes = Infinity): TimeSliced<State> {
  return yield* withOwnIndexes(code.reducing, yield* migratingRows(code, before, raised, maxBytes), before.state)
}

/** All of that which can fail. It builds no index. */
export function* migratingRows(
  { migrations }: Code,
  { version, logFormat, state }: Before,
  raised: Versioned,
  maxBytes: number,
): TimeSliced<State> {
  // Else `replicable` would measure in one turn all that a migration replaces.
  yield* measuring(state)
  const hasTables = supports({ logFormat }, 'tables')
  let next = state
  for (let to = version + 1; to <= raised.version; to++) next = yield* step(migrations[to], next, to, maxBytes)
  if (maxBytes < Infinity) checkNoneForgotten(state, next, raised)
  const slices = Object.entries({ ...initialIn(raised), ...next }).map(([name, slice]) => {
    const checked = replicable(state[name], slice, { name: `state.${name}`, logFormat, mayAddTables: hasTables })
    if ('value' in checked) return [name, checked.value] as const
    throw new CannotApply(`After the migration to version ${raised.version}, ${checked.path} is ${checked.what}: mend it.`)
  })
  const migrated = Object.freeze(Object.fromEntries(slices))
  if (!hasTables) return frozen(migrated)
  const counted = yield* withCounted(raised.indexes ?? [], migrated)
  if ((yield* measuring(counted)).bytes > maxBytes) throw new CannotApply(resultIsTooLarge)
  // Only a trial has a limit. An entry that is in the log already must not fail for one row.
  const made = maxBytes === Infinity ? [] : tablesIn(counted).filter(({ path, table }) => table !== partAt(state, path))
  for (const { table } of made) yield* checkingRows(table[inside].contents)
  return counted
}

/** A slice that a migration leaves out begins anew. For one with a table, a trial takes that for a mistake. */
const checkNoneForgotten = (state: State, next: State, { initial }: Versioned): void => {
  const names = tablesIn(state).map(({ path }) => path[0])
  const forgotten = names.find((name) => Object.hasOwn(initial, name) && !Object.hasOwn(next, name))
  if (forgotten !== undefined) throw new CannotApply(`It leaves out the slice ${forgotten}, whose rows would be lost: return it too.`)
}

function* step(migration: Migration | undefined, state: State, to: number, maxBytes: number): TimeSliced<State> {
  try {
    const next: unknown = unawaited(migration?.(state)) ?? state
    // The parts of a promise or of an array are no slices: all of the state would be lost.
    if (!isRecord(next)) throw new TypeError('A migration must return the next state.')
    let room = maxBytes
    for (const { table } of tablesIn(next)) room -= (yield* table[inside].making(room)).rowBytes
    return next
  } catch (cause) {
    throw new CannotApply(`The migration to version ${to} failed: mend it, and start this server again. Nothing is lost.`, { cause })
  }
}

/** As with a command, a state beyond its limit may stay as large as it is. */
export const limitOfMigration = ({ stateBytes, maxStateBytes }: Terms): number => Math.max(stateBytes, maxStateBytes ?? Infinity)

/** The longest problem of a migration that is written into the log. */
const maxProblem = 500

/** What a trial has thrown, without the advice for a server that has stopped. */
export const problemOfMigration = (error: unknown): string => {
  const thrown = error instanceof CannotApply ? (error.cause ?? error) : error
  const { message = thrown } = Object(thrown) as { readonly message?: unknown }
  return typeof message === 'string' ? message.slice(0, maxProblem) : 'It threw a value that is no error.'
}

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

const initialIn = ({ initial, tables = [] }: Versioned): State =>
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
    const [own, contents] = [partAt(initial, path), yield* table[inside].making()]
    const source = partAt(former, path)
    const kept = isTable(source) ? yield* keepingIndexes(contents, source[inside].contents) : contents
    const next = yield* indexing(withIndexes(kept, isTable(own) ? own[inside].contents.indexes : []))
    if (next !== contents) indexed = withPartAt(indexed, path, tableOf(next))
  }
  return indexed
}
