import {
  auditTime,
  BehaviorSubject,
  combineLatest,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  skipWhile,
  switchMap,
  takeUntil,
  tap,
} from 'rxjs'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { Condition } from '../../../../src/raft/conditions.js'
import { membersOf } from '../../../../src/raft/state/configuration.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { present } from '../../../base/rx/present.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { warn } from '../../../base/warn.js'
import { type Advice, alarmOf, type HashAlarm } from './alarm.js'
import { checking, type CheckingOptions, type HashChecked } from './checking.js'
import { outvotedCondition } from './outvoted.js'

export interface HashChecksOptions<S extends HashChecked> extends CheckingOptions<S> {
  readonly raft: Raft
  readonly advice: Advice
  /** True if a replica knows without a check that its state is wrong. It then stops as an outvoted one does. */
  readonly isWrong?: (store: S) => boolean
  /** Replaces the log by a snapshot of the present store. */
  readonly takeSnapshot: () => Observable<unknown>
}

export interface HashChecks {
  /** The alarm as this server knows it now. */
  readonly alarm: () => HashAlarm | null
  /** The same for people, a second late. Replays the last. */
  readonly alarm$: IterableObservable<HashAlarm | null>
  /** True while this replica must not serve. It changes before any other subscriber sees the store that says so. */
  readonly isStopped$: BehaviorSubject<boolean>
  /** Null unless this replica is outvoted. */
  readonly condition$: Observable<Condition | null>
  /** Does the work. Emits nothing. */
  readonly run$: Observable<never>
}

/** An alarm is not announced if it ends within this time, as one does in a log that is replayed. */
const auditMs = 1_000

/**
 * The hash checks of a server, for the key/value store and for `rxraft/store` (docs/troubleshooting.md#hash-checks).
 */
export const hashChecks = <S extends HashChecked>(options: HashChecksOptions<S>): HashChecks => {
  const { raft, store$, advice, isWrong = () => false, takeSnapshot, scheduler } = options
  const check = () => store$.value.hashCheck
  const check$ = store$.pipe(changesOf(check))
  const change$ = combineLatest([check$, raft.configuration$])
  const self = () => ({ id: raft.id, incarnation: present(raft.state$)?.incarnation ?? null })

  const isOutvoted$ = change$.pipe(changesOf(() => isOutvoted(check(), self())))
  const isStopped$ = new BehaviorSubject(false)
  merge(change$, store$.pipe(changesOf(isWrong)))
    .pipe(
      map(() => isOutvoted(check(), self()) || isWrong(store$.value)),
      filter((isStopped) => isStopped !== isStopped$.value),
    )
    .subscribe((isStopped) => isStopped$.next(isStopped))

  const alarm = (): HashAlarm | null => {
    const configuration = present(raft.state$)?.log.configuration
    const others = configuration === undefined ? [] : membersOf(configuration).filter(({ id }) => id !== raft.id)
    return alarmOf(check(), [self(), ...others], advice)
  }
  const alarm$ = new BehaviorSubject<HashAlarm | null>(null)
  const hasChanged = (): boolean => alarm()?.message !== alarm$.value?.message
  const announcing$ = change$.pipe(
    filter(hasChanged),
    auditTime(auditMs, scheduler),
    filter(hasChanged),
    map(alarm),
    tap((found) => {
      if (found !== null && !alarm$.observed) warn(found.message)
      alarm$.next(found)
    }),
  )
  // With the verdict in its snapshot, a replica is stopped from its next start on, before it has heard any leader.
  const keeping$ = isOutvoted$.pipe(
    skipWhile((isSo) => !isSo),
    auditTime(0, scheduler),
    filter(() => store$.value.appliedIndex > (present(raft.state$)?.log.base.index ?? Infinity)),
    switchMap(takeSnapshot),
  )
  const outvoted = outvotedCondition(raft.id)
  return {
    alarm,
    alarm$: new IterableObservable(alarm$.pipe(takeUntil(raft.stopped$))),
    isStopped$,
    condition$: isStopped$.pipe(map((isStopped) => (isStopped ? outvoted : null))),
    run$: merge(announcing$, keeping$, checking(options)).pipe(ignoreElements()),
  }
}
