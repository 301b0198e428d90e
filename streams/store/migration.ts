import type { TimeSliced } from '../../src/service/timeSlices.js'
import type { Versioned } from '../../src/store/entry.js'
import { indexing, withIndexes } from '../../src/store/table/contents.js'
import { CannotApply } from './cannotApply.js'
import { measuring } from './measure.js'
import { frozen, type Reducing, type State } from './reducing.js'
import { settle } from './settle.js'
import { withCounted } from './table/counted.js'
import { tableFrom } from './table/derived.js'
import { inside, isRecord, isTable, partAt, type PlacedTable, tablesIn, withPartAt } from './table/inside.js'
import { tableOf } from './table/table.js'
import { stateTextOf } from './text.js'
import { unawaited } from './unawaited.js'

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
export interface Code {
  readonly reducing: Reducing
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

/** The state after the migrations up to the version of an entry. Throws `CannotApply`. */
export function* migrating(
  { reducing, migrations }: Code,
  { version, logFormat, state }: { readonly version: number; readonly logFormat: number; readonly state: State },
  raised: Versioned,
): TimeSliced<State> {
  // Else `settle` would measure in one turn all that a migration replaces.
  yield* measuring(state)
  let next = state
  for (let to = version + 1; to <= raised.version; to++) next = yield* step(migrations[to], next, to)
  const slices = Object.entries({ ...initialIn(raised), ...next }).map(([name, slice]) => {
    const settled = settle(state[name], slice, { name: `state.${name}`, logFormat, mayAddTables: logFormat >= 3 })
    if ('value' in settled) return [name, settled.value] as const
    throw new CannotApply(`After the migration to version ${raised.version}, ${settled.path} is ${settled.what}: mend it.`)
  })
  const migrated = Object.freeze(Object.fromEntries(slices))
  return logFormat < 3 ? frozen(migrated) : yield* withOwnIndexes(reducing, yield* withCounted(raised.indexes ?? [], migrated))
}

function* step(migration: Migration | undefined, state: State, to: number): TimeSliced<State> {
  try {
    const next: unknown = unawaited(migration?.(state)) ?? state
    // The parts of a promise or of an array are no slices: all of the state would be lost.
    if (!isRecord(next)) throw new TypeError('A migration must return the next state.')
    for (const { table } of tablesIn(next)) yield* table[inside].making()
    return next
  } catch (cause) {
    throw new CannotApply(`The migration to version ${to} failed: mend it, and start this server again. Nothing is lost.`, { cause })
  }
}

const initialIn = ({ initial, tables = [] }: Versioned): State =>
  tables.reduce((state: State, given) => {
    const path = given as PlacedTable['path']
    return withPartAt(state, path, tableFrom(partAt(state, path) as State))
  }, initial)

/**
 * The state with the indexes that this server's code names, all built. A table has those of the one at its place in
 * `initial`.
 */
export function* withOwnIndexes({ initial }: Pick<Reducing, 'initial'>, state: State): TimeSliced<State> {
  let indexed = state
  for (const { path, table } of tablesIn(state)) {
    const [own, contents] = [partAt(initial, path), yield* table[inside].making()]
    const next = yield* indexing(withIndexes(contents, isTable(own) ? own[inside].contents.indexes : []))
    if (next !== contents) indexed = withPartAt(indexed, path, tableOf(next))
  }
  return indexed
}
