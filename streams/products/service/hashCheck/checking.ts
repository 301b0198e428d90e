import {
  catchError,
  defer,
  distinctUntilChanged,
  EMPTY,
  exhaustMap,
  filter,
  finalize,
  ignoreElements,
  interval,
  map,
  merge,
  type Observable,
  of,
  type SchedulerLike,
  switchMap,
  take,
  timer,
} from 'rxjs'
import {
  type CheckHashes,
  type HashCheck,
  type HashCommand,
  isAlarmed,
  isSameReplica,
} from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { answers } from '../../../../src/raft/rules/checkQuorum.js'
import { type Configuration, membersOf, voterSets } from '../../../../src/raft/state/configuration.js'
import { leads } from '../../../../src/raft/state/server.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { present } from '../../../base/rx/present.js'
import { repeatWhile } from '../../../base/rx/repeating.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { paced } from './paced.js'

/** The state of a state machine that takes part in hash checks. */
export interface HashChecked {
  readonly appliedIndex: number
  readonly hashCheck: HashCheck | null
}

export interface CheckingOptions<S extends HashChecked> {
  readonly raft: Pick<Raft, 'id' | 'state$' | 'restored$' | 'propose'>
  readonly store$: Observable<S> & { readonly value: S }
  /** True while a snapshot replaces the store. */
  readonly isRestoring: () => boolean
  /** False while stored hashes have not been compared with their rows. No hash is reported then. Replays the last. */
  readonly mayHash$?: Observable<boolean> | undefined
  /** True if every member can apply the commands of a check. */
  readonly mayCheck: () => boolean
  /** True if the state is not that of the last check. */
  readonly hasChanged: (store: S) => boolean
  /** The hash of the state at the last check. Null, or an error: this replica does not have that state any more. */
  readonly hashing: (store: S) => TimeSliced<number | null>
  readonly encode: (command: HashCommand) => Uint8Array
  /** Null: only while an alarm stands, so that it can end. */
  readonly hashCheckMs: number | null
  readonly scheduler: SchedulerLike
}

export const defaultHashCheckMs = 60_000
/** The longest interval while an alarm stands. */
const alarmedMs = 10_000
/** A leader waits for the hash of a member that it hears, for so many intervals. A new check would cancel its work. */
const maxIntervals = 60
/** After a hash, the next check waits so many times as long as that took. */
const restFactor = 4
const retryMs = 1_000

/**
 * A replica's part in hash checks. As the leader it begins one in each interval, if the state or the members have
 * changed. So the log of an idle cluster does not grow. It hashes its state for each check, and again for the last one
 * after a start or a snapshot of the leader. It reports what the log does not say yet. Emits nothing.
 *
 *   writes    w-w--------------------w---
 *   interval  -----i-------i-------i-----i
 *   log       w-w--C-RRR-------------w---C-RRR     C: CheckHashes, R: ReportHash
 */
export const checking = <S extends HashChecked>(options: CheckingOptions<S>): Observable<never> => {
  const { raft, store$, isRestoring, mayHash$ = of(true), mayCheck, hasChanged, hashing, encode, hashCheckMs, scheduler } = options
  let restsUntil = 0

  const dueCheck = (): CheckHashes | null => {
    const [server, { hashCheck }] = [present(raft.state$), store$.value]
    if (server === null || !leads(server) || !mayCheck()) return null
    const next = checkOf(server.log.configuration)
    if (hashCheck !== null && !hasSameMembers(hashCheck, next)) return next
    const isAwaited = hashCheck?.replicas.some(({ id, hasReported }) => !hasReported && answers(server, id as NodeId)) === true
    const waitsMs = isAwaited ? maxIntervals * (hashCheckMs ?? defaultHashCheckMs) : 0
    return scheduler.now() >= restsUntil + waitsMs && hasChanged(store$.value) ? next : null
  }
  const begin$ = store$.pipe(
    changesOf(({ hashCheck }) => (isAlarmed(hashCheck) ? Math.min(alarmedMs, hashCheckMs ?? Infinity) : hashCheckMs)),
    switchMap((everyMs) => (everyMs === null ? EMPTY : interval(everyMs, scheduler))),
    map(dueCheck),
    exhaustMap((command) => (command === null ? EMPTY : raft.propose(encode(command)).progress$)),
  )

  const hash = (store: S): Observable<number | null> => {
    if (hashCheckMs === null && !isAlarmed(store.hashCheck)) return of(null)
    const begunAt = scheduler.now()
    restsUntil = Infinity
    return paced(scheduler, () => hashing(store)).pipe(
      catchError(() => of(null)),
      finalize(() => (restsUntil = scheduler.now() + restFactor * (scheduler.now() - begunAt))),
    )
  }
  const ownIn = ({ hashCheck }: S) => {
    const self = { id: raft.id, incarnation: present(raft.state$)?.incarnation ?? null }
    return hashCheck?.replicas.find((one) => isSameReplica(one, self))
  }
  const report = (index: number, hashed: number | null): Observable<unknown> => {
    const isUnreported = (): boolean => {
      const own = ownIn(store$.value)
      return own !== undefined && (!own.hasReported || (hashed !== null && hashed !== own.hash))
    }
    return defer(() =>
      isUnreported() ? raft.propose(encode({ _tag: 'ReportHash', index, server: raft.id, hash: hashed })).progress$ : EMPTY,
    ).pipe(
      repeatWhile(isUnreported, retryMs, scheduler),
      filter(({ _tag }) => _tag === 'Applied'),
      take(1),
    )
  }
  // A state machine begins to read its snapshot in the turn of `restored$`.
  const renewed$ = merge(raft.state$.pipe(take(1)), raft.restored$.pipe(switchMap(() => timer(0, scheduler))))
  const report$ = renewed$.pipe(
    map(() => null), // `switchMap` keeps its value, and a state would keep its log.
    switchMap(() => mayHash$),
    switchMap((mayHash) =>
      store$.pipe(
        filter(() => mayHash && !isRestoring()),
        distinctUntilChanged(Object.is, ({ hashCheck }) => hashCheck?.index),
      ),
    ),
    switchMap((store) => {
      const index = ownIn(store) && store.hashCheck?.index
      return index === undefined ? EMPTY : hash(store).pipe(switchMap((hashed) => report(index, hashed)))
    }),
  )
  return merge(begin$, report$).pipe(ignoreElements())
}

/** The command that begins a check of these members. */
export const checkOf = (configuration: Configuration): CheckHashes => ({
  _tag: 'CheckHashes',
  voters: voterSets(configuration),
  members: membersOf(configuration).map(({ id, incarnation }) => ({ id, incarnation })),
})

const hasSameMembers = ({ voters, replicas }: HashCheck, next: CheckHashes): boolean =>
  JSON.stringify([voters, replicas.map(({ id, incarnation }) => ({ id, incarnation }))]) === JSON.stringify([next.voters, next.members])
