import {
  concatMap,
  distinctUntilChanged,
  EMPTY,
  exhaustMap,
  filter,
  from,
  ignoreElements,
  map,
  type Observable,
  type SchedulerLike,
  takeWhile,
  tap,
  timer,
} from 'rxjs'
import { type LogIndex, logIndex } from '../../../../src/raft/ids.js'
import { isSilent } from '../../../../src/raft/rules/checkQuorum.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { Hot } from '../../../base/rx/hotInternals.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { AppliedOptions } from '../../../sinks/applied.js'
import { shrinking } from '../../service/shrinking.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import { earliestPart, partOf } from '../../../sinks/snapshotPolicy.js'
import { type TimeSlicedMachine, timeSlicedMachine } from '../../../stateMachine/timeSlicedMachine.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import { emptyReplica, type MachineConfig, type ReplicaState, type StoreResult } from '../../../../src/products/store/log/replica.js'
import { checkSnapshot, replicaOf, streamedSnapshotOf } from './snapshots.js'
import { applyEntriesSliced } from '../../../../src/products/store/log/apply.js'
import { pendingSkew } from '../../../../src/products/store/log/former/codeSkew.js'
import { lastOverdueMs, sweepIntervalOf, type Sweeps } from '../../../../src/products/store/log/sweeps.js'
import { budgetOf } from '../../../../src/products/store/changes/footprint.js'
import { supports } from '../../../../src/values/formats.js'
import { repeatWhile } from '../../../base/rx/repeating.js'

export type ReadIndex = () => Observable<ReadEnding<LogIndex>>

/** How a replica becomes a snapshot, and a snapshot a replica. */
interface SnapshotCodec {
  readonly write: typeof streamedSnapshotOf
  readonly read: typeof replicaOf
}

export interface StoreMachine extends TimeSlicedMachine<ReplicaState, StoreResult>, Pick<SnapshotCodec, 'write'> {
  /** Emits false while hashes of tables from a snapshot have not been compared with their rows. Default: true. */
  readonly mayHash$?: Observable<boolean>
  /** Set if the state machine reads Raft's snapshots from the storage itself. */
  readonly readStored?: AppliedOptions<Uint8Array, StoreResult>['readSnapshot']
  /**
   * `raft.readIndex`, without an answer while a snapshot is being read. The log counts that snapshot as applied, and
   * the state is still an older one.
   */
  readonly readIndexOf: (raft: Pick<Raft, 'readIndex'>) => ReadIndex
  /** The result of each entry, after `store$` has emitted the replica that has it. */
  readonly result$: Observable<StoreResult>
  /** A leader applies its own entries without work. So it takes the time of a replay from that of its reducers. */
  readonly countAsReplay: (reducerMs: number) => void
  /** True if a restart would replay the log for too long. */
  readonly isReplayLong: (server: Server) => boolean
  /** Takes a snapshot at once whenever a restart would need code in order to replay the log. Emits nothing. */
  readonly compactAfterCode: (raft: Pick<Raft, 'state$' | 'snapshot'>, state$: ServerStates) => Observable<never>
}

/** A snapshot is taken when a restart would need this long to replay the log. */
const replayMs = 5_000

/** A larger state waits longer, so that its snapshots cost a fixed part of the work. */
const bytesPerReplayMs = 36_000

/**
 * A leader applies its own entries without work, so the time of its reducers counts towards its next snapshot. A replay
 * applies a change in less than half of the time that its reducer took.
 */
const replayPerReducerMs = 0.5

/** Between two tries of a snapshot that must be taken. */
const snapshotRetryMs = 1_000

/** A time slice ends with a sweep, because `compactAfterSweeps` needs the state at that entry. */
const budgetAfter =
  ({ sweeps }: ReplicaState) =>
  (replica: ReplicaState): number =>
    replica.sweeps.last === sweeps.last ? budgetOf(replica) : 0

/** The state machine of a store. */
export const createStoreMachine = (
  config: MachineConfig,
  scheduler: SchedulerLike,
  { write, read }: SnapshotCodec = { write: streamedSnapshotOf, read: replicaOf },
): StoreMachine => {
  const now = wallNowOf(scheduler)
  /** The time that the entries since the last snapshot took. */
  let appliedMs = 0
  const countSteps = <T>(work: Iterator<unknown, T>): Iterator<unknown, T> => ({
    next: () => {
      const begunAt = now()
      const step = work.next()
      appliedMs += now() - begunAt
      return step
    },
  })
  const machine = timeSlicedMachine({
    initial: () => emptyReplica(config.rootReducer),
    applying: (replica, msgs) => countSteps(byTime(scheduler, applyEntriesSliced(config, replica, msgs, budgetAfter(replica)))),
    write: (replica) => {
      appliedMs = 0
      return write(replica, scheduler)
    },
    read: (snapshot) => {
      appliedMs = 0
      return read(snapshot, config, scheduler)
    },
    scheduler,
    maxAppliesPerSlice: 256,
  })
  /** A state that has lost commands to newer reducers must not replace the log, which still has them. */
  const take: StoreMachine['take'] = () => (pendingSkew(machine.store$.value) === null ? machine.take() : EMPTY)
  // All members apply the same entries. Each has its own bound, so that they do not all write at the same time.
  const isReplayLong: StoreMachine['isReplayLong'] = (server) => {
    const boundMs = Math.max(replayMs, machine.store$.value.stateBytes / bytesPerReplayMs)
    return (
      appliedMs >= earliestPart * boundMs &&
      appliedMs >= partOf(server.id, server.log.configuration) * boundMs &&
      !feedsLateFollower(server)
    )
  }
  const compactAfterCode: StoreMachine['compactAfterCode'] = (raft, state$) => {
    const needsCode = (replica: ReplicaState): boolean =>
      supports(replica, 'changes') && replica.codeIndex > (state$.current?.log.base.index ?? Infinity)
    const shrunk$ = timer(0, scheduler).pipe(concatMap(() => shrinking(raft, take)))
    return machine.store$.pipe(
      filter(needsCode),
      exhaustMap(() => shrunk$.pipe(repeatWhile(() => needsCode(machine.store$.value), snapshotRetryMs, scheduler))),
      ignoreElements(),
    )
  }
  const readIndexOf: StoreMachine['readIndexOf'] = (raft) => () =>
    raft.readIndex().progress$.pipe(filter(({ _tag }) => _tag !== 'Read' || !machine.isRestoring()))
  const countAsReplay: StoreMachine['countAsReplay'] = (reducerMs) => (appliedMs += replayPerReducerMs * reducerMs)
  const result$ = new Hot<StoreResult>()
  const stateMachine: StoreMachine['stateMachine'] = (apply$, snapshot) =>
    from(machine.stateMachine(apply$, snapshot)).pipe(tap(({ result }) => result$.next(result)))
  const check: StoreMachine['check'] = (snapshot) => checkSnapshot(snapshot, scheduler)
  return { ...machine, stateMachine, take, result$, readIndexOf, check, write, countAsReplay, isReplayLong, compactAfterCode }
}

/** The state of a sweep holds the rows that later entries replace. So the wait ends after this many bytes of them. */
const maxGraceBytes = 1 << 20

/** A follower that never catches up must not keep deleted values on the leader's disk. */
const maxFeedingMs = 3_600_000

/** Each member has its own part of the grace, so that they do not all write at the same time. */
const mayCompact = (server: Server, { index, graceMs }: Sweeps['last'], lateMs: number): boolean => {
  const { id, log } = server
  const part = partOf(id, log.configuration)
  const hasGraceEnded = lateMs >= part * graceMs || log.bytesFrom(logIndex(index)) >= part * maxGraceBytes
  return hasGraceEnded && (!feedsLateFollower(server) || lateMs >= graceMs + maxFeedingMs)
}

/**
 * Replaces the log up to each sweep, and the former snapshot. The snapshot is written three intervals later, but has
 * the state of the sweep. So the latest entries stay for followers, for readers and for the archive. A later sweep
 * must not cancel the wait, or a store with daily changes would never erase. Emits nothing.
 *
 *   sweeps      -1-2-3-4-------
 *   snapshots   -------1-2-3-4-
 */
export const compactAfterSweeps = (
  raft: Pick<Raft, 'state$' | 'snapshot'>,
  { store$, write }: Pick<StoreMachine, 'store$' | 'write'>,
  {
    state$,
    forgetAfterMs,
    scheduler,
  }: { readonly state$: ServerStates; readonly forgetAfterMs: number; readonly scheduler: SchedulerLike },
): Observable<never> => {
  const wallNow = wallNowOf(scheduler)
  const pollMs = Math.min(Math.ceil(sweepIntervalOf(forgetAfterMs) / 8), snapshotRetryMs)
  const compactUpTo = (swept: ReplicaState): Observable<unknown> =>
    timer(0, pollMs, scheduler).pipe(
      map(() => state$.current),
      takeWhile((server) => server !== null),
      takeWhile(({ log }) => log.base.index < swept.sweeps.last.index),
      filter((server) => mayCompact(server, swept.sweeps.last, lastOverdueMs(swept.sweeps, wallNow(), forgetAfterMs))),
      exhaustMap(() => shrinking(raft, () => write(swept, scheduler))),
    )
  return store$.pipe(
    distinctUntilChanged(Object.is, ({ sweeps }) => sweeps.last.index),
    filter(({ sweeps }) => sweeps.last.index > 0),
    concatMap(compactUpTo),
    ignoreElements(),
  )
}

/**
 * True while a follower gets a snapshot, or entries that were applied here. A newer snapshot would drop the entries
 * that it needs next, and so it might never catch up.
 */
const feedsLateFollower = ({ role, lastApplied }: Server): boolean =>
  role._tag === 'Leader' && role.followers.some((one) => one.flow !== 'Probe' && one.nextIndex <= lastApplied && !isSilent(one))
