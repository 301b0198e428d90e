import type { TimeSliced } from '../../../timeSlices.js'
import type { LogRules } from '../reduce/rootReducer.js'
import { isRecord, partAt, type PlacedTable, type State, tablesIn, withPartAt } from '../../../values/state.js'
import { type AnyTable, internals, isTable } from '../../../values/tableInternals.js'
import { newPathsOf, noPaths, withInitialAt } from '../../../values/initialPaths.js'
import { checkRows } from '../table/oversized.js'
import { measureSliced } from '../../../values/measure.js'
import { resultIsTooLarge } from '../../../values/size.js'
import { CannotApply } from '../format/cannotApply.js'
import type { VersionSpec } from '../format/versioned.js'
import { supports } from '../../../values/formats.js'
import { isInstance, unlessThrown } from '../../../thrown.js'
import { purityAdvice } from './rollout.js'
import { type AppCode, decodeInitial, hashOfResult, type MigrationResult, type MigrationSource, runMigrations } from './migration.js'

/*
 * A trial is a dry run of a migration. It rejects one that would lose data or make replicas diverge, while the rollout
 * can still be cancelled. Applying `Raise` has none of these checks, because a committed entry must not fail.
 */

/** What a trial is about. */
export interface Trial {
  readonly code: Pick<AppCode, 'migrations'>
  readonly before: MigrationSource
  readonly target: VersionSpec
  /** The trial fails as soon as its result is larger. */
  readonly maxBytes: number
}

/** The state after a trial, without indexes, and the hash of what the migrations have returned. */
export interface TrialResult {
  readonly state: State
  readonly hash: number
}

/** As with a command, a state beyond its limit may stay as large as it is. */
export const limitOfMigration = ({ stateBytes, maxStateBytes }: LogRules): number => Math.max(stateBytes, maxStateBytes ?? Infinity)

/** One run of the migrations, with the checks of its result. Throws `CannotApply`. */
export function* runTrial({ code, before, target, maxBytes }: Trial): TimeSliced<TrialResult> {
  checkNoneMissing(code, before, target)
  const migrated = yield* runMigrations(code, before, target, maxBytes)
  const { state } = migrated
  checkNoneForgotten(before.state, migrated, target)
  checkTables(before, state, target)
  checkFields(before.state, state, target)
  if (supports(before, 'tables') && (yield* measureSliced(state)).bytes > maxBytes) throw new CannotApply(resultIsTooLarge)
  for (const { path, table } of tablesIn(state)) if (table !== partAt(before.state, path)) yield* checkRows(table[internals].contents)
  return { state, hash: yield* hashOfResult(migrated) }
}

/** The first of two runs on one state. It keeps only the hash, so the heap never has two results. */
export function* runFirstTrial(trial: Trial): TimeSliced<number> {
  const { before } = trial
  const state = tablesIn(before.state).reduce((next, placed) => withPartAt(next, placed.path, guardTable(placed)), before.state)
  const { hash } = yield* runTrial({ ...trial, before: { ...before, state } })
  yield* checkSkippedSlices(trial)
  return hash
}

/**
 * The second run. Another hash shows that the migration is not deterministic. Its state also has the new fields of
 * `initial`, which the leader adds after a migration.
 */
export function* runSecondTrial(trial: Trial, firstHash: number): TimeSliced<State> {
  const { state, hash } = yield* runTrial(trial)
  if (hash !== firstHash) throw new CannotApply(`It gives another state each time. ${purityAdvice}`)
  const initial = decodeInitial(trial.target)
  return withInitialAt(state, initial, newPathsOf(initial, trial.before.paths ?? noPaths))
}

/** A release may have lost a migration that no member needed any more. An older store or backup does need it. */
const checkNoneMissing = ({ migrations }: Trial['code'], { version }: MigrationSource, target: VersionSpec): void => {
  for (let to = version + 1; to <= target.version; to++)
    if (migrations[to] === undefined)
      throw new CannotApply(
        `The store is at version ${version}, and this code lacks migrations[${to}]: add it, or deploy a release that has it first. ` +
          `If that version changes no data, write \`${to}: (state) => state\`.`,
      )
}

/** A slice that a migration leaves out would begin anew. */
export const checkNoneForgotten = (former: State, { returned }: MigrationResult, { initial }: Pick<VersionSpec, 'initial'>): void => {
  const forgotten = Object.keys(former).find((name) => Object.hasOwn(initial, name) && !returned.includes(name))
  if (forgotten !== undefined) throw new CannotApply(`It leaves out the slice ${forgotten}, whose state would be lost: return it too.`)
}

/** No reducer can add a table later. */
const checkTables = (before: MigrationSource, state: State, { tables = [] }: VersionSpec): void => {
  const missing = tables.find((path) => !isTable(partAt(state, path as PlacedTable['path'])) && !mayAddTable(before, state, path))
  if (missing !== undefined)
    throw new CannotApply(
      `\`initial\` has the table ${missing.join('.')}, and the migrated state has none there: ` +
        'let the migration return one, such as `table()` or `tableFrom(record)`.',
    )
}

/**
 * True if the leader may add this table after the migration, as one of a later release. If the migration drops a
 * collection of that slice, it has more likely forgotten to move the rows.
 */
const mayAddTable = (before: MigrationSource, state: State, [name = '', field = '']: ReadonlyArray<string>): boolean => {
  const had = before.state[name] ?? {}
  const has = state[name]
  if (!supports(before, 'lastingPaths') || field === '' || !isRecord(had) || !isRecord(has)) return false
  const dropsCollection = Object.entries(had).some(([key, part]) => typeof part === 'object' && part !== null && !Object.hasOwn(has, key))
  return !dropsCollection && !Object.hasOwn(has, field) && before.paths?.has(`${name}/${field}`) !== true
}

/** A field that a migration leaves out does not come back, although the reducers count on it. */
export const checkFields = (former: State, state: State, { initial }: Pick<VersionSpec, 'initial'>): void => {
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
function* checkSkippedSlices(trial: Trial): TimeSliced<void> {
  const { code, before, target, maxBytes } = trial
  const lacking = Object.entries(decodeInitial(target)).filter(([name]) => !Object.hasOwn(before.state, name))
  if (lacking.length === 0 || target.version <= before.version + 1) return
  const brought = Object.fromEntries(lacking)
  const withSlices = (to: number, state: State): State => (to === before.version + 1 ? state : Object.freeze({ ...brought, ...state }))
  const migrations = Object.fromEntries(
    Object.entries(code.migrations).map(([to, migrate]) => [to, (state: State) => migrate(withSlices(Number(to), state))]),
  )
  const atOnce = yield* hashOfState(runMigrations(code, before, target, maxBytes))
  if (atOnce === (yield* hashOfState(runMigrations({ migrations }, before, target, maxBytes)))) return
  throw new CannotApply(
    `The store is at version ${before.version}, and lacks ${Object.keys(brought).join(', ')}, on which a later migration depends. ` +
      `Deploy version ${before.version + 1} first, or let the migration of the version that brought a slice return it.`,
  )
}

/** The hash of all slices, also of those that come from `initial`. Null if the migration throws. */
function* hashOfState(work: TimeSliced<MigrationResult>): TimeSliced<number | null> {
  try {
    const { state } = yield* work
    return yield* hashOfResult({ state, returned: Object.keys(state) })
  } catch {
    return null
  }
}

/** The same table, which throws if it is read as a record. Its rows are not its properties, so they would be lost. */
const guardTable = ({ path, table }: PlacedTable): AnyTable => {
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
      const isRow = typeof key === 'string' && !(key in table) && (key in standIn || table[internals].rowAt(key) !== undefined)
      const part: unknown = isRow ? refuse() : Reflect.get(table, key)
      return typeof part === 'function' && key !== 'constructor' ? (part.bind(table) as unknown) : part
    },
  })
}

/** The longest problem of a migration that is written into the log. */
const maxProblem = 500

/** What a trial has thrown, without the advice for a server that has stopped. */
export const problemOfMigration = (error: unknown): string => {
  const thrown = isInstance(error, CannotApply) ? (error.cause ?? error) : error
  const message = unlessThrown(() => (thrown as { readonly message?: unknown }).message) ?? thrown
  return typeof message === 'string' ? message.slice(0, maxProblem) : 'It threw a value that is no error.'
}
