import type { TimeSliced } from '../../service/timeSlices.js'
import type { Terms } from '../reduce/rootReducer.js'
import { isRecord, partAt, type PlacedTable, type State, tablesIn, withPartAt } from '../values/state.js'
import { type AnyTable, inside, isTable } from '../values/tableInternals.js'
import { checkingRows } from '../table/oversized.js'
import { measuring } from '../values/measure.js'
import { resultIsTooLarge } from '../format/size.js'
import { CannotApply } from '../format/cannotApply.js'
import type { Versioned } from '../format/versioned.js'
import { supports } from '../format/formats.js'
import { bePure } from './rollout.js'
import { type Before, type Code, hashOfResult, initialIn, type Migrated, migratingRows } from './migration.js'

/*
 * The trial of a migration. It refuses what would lose data or part the replicas, while there is still a way back. An
 * entry that is in the log already must not fail for any of that, so `Raise` has none of these checks.
 */

/** What a trial is about. */
export interface Trial {
  readonly code: Pick<Code, 'migrations'>
  readonly before: Before
  readonly raised: Versioned
  /** It ends as soon as the result is larger. */
  readonly maxBytes: number
}

/** The state after a trial, without indexes, and the hash of what the migrations have returned. */
export interface Tried {
  readonly state: State
  readonly hash: number
}

/** As with a command, a state beyond its limit may stay as large as it is. */
export const limitOfMigration = ({ stateBytes, maxStateBytes }: Terms): number => Math.max(stateBytes, maxStateBytes ?? Infinity)

/** One run of the migrations, with the checks of its result. Throws `CannotApply`. */
export function* trialRun({ code, before, raised, maxBytes }: Trial): TimeSliced<Tried> {
  checkNoneSkipped(code, before, raised)
  const migrated = yield* migratingRows(code, before, raised, maxBytes)
  const { state } = migrated
  checkNoneForgotten(before.state, migrated, raised)
  checkTables(state, raised)
  checkFields(before.state, state, raised)
  if (supports(before, 'tables') && (yield* measuring(state)).bytes > maxBytes) throw new CannotApply(resultIsTooLarge)
  for (const { path, table } of tablesIn(state)) if (table !== partAt(before.state, path)) yield* checkingRows(table[inside].contents)
  return { state, hash: yield* hashOfResult(migrated) }
}

/** The first of two runs on one state. It keeps only the hash, so the heap never has two results. */
export function* firstRun(trial: Trial): TimeSliced<number> {
  const { before } = trial
  const state = tablesIn(before.state).reduce((next, placed) => withPartAt(next, placed.path, watched(placed)), before.state)
  const { hash } = yield* trialRun({ ...trial, before: { ...before, state } })
  yield* checkingSkippedSlices(trial)
  return hash
}

/** The second run, which must give the same. */
export function* secondRun(trial: Trial, firstHash: number): TimeSliced<State> {
  const { state, hash } = yield* trialRun(trial)
  if (hash !== firstHash) throw new CannotApply(`It gives another state each time. ${bePure}`)
  return state
}

/** A release may have lost a migration that no member needed any more. An older store does need it. */
const checkNoneSkipped = ({ migrations }: Trial['code'], { version }: Before, raised: Versioned): void => {
  for (let to = version + 1; to < raised.version; to++)
    if (migrations[to] === undefined)
      throw new CannotApply(
        `The store is at version ${version}, and this code lacks migrations[${to}]: put it back, or deploy version ${to} first. ` +
          `If that version has changed no data, write \`${to}: (state) => state\`.`,
      )
}

/** A slice that a migration leaves out would begin anew. */
const checkNoneForgotten = (former: State, { returned }: Migrated, { initial }: Versioned): void => {
  const forgotten = Object.keys(former).find((name) => Object.hasOwn(initial, name) && !returned.includes(name))
  if (forgotten !== undefined) throw new CannotApply(`It leaves out the slice ${forgotten}, whose state would be lost: return it too.`)
}

/** No reducer can add a table later. */
const checkTables = (state: State, { tables = [] }: Versioned): void => {
  const missing = tables.find((path) => !isTable(partAt(state, path as PlacedTable['path'])))
  if (missing !== undefined)
    throw new CannotApply(
      `\`initial\` has the table ${missing.join('.')}, and the migrated state has none there: ` +
        'let the migration return one, such as `table()` or `tableFrom(record)`.',
    )
}

/** A field that a migration leaves out does not come back, although the reducers count on it. */
const checkFields = (former: State, state: State, { initial }: Versioned): void => {
  for (const [name, own] of Object.entries(initial)) {
    const had = former[name]
    const has = state[name]
    if (!isRecord(own) || !isRecord(had) || !isRecord(has)) continue
    const forgotten = Object.keys(own).find((field) => Object.hasOwn(had, field) && !Object.hasOwn(has, field))
    if (forgotten !== undefined)
      throw new CannotApply(`It leaves out ${name}.${forgotten}, whose value would be lost: return it too, or remove it from \`initial\`.`)
  }
}

/**
 * Throws if the result depends on a slice that the store lacks, and that a skipped version may have brought. The code
 * has only the `initial` of its own version, so it cannot know what that slice was then.
 */
function* checkingSkippedSlices(trial: Trial): TimeSliced<void> {
  const { code, before, raised, maxBytes } = trial
  const lacking = Object.entries(initialIn(raised)).filter(([name]) => !Object.hasOwn(before.state, name))
  if (lacking.length === 0 || raised.version <= before.version + 1) return
  const brought = Object.fromEntries(lacking)
  const withSlices = (to: number, state: State): State => (to === before.version + 1 ? state : Object.freeze({ ...brought, ...state }))
  const migrations = Object.fromEntries(
    Object.entries(code.migrations).map(([to, migrate]) => [to, (state: State) => migrate(withSlices(Number(to), state))]),
  )
  const atOnce = yield* hashOfState(migratingRows(code, before, raised, maxBytes))
  if (atOnce === (yield* hashOfState(migratingRows({ migrations }, before, raised, maxBytes)))) return
  throw new CannotApply(
    `The store is at version ${before.version}, and lacks ${Object.keys(brought).join(', ')}, on which a later migration depends. ` +
      `Deploy version ${before.version + 1} first, or let the migration of the version that brought a slice return it.`,
  )
}

/** The hash of all slices, also of those that come from `initial`. Null if the migration throws. */
function* hashOfState(work: TimeSliced<Migrated>): TimeSliced<number | null> {
  try {
    const { state } = yield* work
    return yield* hashOfResult({ state, returned: Object.keys(state) })
  } catch {
    return null
  }
}

/** The same table, which throws if it is read as a record. Its rows are no keys of it, so they would be lost. */
const watched = ({ path, table }: PlacedTable): AnyTable => {
  const refuse = (): never => {
    throw new TypeError(
      `It reads the table ${path.join('.')} as a record, which has no rows then: use \`mapRows\`, \`filterRows\`, \`get\` or \`entries\`.`,
    )
  }
  // `Object.entries`, a spread and `for in` find these keys. A table has one, so a count differs between the runs.
  const refusing = { enumerable: true, get: refuse }
  const standIn = Object.create(Object.getPrototypeOf(table) as object, { '…': refusing, '……': refusing }) as AnyTable
  return new Proxy(Object.freeze(standIn), {
    get: (_, key) => {
      const isRow = typeof key === 'string' && !(key in table) && (key in standIn || table[inside].rowAt(key) !== undefined)
      const part: unknown = isRow ? refuse() : Reflect.get(table, key)
      return typeof part === 'function' && key !== 'constructor' ? (part.bind(table) as unknown) : part
    },
  })
}

/** The longest problem of a migration that is written into the log. */
const maxProblem = 500

/** What a trial has thrown, without the advice for a server that has stopped. */
export const problemOfMigration = (error: unknown): string => {
  const thrown = error instanceof CannotApply ? (error.cause ?? error) : error
  const { message = thrown } = Object(thrown) as { readonly message?: unknown }
  return typeof message === 'string' ? message.slice(0, maxProblem) : 'It threw a value that is no error.'
}
