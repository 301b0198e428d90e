import {
  catchError,
  defer,
  delay,
  distinctUntilChanged,
  EMPTY,
  ignoreElements,
  map,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  switchMap,
} from 'rxjs'
import type { TimeSliced } from '../../../src/service/timeSlices.js'
import { bytesOfEntry, rolloutEntry } from '../../../src/store/log/entry.js'
import { supports } from '../../../src/store/format/formats.js'
import { initialTooLarge, versionedOf } from '../../../src/store/versions/migration.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { isPaused, isTurnOf, type RolloutCommand } from '../../../src/store/versions/rollout.js'
import { firstRun, limitOfMigration, problemOfMigration, secondRun, type Trial } from '../../../src/store/versions/trial.js'
import { conversionsOf } from '../../../src/store/reduce/conversions.js'
import type { State } from '../../../src/store/values/state.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import { byTime } from '../../raft/stateMachine/timeSlices.js'
import type { HeadStart } from './trialCache.js'
import type { VersionParts } from './context.js'

/**
 * Each member's part in an activation: it tries the migration, and tells the log how that ended. The leader's trial
 * alone would not do, because mended code has the same version as the code before it.
 */
export const trying = (parts: VersionParts, headStart: HeadStart): Observable<never> => {
  const { raft, store$, caughtUp$, execute } = parts
  const member = raft.id
  /** True once a failure in the log can be that of this process. */
  let mayHaveFailed = false
  const commandFor = (replica: Pick<ReplicaState, 'rollout' | 'logFormat'>): Observable<RolloutCommand> => {
    const { stage, since } = replica.rollout
    // An earlier process has failed, and this one may have mended code.
    if (stage?._tag === 'Failed' && [stage.member, stage.other].includes(member) && !mayHaveFailed)
      return caughtUp$.pipe(map(() => ({ _tag: 'Enter', since, stage: null })))
    if (stage === null || !isTurnOf(member, replica)) return EMPTY
    const { version } = stage
    return caughtUp$.pipe(
      mergeMap(() => tried(parts, version, headStart)),
      map((result): RolloutCommand => {
        mayHaveFailed ||= result.hash !== undefined
        return { _tag: 'Passed', since, member, ...result }
      }),
      catchError((error: unknown): Observable<RolloutCommand> => {
        mayHaveFailed = true
        return of({ _tag: 'Enter', since, stage: { _tag: 'Failed', version, member, problem: problemOfMigration(error) } })
      }),
    )
  }
  return store$.pipe(
    map(({ rollout, logFormat }) => ({ rollout, logFormat })), // A replica would keep its state in memory.
    distinctUntilChanged((a, b) => a.rollout.since === b.rollout.since && (isTurnOf(member, a) || !isTurnOf(member, b))),
    switchMap((replica) => {
      headStart.forget()
      return commandFor(replica).pipe(mergeMap((command) => execute(rolloutEntry(command))))
    }),
    ignoreElements(),
  )
}

/**
 * Fails with the reason why this server could not apply the `Raise` to this version. The members have the same state
 * only while commands wait, so only then do their hashes say something.
 */
const tried = (parts: VersionParts, version: number, headStart: HeadStart): Observable<{ readonly hash?: number }> =>
  defer(() => {
    const { store$, scheduler } = parts
    const replica = store$.value
    const trial = trialOf(parts, replica, version)
    if (!isPaused(replica)) return triedTwice(trial, scheduler).pipe(map(() => ({})))
    return sliced(headStart.begin(parts, trial), scheduler).pipe(map(({ hash }) => (supports(replica, 'agreedMigrations') ? { hash } : {})))
  })

const trialOf = (parts: VersionParts, before: ReplicaState, version: number): Trial => {
  if (version > parts.version) throw new Error(`Its code has version ${parts.version}.`)
  const raised = versionedOf(parts.reducing, version, supports(before, 'tables'))
  const longest = Number.MAX_SAFE_INTEGER
  const { length } = bytesOfEntry({ _tag: 'Raise', since: longest, hash: longest, ...raised, ...conversionsOf(parts) })
  if (length > parts.maxCommandBytes) throw new Error(initialTooLarge(length))
  return { code: parts, before, raised, maxBytes: limitOfMigration(before) }
}

/** A migration that reads the clock must see another time in its second run. */
const betweenRunsMs = 2

/** Both runs of a trial. Emits the migrated state, without indexes. */
export const triedTwice = (trial: Trial, scheduler: SchedulerLike): Observable<State> =>
  defer(() => sliced(firstRun(trial), scheduler)).pipe(
    delay(betweenRunsMs, scheduler),
    mergeMap((hash) => sliced(secondRun(trial, hash), scheduler)),
  )

const sliced = <T>(work: TimeSliced<T>, scheduler: SchedulerLike): Observable<T> => inTimeSlices(scheduler, () => byTime(scheduler, work))
