import { catchError, distinctUntilKeyChanged, EMPTY, ignoreElements, map, mergeMap, type Observable, of, switchMap } from 'rxjs'
import type { TimeSliced } from '../../../src/service/timeSlices.js'
import { bytesOfEntry, rolloutEntry } from '../../../src/store/log/entry.js'
import { isPaused, isInProgress, type Rollout, type RolloutCommand } from '../../../src/store/log/rollout.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import { byTime } from '../../raft/stateMachine/timeSlices.js'
import { initialTooLarge, limitOfMigration, migratingRows, problemOfMigration, versionedOf } from '../../../src/store/log/migration.js'
import { conversionsOf } from '../../../src/store/reduce/conversions.js'
import type { HeadStart } from './headStart.js'
import type { VersionParts } from './parts.js'
import { supports } from '../../../src/store/log/formats.js'

/**
 * Each member's part in an activation: it tries the migration, and tells the log how that ended. The leader's trial
 * alone would not do, because mended code has the same version as the code before it.
 */
export const trying = (parts: VersionParts, headStart: HeadStart): Observable<never> => {
  const { raft, store$, caughtUp$, execute, scheduler } = parts
  const member = raft.id
  let hasFailed = false
  const commandFor = ({ stage, since }: Rollout): Observable<RolloutCommand> => {
    // An earlier process has failed, and this one may have mended code.
    if (stage?._tag === 'Failed' && stage.member === member && !hasFailed)
      return caughtUp$.pipe(map(() => ({ _tag: 'Enter', since, stage: null })))
    if (!isInProgress(stage) || !stage.members.includes(member)) return EMPTY
    const { version } = stage
    return caughtUp$.pipe(
      mergeMap(() => inTimeSlices(scheduler, () => byTime(scheduler, trial(parts, version, headStart)))),
      map((): RolloutCommand => ({ _tag: 'Passed', since, member })),
      catchError((error: unknown): Observable<RolloutCommand> => {
        hasFailed = true
        return of({ _tag: 'Enter', since, stage: { _tag: 'Failed', version, member, problem: problemOfMigration(error) } })
      }),
    )
  }
  return store$.pipe(
    map(({ rollout }) => rollout),
    distinctUntilKeyChanged('since'),
    switchMap((rollout) => {
      headStart.forget()
      return commandFor(rollout).pipe(mergeMap((command) => execute(rolloutEntry(command))))
    }),
    ignoreElements(),
  )
}

/** Throws why this server could not apply the `Raise` to this version. */
const trial = (parts: VersionParts, version: number, headStart: HeadStart): TimeSliced<unknown> => {
  const replica = parts.store$.value
  if (version > parts.version) throw new Error(`Its code has version ${parts.version}.`)
  const raised = versionedOf(parts.reducing, version, supports(replica, 'tables'))
  const { length } = bytesOfEntry({ _tag: 'Raise', since: Number.MAX_SAFE_INTEGER, ...raised, ...conversionsOf(parts) })
  if (length > parts.maxCommandBytes) throw new Error(initialTooLarge(length))
  return (isPaused(replica) ? headStart.begin : migratingRows)(parts, replica, raised, limitOfMigration(replica))
}
