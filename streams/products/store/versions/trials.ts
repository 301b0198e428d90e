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
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { encodeEntry, rolloutEntry } from '../../../../src/products/store/log/entry.js'
import { initialTooLarge, makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { isPaused, isTurnOf, type RolloutCommand } from '../../../../src/products/store/versions/rollout.js'
import {
  limitOfMigration,
  problemOfMigration,
  runFirstTrial,
  runSecondTrial,
  type Trial,
} from '../../../../src/products/store/versions/trial.js'
import { conversionsOf } from '../../../../src/products/store/reduce/conversions.js'
import type { State } from '../../../../src/values/state.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import type { TrialCache } from './trialCache.js'
import type { VersionContext } from './context.js'
import { majorStoreChanges } from '../log/majorChanges.js'

/**
 * Each member's part in an activation: it tries the migration, and tells the log how that ended. The leader's trial
 * alone would not do, because fixed code has the same version as the code before it.
 */
export const runTrials = (context: VersionContext, trialCache: TrialCache): Observable<never> => {
  const { raft, store$, caughtUp$, execute } = context
  const member = raft.id
  /** True once a failure in the log can be that of this process. */
  let mayHaveFailed = false
  const commandFor = (replica: Pick<ReplicaState, 'rollout' | 'logFormat'>): Observable<RolloutCommand> => {
    const { stage, since } = replica.rollout
    // An earlier process has failed, and this one may have fixed code.
    if (stage?._tag === 'Failed' && [stage.member, stage.other].includes(member) && !mayHaveFailed)
      return caughtUp$.pipe(map(() => ({ _tag: 'Enter', since, stage: null })))
    if (stage === null || !isTurnOf(member, replica)) return EMPTY
    const { version } = stage
    return caughtUp$.pipe(
      mergeMap(() => tryMigration(context, version, trialCache)),
      map((result): RolloutCommand => {
        mayHaveFailed ||= result.hash !== undefined
        return { _tag: 'Passed', since, member, ...result }
      }),
      catchError((error: unknown): Observable<RolloutCommand> => {
        mayHaveFailed = true
        return of({ _tag: 'Enter', since, stage: { _tag: 'Failed', version, member, problem: problemOfMigration(error) } })
      }),
      map((command): RolloutCommand => (context.abstains?.() === true ? { _tag: 'Passed', since, member } : command)),
    )
  }
  return majorStoreChanges(store$).pipe(
    distinctUntilChanged((a, b) => a.rollout.since === b.rollout.since && (isTurnOf(member, a) || !isTurnOf(member, b))),
    switchMap((replica) => {
      trialCache.forget()
      return commandFor(replica).pipe(mergeMap((command) => execute(rolloutEntry(command))))
    }),
    ignoreElements(),
  )
}

/**
 * Fails with the reason why this server could not apply the `Raise` to this version. The members have the same state
 * only while commands wait, so only then do their hashes say something.
 */
const tryMigration = (context: VersionContext, version: number, trialCache: TrialCache): Observable<{ readonly hash?: number }> =>
  defer(() => {
    const { store$, scheduler } = context
    const replica = store$.value
    const trial = trialOf(context, replica, version)
    if (!isPaused(replica)) return tryTwice(trial, scheduler).pipe(map(() => ({})))
    return sliced(trialCache.begin(context, trial), scheduler).pipe(map(({ hash }) => ({ hash })))
  })

const trialOf = (context: VersionContext, before: ReplicaState, version: number): Trial => {
  if (version > context.version) throw new Error(`Its code has version ${context.version}.`)
  const target = makeVersionSpec(context.rootReducer, version)
  const longest = Number.MAX_SAFE_INTEGER
  const { length } = encodeEntry({ _tag: 'Raise', since: longest, hash: longest, now: longest, ...target, ...conversionsOf(context) })
  if (length > context.maxCommandBytes) throw new Error(initialTooLarge(length))
  return { code: context, before, target, maxBytes: limitOfMigration(before) }
}

/** A migration that reads the clock must see another time in its second run. */
const betweenRunsMs = 2

/** Both runs of a trial. Emits the migrated state, without indexes. */
export const tryTwice = (trial: Trial, scheduler: SchedulerLike): Observable<State> =>
  defer(() => sliced(runFirstTrial(trial), scheduler)).pipe(
    delay(betweenRunsMs, scheduler),
    mergeMap((hash) => sliced(runSecondTrial(trial, hash), scheduler)),
  )

const sliced = <T>(work: TimeSliced<T>, scheduler: SchedulerLike): Observable<T> => inTimeSlices(scheduler, () => byTime(scheduler, work))
