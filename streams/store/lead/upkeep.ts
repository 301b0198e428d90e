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
import { hasSameItems } from '../../../src/hasSameItems.js'
import { membersOf, stateMachineVersionOf, versionOf } from '../../../src/raft/state/configuration.js'
import { lastRunOf } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { encodeEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { present } from '../../base/rx/present.js'
import { repeatWhile } from '../../base/rx/repeating.js'
import { wallNowOf } from '../../base/time/clock.js'
import { expiry } from '../../service/expiry.js'
import { duringLead } from '../../raft/server/whileLeading.js'
import { milestonesOf, type ServerStates } from '../../raft/server/milestones.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { initialTooLarge } from '../../../src/store/versions/migration.js'
import { missingTimeProblem } from '../../../src/store/log/former/context.js'
import type { ReplicaState, StoreResult } from '../../../src/store/log/replica.js'
import { afterReplay } from '../log/warnings.js'
import { formatOf, type LogFeature, supports } from '../../../src/store/format/formats.js'
import { type ClusterSupport, type Duty, dutyInputsOf, type LeaderConfig, nextDuty } from '../../../src/store/lead/duties.js'
import { warningAboutOwnField, warningAboutPaths } from '../../../src/store/lead/pathWarnings.js'
import { checkOf } from '../../service/hashCheck/checking.js'
import { isTable } from '../../../src/store/values/tableInternals.js'
import { partAt } from '../../../src/store/values/state.js'
import { storeMilestones } from '../log/milestones.js'

export interface UpkeepOptions extends LeaderConfig {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'role$' | 'propose' | 'state$'>
  readonly state$: Pick<ServerStates, 'milestone$'>
  readonly store$: BehaviorSubject<ReplicaState>
  /** True while this server leads, and its replica has the entries of all former terms. */
  readonly isCurrent$: Observable<boolean>
  readonly scheduler: SchedulerLike
  readonly sessionTtlMs: number
  readonly onTrouble: (warning: string) => void
}

/** Between two tries. */
const retryMs = 100

/** The versions rise a moment after all members have come. Only a longer wait is reported. */
const warnAfterMs = 5_000

/** The leader's background work. It performs its duties, and ends unused sessions. Emits nothing. */
export const performDuties = (options: UpkeepOptions): Observable<never> => {
  const { raft, state$, store$, isCurrent$, scheduler, sessionTtlMs, maxCommandBytes, onTrouble } = options
  const cluster$ = milestonesOf(state$).pipe(
    distinctUntilChanged(Object.is, ({ log, commitIndex }) => log.configurationAt(commitIndex)),
    map((server) => clusterSupportOf(server, store$.value)),
  )
  const warning$ = new Subject<string | null>()
  const perform = (duty: Duty): Observable<unknown> => {
    if (duty._tag === 'None') return EMPTY
    if (duty._tag === 'AwaitTables') return warnRepeatedly(() => `${awaitsTables} ${formatAdvice(present(raft.state$)!, 'tables')}`)
    if (duty._tag === 'AwaitHashes') return warnRepeatedly(() => awaitsHashes(duty.members))
    const bytes = encodeEntry(withTime(duty.entry, wallNowOf(scheduler)))
    if (bytes.length > maxCommandBytes) return warnRepeatedly(() => initialTooLarge(bytes.length), 0)
    warning$.next(warningAboutPaths(options.rootReducer.initial, store$.value, duty.entry))
    return raft.propose(bytes)
  }
  /** Says why the work stands still, at once or after some time, and again each minute. */
  const warnRepeatedly = (why: () => string, afterMs = warnAfterMs): Observable<unknown> =>
    timer(afterMs, 60_000, scheduler).pipe(map(() => onTrouble(why())))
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
  storeMilestones(store$).pipe(map(dutyInputsOf), distinctUntilChanged(hasSameItems))

const clusterSupportOf = ({ log, commitIndex }: Server, { appliedIndex }: ReplicaState): ClusterSupport => {
  const configuration = log.configurationAt(commitIndex)
  const isCompacted = log.base.index > 0
  return {
    version: stateMachineVersionOf(configuration),
    logFormat: newestFormatAt(versionOf(configuration)),
    check: checkOf(configuration),
    since: appliedIndex,
    isCompacted,
  }
}

/** The newest log format that all members of a cluster of this version can apply. */
const newestFormatAt = (clusterVersion: number): number => {
  if (allows(clusterVersion, 'storeFormat6')) return formatOf('sweeps')
  if (allows(clusterVersion, 'storeFormat5')) return formatOf('lastingPaths')
  if (allows(clusterVersion, 'storeFormat4')) return formatOf('changes')
  return formatOf(allows(clusterVersion, 'storeFormat3') ? 'tables' : 'users')
}

const awaitsHashes = (members: ReadonlyArray<string>): string =>
  'The replicas still reduce their log with their own code, so deploy no other reducers yet. The log of changes waits ' +
  (members.length > 0
    ? `for the hash of ${members.join(', ')}: start it.`
    : 'until their states agree (docs/conditions.md, "Hash checks").')

const awaitsTables = 'The store has tables, and waits until every member runs a release of rxraft that knows them.'

/** Emits a warning once in a leader's term, if a reducer reads `now` before the log can have it. */
export const timeWarnings = (raft: UpkeepOptions['raft'], store$: Observable<ReplicaState>): Observable<string> =>
  duringLead(
    raft.role$,
    afterReplay(raft, store$).pipe(
      filter((replica) => !supports(replica, 'now') && replica.changes.some(({ problem }) => problem === missingTimeProblem)),
      take(1),
      map(() => `${missingTimeProblem} ${formatAdvice(present(raft.state$)!, 'now')}`),
    ),
  )

/** Emits one warning if this replica goes on reading a field of its own `initial` in place of one of the log. */
export const ownFieldWarnings = (
  { rootReducer, version }: Pick<LeaderConfig, 'rootReducer' | 'version'>,
  store$: Observable<ReplicaState>,
  scheduler: SchedulerLike,
): Observable<string> =>
  storeMilestones(store$).pipe(
    changesOf((replica) => (replica.version === version && supports(replica, 'changes') ? replica.paths : null)),
    map((paths) => paths && warningAboutOwnField(rootReducer.initial, paths)),
    switchMap((warning) => (warning === null ? EMPTY : timer(warnAfterMs, scheduler).pipe(map(() => warning)))),
    take(1),
  )

/** Names the members that hold up a feature: they have announced an older release, or none yet. */
export const formatAdvice = ({ id, log, lastRuns }: Server, feature: LogFeature): string => {
  const older = membersOf(log.configuration).filter(
    (member) => member.id !== id && newestFormatAt(lastRunOf(lastRuns, member.id, member.incarnation)?.version ?? 1) < formatOf(feature),
  )
  return older.length === 0 ? 'A change of members must end first.' : `Upgrade or start ${older.map((one) => one.id).join(', ')}.`
}
