import {
  AsyncSubject,
  defaultIfEmpty,
  delayWhen,
  filter,
  forkJoin,
  map,
  merge,
  mergeMap,
  type Observable,
  type ObservableInput,
  of,
  type SchedulerLike,
  type Subscription,
  takeUntil,
} from 'rxjs'
import type { KvRequest } from '../../../../src/products/kv/command.js'
import type { Key } from '../../../../src/products/service/key.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { defaultTuning } from '../../../server/options/options.js'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { checkNames } from '../../../../src/options/names.js'
import { createWiredRaft, type Raft, type StopReason } from '../../../server/createRaft.js'
import { reporting } from '../../../server/members/reports.js'
import { takingOver } from '../../../server/lead/takeOver.js'
import type { MakeRaft, SharedWiring } from '../../../server/contract/wiring.js'
import type { Proposal } from '../../../sinks/proposal.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import { checkReadOptions, type ReadOptions } from '../../../sinks/reads.js'
import type { HashAlarm } from '../../service/hashCheck/alarm.js'
import type { HashChecks } from '../../service/hashCheck/hashChecks.js'
import { awaitableClose, type Close } from '../../../base/calls/awaitableClose.js'
import { disposing, type Disposing } from '../../../base/dispose.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { beginning } from './beginning.js'
import { dataOwner } from './dataOwner.js'
import { executor, type SubmitOptions } from './executor.js'
import { diskAlarms } from './diskAlarms.js'
import { housekeeping } from './housekeeping.js'
import { keyChecks } from './keyChecks.js'
import { leaseClock } from './leaseClock.js'
import { onClock } from './onClock.js'
import { peerAnswers } from './peerAnswers.js'
import { knownKvServerOptions, type KvServerOptions, resolvedKvServer } from './options.js'
import { reads } from './reads.js'
import { type KvFailure, type KvReply, noHistoryYet, sizeOfReply, overBudget } from '../reply.js'
import { endingCopies, type OtherGroups, withLeasesOfRoot, withLeasesOfShard } from './shardLeases.js'
import { defragmenting } from './defragmenting.js'
import { replicatedService } from '../../service/replicatedService.js'
import { type ServerState, serverState } from './serverState.js'
import { snapshotOf } from './storeSnapshots.js'
import type { KvStateParts } from './state.js'
import type { Changes, WatchOptions } from './watch.js'
import { watching } from './watchServer.js'

export type { KvServerOptions } from './options.js'

/**
 * A server of the replicated key/value store.
 *
 * @example
 * const run = (server: KvServer) => {
 *   server.raft.role$.subscribe((role) => console.log(server.id, role))
 *   server.store$.subscribe(({ revision }) => console.log(`stands at revision ${revision}`))
 *   server.start()
 * }
 */
export interface KvServer extends Disposing {
  readonly id: string
  /** The number of its group, where a machine runs several; else 0. */
  readonly group: number
  /** The Raft server that holds the log. */
  readonly raft: Raft<Uint8Array, KvResult>
  /** Opens the storage and joins the cluster. */
  start(): void
  /** Finishes the write in flight, then closes the storage. */
  close(): Close<StopReason>
  /** Ends at once, like a killed process. */
  kill(): void
  /**
   * The state that this server has applied. It may be behind the leader's. It is empty until the disk was read and
   * applied.
   */
  store(): KvStore
  /** Replays the present store. Emits a newer one after each turn that applied something or restored a snapshot. */
  readonly store$: IterableObservable<KvStore>
  /** The alarm that stands if the keys of the replicas differ (docs/troubleshooting.md#hash-checks); else null. */
  hashAlarm(): HashAlarm | null
  /** Emits that alarm when it changes, and replays the last. Without a subscriber, an alarm is shown on the console. */
  readonly hashAlarm$: IterableObservable<HashAlarm | null>
  /**
   * True while a majority of the voters agree on other keys than this server has. It then answers every request with
   * `NotLeader`, ends its watches, hands over and sends no snapshot. It still votes.
   */
  isOutvoted(): boolean
  /**
   * Frees the disk space of what was deleted and compacted, while reads and writes go on. Emits once: null when that is
   * done, or a sentence that says why not, such as a disk without room for a copy of the store.
   */
  shrink(): Observable<unknown>
  /**
   * The bytes that its keys and their history use, and the most that it may have: its quota, or else the limit of the
   * store.
   */
  space(): { readonly usedBytes: number; readonly quotaBytes: number }
  /**
   * Executes a request, at once and only once. Emits the reply, and replays it. Reads are linearizable by default,
   * and any server answers them. All other requests need the leader: a follower refuses them, or forwards them if
   * `options` say so.
   */
  submit(request: KvRequest, options?: SubmitOptions): Observable<KvReply>
  /**
   * Executes many requests, each encoded by `encodeRequest`. Emits their replies in the same order, when all are
   * there. The options are for the reads among them.
   */
  submitAll(requests: ReadonlyArray<Uint8Array>, options?: ReadOptions): Observable<ReadonlyArray<KvReply>>
  /**
   * The changes within a range, in order: each revision comes once, and none is missing. Fails with a `WatchError`. Any
   * server can be watched. Without `fromRevision` it has no change that any server acknowledged before the call. It
   * then waits until this server knows a leader and has applied all of those.
   */
  watch(options: WatchOptions): IterableObservable<Changes>
}

/**
 * Makes a Raft server with the key/value store. Call `start` to start it. Throws `InvalidOption` if an option cannot
 * work.
 *
 * @example
 * const network = memoryNetwork()
 * const cluster = ['n1', 'n2', 'n3']
 * const servers = cluster.map((id) => createKvServer({ id, network: network.join(id), storage: memoryStorage(cluster) }))
 * for (const server of servers) server.start()
 * const client = createClient({ transport: memoryTransport(servers), endpoints: cluster })
 * await client.put('greeting', 'hello')
 */
export const createKvServer = (options: KvServerOptions): KvServer => kvServerOver(createWiredRaft, knownKvServerOptions(options))

/** The services that a group of a sharded store needs from the other groups. */
export interface Sharding {
  /** Emits the beginning of all its keys when its history may begin. Left out: it begins at once, with all keys. */
  readonly prefix$?: Observable<Key | undefined>
  /** Emits when this edition of the users and roles counts in all groups. */
  readonly usersTaken?: (edition: number) => Observable<unknown>
  /** The groups with which it shares the leases. */
  readonly others?: OtherGroups
}

/** The groups of a host share a link, so one of them cannot measure it. */
const takeOverFor = ({ group }: KvServerOptions): typeof takingOver | undefined => (group === undefined ? takingOver : undefined)

/** The same over a Raft server that `makeRaft` makes, such as one whose state machine is slow. */
export const kvServerOver = (
  makeRaft: MakeRaft<Uint8Array, KvResult>,
  options: KvServerOptions,
  { prefix$, usersTaken, others, ...wiring }: Sharding & SharedWiring = {},
): KvServer => {
  const resolved = resolvedKvServer(options)
  const { scheduler, maxBatchReplyBytes } = resolved
  const { parts, snapshots, layout, keepReplayShort }: ServerState = serverState(resolved, () => raft)
  const { stateMachine, store$, isRestoring, closed = () => of(null), snapshot = () => snapshotOf(store(), scheduler) } = parts
  const { raft, checks, takeSnapshot } = replicatedService<KvResult, HashChecks>(
    {
      ...resolved,
      // Other servers ask for their clients (gateway/peers.ts).
      answer: (question) => answerPeers(question),
      stateMachineVersion: commandVersion,
      stateMachine,
      snapshots,
    },
    // Its watchers read the history in the store, so they need no tail of the log.
    { ...wiring, dataOwner, allAnswer: true, compactsAtOnce: true },
    {
      makeRaft,
      store$,
      snapshot,
      reporting: reporting({ isRestoring }),
      takeOver: takeOverFor(resolved),
      checksOf: (service) => keyChecks({ ...resolved, ...service, store$, isRestoring }),
    },
  )
  const store = (): KvStore => store$.value
  const { requests, watches, clock, readIndex } = serving(resolved, raft, parts, checks, usersTaken, others)
  const hasMap = (prefix$ ?? usersTaken) !== undefined
  const answerPeers = peerAnswers({ raft, store, requests, hasMap, watches: watches.open, hashAlarm: checks.alarm, layout })
  const close = (): Close<StopReason> => thenClosed(raft.close(), closed, scheduler)
  let keeping: Subscription | undefined

  return {
    id: raft.id,
    group: resolved.group ?? rootGroup,
    raft,
    start: () => {
      raft.start()
      const work = { ...resolved, role$: raft.role$, store, propose: (command: Uint8Array) => raft.propose(command) }
      keeping ??= merge(
        beginning({ ...work, readIndex, version$: raft.stateMachineVersion$, ...(prefix$ && { prefix$ }) }),
        housekeeping(work),
        diskAlarms({ ...resolved, raft, store, shrink: takeSnapshot }),
        keepReplayShort(takeSnapshot),
        checks.run$,
        clock.run$,
        endingCopies({ ...work, store$, submit: requests.submit, others }),
      )
        .pipe(takeUntil(raft.stopped$))
        .subscribe()
    },
    close,
    ...disposing(close),
    kill: () => raft.kill(),
    store,
    store$: new IterableObservable(store$.pipe(takeUntil(raft.stopped$))),
    hashAlarm: checks.alarm,
    hashAlarm$: checks.alarm$,
    isOutvoted: () => checks.isStopped$.value,
    shrink: () => takeSnapshot().pipe(mergeMap(() => defragmenting(raft, parts))),
    space: () => spaceOf(store(), parts, resolved.quotaBytes),
    submit: (request, how) => {
      if (how !== undefined) checkNames(how, ['consistency', 'forwards', 'waitsForLeader'])
      return requests.submit(request, how)
    },
    submitAll: together(requests.submitBytes, maxBatchReplyBytes),
    watch: (watchOptions) => new IterableObservable(watches.begin(watchOptions)),
  }
}

const spaceOf = ({ liveBytes, limits }: KvStore, { usedBytes }: KvStateParts, quotaBytes: number | null) => ({
  usedBytes: usedBytes?.() ?? liveBytes,
  quotaBytes: quotaBytes ?? limits.maxLiveBytes,
})

/** The parts of a server that answer clients. */
const serving = (
  resolved: ReturnType<typeof resolvedKvServer>,
  raft: Raft<Uint8Array, KvResult>,
  { store$, isRestoring }: KvStateParts,
  { isStopped$ }: HashChecks,
  usersTaken: Sharding['usersTaken'],
  others: Sharding['others'],
) => {
  const { scheduler, electionTimeoutMs = defaultTuning.electionTimeoutMs } = resolved
  const store = (): KvStore => store$.value
  const propose = (command: Uint8Array): Proposal<KvResult> => raft.propose(command)
  let leader: NodeId | null = null
  raft.leader$.subscribe((id) => (leader = id))
  const isOutvoted = (): boolean => isStopped$.value
  const outvoted = () => ({ _tag: 'NotLeader', leader: leader === raft.id ? null : leader }) as const
  const readIndex = (how: ReadOptions = {}): Observable<ReadEnding<number>> =>
    raft.readIndex(how).progress$.pipe(
      map((event) => {
        if (event._tag !== 'Read') return event
        return isOutvoted() ? outvoted() : how.consistency !== 'stale' && isRestoring() ? notRestored : event
      }),
    )
  const refusal = (forwards: boolean): KvFailure | null => {
    if (store().historyId === null) return noHistoryYet
    if (isOutvoted()) return outvoted()
    return leader === raft.id || (forwards && leader !== null) ? null : { _tag: 'NotLeader', leader }
  }
  const clock = leaseClock({ ...resolved, role$: raft.role$, store, store$, propose, graceMs: electionTimeoutMs.max })
  const requests = executor({
    store,
    propose,
    refusal,
    isOutvoted,
    ...(usersTaken && { usersTaken }),
    ...(others && { withLeases: (resolved.group === rootGroup ? withLeasesOfRoot : withLeasesOfShard)(others, store) }),
    version$: raft.stateMachineVersion$,
    scheduler,
    read: reads({ ...resolved, readIndex, store }),
    onClock: onClock({ clock, store, readIndex }),
  })
  const applied$ = raft.state$.pipe(map(({ lastApplied }) => (isRestoring() ? 0 : lastApplied)))
  const stopped$ = merge(raft.stopped$, isStopped$.pipe(filter(Boolean)))
  const watches = watching({ scheduler, store, store$: store$.pipe(takeUntil(stopped$)), applied$, stopped$, readIndex })
  return { requests, watches, clock, readIndex }
}

/** The store is still the one before the snapshot that the state machine reads. Another server can answer. */
const notRestored: ReadEnding<never> = { _tag: 'NotLeader', leader: null }

const together =
  (submit: ReturnType<typeof executor>['submitBytes'], maxBytes: number): KvServer['submitAll'] =>
  (batch, how) => {
    checkReadOptions(how)
    const budget = replyBudget(maxBytes)
    const replies = batch.map((bytes) => submit(bytes, { ...how, hasBudget: budget.isLeft }).pipe(map(budget.fitted)))
    const replies$ = new AsyncSubject<ReadonlyArray<KvReply>>()
    forkJoin(replies).pipe(defaultIfEmpty([])).subscribe(replies$)
    return replies$
  }

/** The most bytes that the replies to one batch carry together. */
const replyBudget = (maxBytes: number) => {
  let bytes = 0
  const isLeft = (): boolean => bytes < maxBytes
  return {
    isLeft,
    /** The reply, without its values if the replies before it took the whole budget. */
    fitted: (reply: KvReply): KvReply => {
      const fitted = isLeft() ? reply : overBudget(reply, 'maxBatchReplyBytes')
      bytes += sizeOfReply(fitted)
      return fitted
    },
  }
}

/** The state on disk closes after its Raft server. */
const thenClosed = (closing: Close<StopReason>, closed: () => ObservableInput<unknown>, scheduler: SchedulerLike): Close<StopReason> =>
  awaitableClose(closing.pipe(delayWhen(() => closed())), scheduler, [closing])
