import {
  type BehaviorSubject,
  combineLatest,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  type SchedulerLike,
  Subject,
  switchMap,
  take,
  timer,
} from 'rxjs'
import { hasSameItems } from '../../../../src/hasSameItems.js'
import { stateMachineVersionOf, versionOf } from '../../../../src/raft/state/configuration.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { isRaised, knowsLastingKeys } from '../../../../src/raft/state/version.js'
import { encodeEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { changesOf } from '../../../base/rx/hotInternals.js'
import { repeatWhile } from '../../../base/rx/repeating.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { expiry } from '../../service/expiry.js'
import { majorChangesOf, type ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { initialTooLarge } from '../../../../src/products/store/versions/migration.js'
import type { ReplicaState, StoreResult } from '../../../../src/products/store/log/replica.js'
import { formatOf, isWritable, supports } from '../../../../src/values/formats.js'
import { type ClusterSupport, type Duty, dutyInputsOf, type LeaderConfig, nextDuty } from '../../../../src/products/store/lead/duties.js'
import { warningAboutOwnField, warningAboutPaths } from '../../../../src/products/store/lead/pathWarnings.js'
import { checkOf } from '../../service/hashCheck/checking.js'
import { isTable } from '../../../../src/values/tableInternals.js'
import { partAt } from '../../../../src/values/state.js'
import { majorStoreChanges } from '../log/majorChanges.js'

export interface UpkeepOptions extends LeaderConfig {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'role$' | 'propose' | 'state$'>
  readonly state$: Pick<ServerStates, 'major$'>
  readonly store$: BehaviorSubject<ReplicaState>
  /** True while this server leads, and its replica has the entries of all former terms. */
  readonly isCurrent$: Observable<boolean>
  readonly scheduler: SchedulerLike
  readonly sessionTtlMs: number
  readonly onTrouble: (warning: string) => void
}

/** Between two tries. */
const retryMs = 100

/** A voter that runs has this long to contradict the hash of a majority, before the log leaves format 3 for good. */
const lateHashMs = 2_000

/** A leader adds new fields within a moment. Only a longer wait is reported. */
const warnAfterMs = 5_000

/** The leader's background work. It performs its duties, and ends unused sessions. Emits nothing. */
export const performDuties = (options: UpkeepOptions): Observable<never> => {
  const { raft, state$, store$, isCurrent$, scheduler, sessionTtlMs, maxCommandBytes, onTrouble } = options
  const cluster$ = majorChangesOf(state$).pipe(
    distinctUntilChanged(Object.is, ({ log, commitIndex }) => log.configurationAt(commitIndex)),
    map((server) => clusterSupportOf(server, store$.value)),
  )
  const warning$ = new Subject<string | null>()
  const perform = (duty: Duty): Observable<unknown> => {
    if (duty._tag === 'None') return EMPTY
    if (duty.awaitsHashes === true) return timer(lateHashMs, scheduler).pipe(mergeMap(() => perform({ ...duty, awaitsHashes: false })))
    const bytes = encodeEntry(withTime(duty.entry, wallNowOf(scheduler)))
    if (bytes.length > maxCommandBytes) return timer(0, 60_000, scheduler).pipe(map(() => onTrouble(initialTooLarge(bytes.length))))
    warning$.next(warningAboutPaths(options.rootReducer.initial, store$.value, duty.entry))
    return raft.propose(bytes).progress$
  }
  const duties$ = combineLatest([cluster$, dutyTriggers(store$)]).pipe(
    switchMap(([cluster]) => {
      const duty = (): Duty => nextDuty(options, store$.value, cluster)
      return defer(() => perform(duty())).pipe(repeatWhile(() => duty()._tag !== 'None', retryMs, scheduler))
    }),
  )
  const missingTable$ = store$.pipe(
    filter(({ version }) => version === options.version),
    take(1),
    mergeMap(({ state }) =>
      options.rootReducer.tables.filter(({ path }) => partAt(state, path) !== undefined && !isTable(partAt(state, path))),
    ),
    map(({ path }) =>
      onTrouble(`\`initial\` has a table at ${path.join('.')}, and the state has another value: raise \`version\`, and migrate it.`),
    ),
  )
  const expired$ = expiry({ role$: raft.role$, store: () => store$.value, scheduler, ttlMs: sessionTtlMs })
  return merge(
    // A duty may be tried several times.
    warning$.pipe(
      filter((warning) => warning !== null),
      distinctUntilChanged(),
      map((warning) => onTrouble(warning)),
    ),
    isCurrent$.pipe(switchMap((isCurrent) => (isCurrent ? merge(duties$, missingTable$) : EMPTY))),
    expired$.pipe(mergeMap((entry) => perform({ _tag: 'Propose', entry }))),
  ).pipe(ignoreElements())
}

/** Without a time, the format would cause a sweep at once, while the readers of a restarted member need the log. */
const withTime = (entry: StoreEntry, wallNow: () => number): StoreEntry =>
  entry._tag === 'Format' && supports(entry, 'sweeps') ? { ...entry, wallMs: Math.floor(wallNow()) } : entry

/** Emits when the replica may have another duty. It keeps no former state alive. */
export const dutyTriggers = (store$: Observable<ReplicaState>): Observable<unknown> =>
  majorStoreChanges(store$).pipe(map(dutyInputsOf), distinctUntilChanged(hasSameItems))

const clusterSupportOf = ({ log, commitIndex }: Server, { appliedIndex }: ReplicaState): ClusterSupport => {
  const configuration = log.configurationAt(commitIndex)
  const isCompacted = log.base.index > 0
  return {
    version: stateMachineVersionOf(configuration),
    isRaised: isRaised(versionOf(configuration)),
    logFormat: formatOf(knowsLastingKeys(versionOf(configuration)) ? 'keys' : 'restarts'),
    check: checkOf(configuration),
    since: appliedIndex,
    isCompacted,
  }
}

/** Emits one warning if this replica goes on reading a field of its own `initial` in place of one of the log. */
export const ownFieldWarnings = (
  { rootReducer, version }: Pick<LeaderConfig, 'rootReducer' | 'version'>,
  store$: Observable<ReplicaState>,
  scheduler: SchedulerLike,
): Observable<string> =>
  majorStoreChanges(store$).pipe(
    changesOf((replica) => (replica.version === version && isWritable(replica) ? replica.paths : null)),
    map((paths) => paths && warningAboutOwnField(rootReducer.initial, paths)),
    switchMap((warning) => (warning === null ? EMPTY : timer(warnAfterMs, scheduler).pipe(map(() => warning)))),
    take(1),
  )
