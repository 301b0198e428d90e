import { AsyncSubject, EMPTY, filter, ignoreElements, map, merge, type Observable, of, switchMap, take, tap, timer } from 'rxjs'
import type { ReplicaEvent } from '../../../../src/raft/autopilot/events.js'
import { isInProgress } from '../../../../src/products/store/versions/rollout.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { defaultTuning } from '../../../server/options/options.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import type { ReadIndex } from '../log/machine.js'
import { type ActivationApi, createActivationApi } from './activation.js'
import { reportSnapshots } from './formerCode.js'
import type { TrialCache } from './trialCache.js'
import { coordinateRollout, noticedWithinMs } from './coordinator.js'
import type { VersionContext } from './context.js'
import { reportActivation } from './reports.js'
import { runTrials } from './trials.js'

interface Options extends Omit<VersionContext, 'caughtUp$' | 'heartbeatMs'> {
  readonly readIndex: ReadIndex
  readonly trialCache: TrialCache
  readonly holdsVersion: boolean
  readonly heartbeatMs?: number
  readonly onTrouble: (warning: string) => void
  readonly onEvent?: (event: ReplicaEvent) => void
}

export interface StoreVersions {
  readonly api: ActivationApi
  /** Emits once, when jobs and first reads need not wait for an activation any more; replays. */
  readonly waitEnded$: Observable<unknown>
  /** A read that waits for that. */
  readonly readIndex: ReadIndex
  readonly run$: Observable<never>
}

/** All that a server does for new versions. */
export const manageVersions = (options: Options): StoreVersions => {
  const { readIndex, trialCache, holdsVersion, onTrouble, version, heartbeatMs = defaultTuning.heartbeatMs } = options
  const onEvent: Options['onEvent'] = options.onEvent ?? (({ level, message }) => (level === 'info' ? undefined : onTrouble(message)))
  const context = { ...options, heartbeatMs, caughtUp$: awaitReadIndex(options) }
  const mayWait = holdsVersion && version > 1
  const waitEnded = new AsyncSubject<unknown>()
  const waitEnded$ = mayWait ? merge(waitEnded, options.raft.stopped$).pipe(take(1)) : of(null)
  // `tap(waitEnded)` would call its `unsubscribe`, after which a subject throws at each new reader.
  const endWait = (): void => {
    waitEnded.next(null)
    waitEnded.complete()
  }
  const work$ = merge(
    coordinateRollout(context),
    runTrials(context, trialCache),
    reportSnapshots(context),
    reportActivation(context).pipe(tap(onEvent)),
    mayWait ? awaitActivation(context).pipe(tap(endWait)) : EMPTY,
  )
  return {
    api: createActivationApi(context),
    waitEnded$,
    readIndex: () => (mayWait ? waitEnded$.pipe(switchMap(readIndex)) : readIndex()),
    run$: holdsVersion ? work$.pipe(ignoreElements()) : EMPTY,
  }
}

/** A member whose disk hangs never ends its trial. */
const maxWaitMs = 60_000

/** Emits once, when the version of this code is active, or no activation is in progress. */
const awaitActivation = ({ store$, caughtUp$, version, scheduler }: VersionContext): Observable<unknown> =>
  merge(
    store$.pipe(filter((replica) => replica.version === version)),
    caughtUp$.pipe(
      switchMap(() => store$),
      changesOf(({ rollout }) => isInProgress(rollout.stage)),
      switchMap((isBusy) => timer(isBusy ? maxWaitMs : noticedWithinMs, scheduler)),
    ),
  ).pipe(
    take(1),
    map(() => null),
  )
