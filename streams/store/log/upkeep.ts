import {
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
  switchMap,
  take,
  timer,
} from 'rxjs'
import { membersOf, stateMachineVersionOf, versionOf } from '../../../src/raft/state/configuration.js'
import { lastRunOf } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { bytesOfEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { present } from '../../base/rx/present.js'
import { repeatWhile } from '../../base/rx/repeating.js'
import { expiry } from '../../service/expiry.js'
import { whileLeading } from '../../service/whileLeading.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { initialTooLarge, versionedOf } from '../../../src/store/log/migration.js'
import { lacksTime } from '../../../src/store/reduce/context.js'
import type { ReplicaState, Rules, StoreResult } from '../../../src/store/log/replica.js'
import { areCounted, indexesOf } from '../../../src/store/table/counted.js'
import { conversionsOf } from '../../../src/store/reduce/conversions.js'
import { afterReplay } from './warnings.js'
import { newestLogFormat, supports } from '../../../src/store/log/formats.js'

export interface UpkeepOptions extends Pick<Rules, 'reducing' | 'version' | 'commandMigrations'> {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'role$' | 'propose' | 'state$'>
  readonly replica: () => ReplicaState
  readonly scheduler: SchedulerLike
  readonly sessionTtlMs: number
  readonly maxCommandBytes: number
  /** The limit of size that the program asks for, if it does. */
  readonly maxStateBytes?: number | undefined
  /** The limit of a store that has none yet. */
  readonly firstLimit: number
  readonly onTrouble: (warning: string) => void
}

/** What the committed configuration says that every member knows. */
interface Known {
  readonly version: number
  readonly hasFormat3: boolean
}

/** The next thing that the leader owes the state. */
type Duty =
  | { readonly _tag: 'Propose'; readonly entry: StoreEntry }
  /** The code has tables, and the log cannot have them yet. */
  | { readonly _tag: 'AwaitFormat' }
  | { readonly _tag: 'None' }

/** Between two tries. */
const retryMs = 100

/** The versions rise a moment after all members have come. Only a longer wait is reported. */
const patienceMs = 5_000

/**
 * The leader's background work. It begins the state, raises its format, sets its limit, names its
 * indexes, and ends unused sessions. Emits nothing.
 */
export const upkeep = (options: UpkeepOptions): Observable<never> => {
  const { raft, replica, scheduler, sessionTtlMs, maxCommandBytes, onTrouble } = options
  const known$ = raft.state$.pipe(
    map(({ log, commitIndex }) => log.configurationAt(commitIndex)),
    distinctUntilChanged(),
    map((all): Known => ({ version: stateMachineVersionOf(all), hasFormat3: allows(versionOf(all), 'storeFormat3') })),
    distinctUntilChanged((a, b) => a.version === b.version && a.hasFormat3 === b.hasFormat3),
  )
  const perform = (duty: Duty): Observable<unknown> => {
    if (duty._tag === 'None') return EMPTY
    if (duty._tag === 'AwaitFormat') return reporting(() => `${awaitsTables} ${formatAdvice(present(raft.state$)!)}`)
    const bytes = bytesOfEntry(duty.entry)
    return bytes.length > maxCommandBytes ? reporting(() => initialTooLarge(bytes.length), 0) : raft.propose(bytes)
  }
  /** Says why the work stands still, at once or after some time, and again each minute. */
  const reporting = (why: () => string, afterMs = patienceMs): Observable<unknown> =>
    timer(afterMs, 60_000, scheduler).pipe(map(() => onTrouble(why())))
  const duties$ = known$.pipe(
    switchMap((known) => {
      const duty = (): Duty => dutyOf(options, replica(), known)
      return defer(() => perform(duty())).pipe(repeatWhile(() => duty()._tag !== 'None', retryMs, scheduler))
    }),
  )
  const expired$ = expiry({ role$: raft.role$, store: replica, scheduler, ttlMs: sessionTtlMs })
  return merge(whileLeading(raft.role$, duties$), expired$.pipe(mergeMap((entry) => perform({ _tag: 'Propose', entry })))).pipe(
    ignoreElements(),
  )
}

const dutyOf = (options: UpkeepOptions, replica: ReplicaState, known: Known): Duty => {
  const { reducing, version, maxStateBytes, firstLimit } = options
  const propose = (entry: StoreEntry): Duty => ({ _tag: 'Propose', entry })
  const indexes = indexesOf(reducing.tables)
  const isBegun = replica.version > 0
  const limit = { maxStateBytes: maxStateBytes ?? firstLimit }
  if (isBegun && known.hasFormat3 && !supports(replica, 'tables'))
    return propose({ _tag: 'Format', logFormat: newestLogFormat, ...limit, ...conversionsOf(options) })
  const next = isBegun ? Math.min(known.version, version) : version
  if (next > replica.version) {
    if (!known.hasFormat3 && reducing.tables.length > 0) return { _tag: 'AwaitFormat' }
    const versioned = { ...versionedOf(reducing, next, known.hasFormat3), ...conversionsOf(options) }
    // A configuration is ahead of the state if a leader that does not hold its version has raised it. That is final.
    return propose(isBegun ? { _tag: 'Raise', ...versioned } : { _tag: 'Begin', ...versioned, ...(known.hasFormat3 && limit) })
  }
  if (version === replica.version && !areCounted(indexes, replica.state)) return propose({ _tag: 'Indexes', indexes })
  const isOther = maxStateBytes !== undefined && replica.maxStateBytes !== null && replica.maxStateBytes !== maxStateBytes
  return isOther ? propose({ _tag: 'Limit', maxStateBytes }) : { _tag: 'None' }
}

const awaitsTables = 'The store has tables, and waits until every member runs a release of rxraft that knows them.'

/** Emits a warning once in a leader's term, if a reducer reads `now` before the log can have it. */
export const timeWarnings = (raft: UpkeepOptions['raft'], store$: Observable<ReplicaState>): Observable<string> =>
  whileLeading(
    raft.role$,
    afterReplay(raft, store$).pipe(
      filter((replica) => !supports(replica, 'now') && replica.changes.some(({ problem }) => problem === lacksTime)),
      take(1),
      map(() => `${lacksTime} ${formatAdvice(present(raft.state$)!)}`),
    ),
  )

/** Names the members that have announced an older release, or none yet. */
const formatAdvice = ({ id, log, lastRuns }: Server): string => {
  const older = membersOf(log.configuration).filter(
    (member) => member.id !== id && !allows(lastRunOf(lastRuns, member.id, member.incarnation)?.version ?? 1, 'storeFormat3'),
  )
  return older.length === 0 ? 'A change of members must end first.' : `Upgrade or start ${older.map((one) => one.id).join(', ')}.`
}
