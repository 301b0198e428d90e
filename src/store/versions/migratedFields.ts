import { isRecord, partAt, type State, tablesIn, withPartAt } from '../values/state.js'
import { ignoreRejection } from '../values/ignoreRejection.js'
import { internals } from '../values/tableInternals.js'
import { measureOf } from '../values/measure.js'
import { versionsAfter } from './formerCode.js'
import type { AppCode } from './migration.js'

/* Finds out which fields a migration changes, for the warning about reducers that ignore `version`. */

/**
 * The parts in which two states are not the very same value: `box.bookings` for a field that `initial` has, and else
 * the name of the slice. Its other keys may be ids, which come and go.
 */
export const changedFields = (initial: State, before: State, after: State): ReadonlyArray<string> =>
  changedKeys(before, after).flatMap((name) => {
    const former = before[name]
    const next = after[name]
    if (!isRecord(former) || !isRecord(next)) return name
    return changedKeys(former, next).map((field) => (partAt(initial, [name, field]) === undefined ? name : `${name}.${field}`))
  })

const changedKeys = (before: State, after: State): ReadonlyArray<string> =>
  Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key])

/** A migration of a state up to this size does not block a server. */
const maxSampleBytes = 1 << 20

/**
 * True if the migrations of this code change that part of a state of this version. They run on the state without its
 * rows, so it costs little. If even that is too large, or they throw for it, they may change any part.
 */
export const isChangedByMigration = (
  { rootReducer, migrations, version: own }: AppCode,
  part: string,
  version: number,
  state: State,
): boolean => {
  const steps = versionsAfter(version, own).flatMap((to) => migrations[to] ?? [])
  if (steps.length === 0) return false
  const sample = tablesIn(state).reduce((next, { path, table }) => withPartAt(next, path, table[internals].withRows([])), state)
  if (measureOf(sample).bytes > maxSampleBytes) return true
  try {
    const migrated = steps.reduce((next, migrate) => (ignoreRejection(migrate(next)) as State | undefined) ?? next, sample)
    return changedFields(rootReducer.initial, sample, migrated).includes(part)
  } catch {
    return true
  }
}
