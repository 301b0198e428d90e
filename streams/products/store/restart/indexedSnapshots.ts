import {
  BehaviorSubject,
  catchError,
  concat,
  concatMap,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  type Observable,
  of,
  type SchedulerLike,
  Subject,
  subscribeOn,
  switchMap,
  tap,
  throwError,
  timeout,
} from 'rxjs'
import { logIndex } from '../../../../src/raft/ids.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { CannotApply } from '../../../../src/products/store/format/cannotApply.js'
import { supports } from '../../../../src/values/formats.js'
import type { MachineConfig, ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { UnindexedRows } from '../../../../src/products/store/log/restartPolicy.js'
import {
  countUnindexedBytes,
  findWrongHash,
  findWrongIndex,
  parseIndexes,
  serializeWithIndexes,
  storedHashesOf,
} from '../../../../src/products/store/log/storedIndexes.js'
import type { LineReader } from '../../../../src/values/rows/lineReader.js'
import type { State } from '../../../../src/values/state.js'
import { describeThrown } from '../../../base/text/thrown.js'
import type { StateInPieces } from '../../../stateMachine/snapshotInPieces.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import { messageOf } from '../../../storage/disk/errors.js'
import type { TextFile } from '../../../storage/disk/textFile.js'
import { paced } from '../../service/hashCheck/paced.js'
import { inPieces, restoreReplica } from '../log/snapshots.js'

/*
 * Snapshots with their indexes. A wrong index must neither spread nor last, so each one is compared with its rows:
 *
 *   built by another server   before it is used. A wrong one is built anew.
 *   built by this server      in the background. A wrong one stops the server, because reducers and live queries
 *                             already hold it. The next start builds it anew.
 *
 * A table's hash that this server has stored is compared in the background too, and hash checks wait for that. Another
 * server's hash is ignored.
 */

export interface IndexedSnapshotsOptions {
  readonly id: string
  /** Holds the log index up to which the snapshots of this server may have a wrong index or hash. */
  readonly wrongIndexesFile: TextFile
  readonly warn: (message: string) => void
  readonly scheduler: SchedulerLike
}

export interface IndexedSnapshots {
  /** Subscribe to it before the first `restore`. */
  readonly open: () => Observable<never>
  readonly inPieces: (replica: ReplicaState) => StateInPieces
  readonly restore: (reader: LineReader, index: number, config: MachineConfig) => TimeSliced<ReplicaState>
  readonly unindexed: () => UnindexedRows
  /** True if a snapshot of this index is from before a comparison that has stopped this server. */
  readonly mayBeWrong: (index: number) => boolean
  /** Reports that the state machine has begun with this replica. Only a result of `restore` changes the comparison. */
  readonly onUsed: (replica: ReplicaState) => void
  /** False while the state has stored hashes that were not compared with their rows. Replays the last. */
  readonly areHashesCompared$: Observable<boolean>
  /** Runs the comparisons in the background, and fails for a wrong index or hash. */
  readonly compare: (present: () => ReplicaState) => Observable<never>
}

/** The comparison keeps its state in memory. So it lets the replay pass, which is longer for a larger state. */
const bytesPerDelayMs = 30_000

export const indexedSnapshots = (options: IndexedSnapshotsOptions): IndexedSnapshots => {
  const { id, wrongIndexesFile, warn, scheduler } = options
  /** For each result of `restore`: true if it has hashes or indexes that were not compared. */
  const needsComparison = new WeakMap<ReplicaState, boolean>()
  const used$ = new Subject<ReplicaState>()
  const areHashesCompared$ = new BehaviorSubject(true)
  let wrongUpTo = 0
  let unindexed: UnindexedRows = { index: 0, bytes: 0 }
  const mayBeWrong = (index: number): boolean => index <= wrongUpTo

  function* restore(reader: LineReader, index: number, config: MachineConfig): TimeSliced<ReplicaState> {
    let hasDeferred = false
    /** Leaves the comparison to the background if it may, and then returns true. */
    const deferComparison = (writer: string | null): boolean => {
      if (writer !== id || mayBeWrong(index)) return false
      hasDeferred = true
      return true
    }
    function* withStoredIndexes(rows: State): TimeSliced<State> {
      try {
        const { state, writer } = yield* parseIndexes(reader, rows, config.rootReducer.initial)
        const wrong = deferComparison(writer) ? null : yield* findWrongIndex(state)
        if (wrong !== null) throw new Error(`The index ${wrong} differs from its rows.`)
        return state
      } catch (error) {
        warn(`${id} builds its indexes anew, because it cannot use the stored ones. ${describeThrown(error)}`)
        return rows
      }
    }
    function* addIndexes(rows: State): TimeSliced<State> {
      const state = yield* withStoredIndexes(rows)
      unindexed = { index, bytes: countUnindexedBytes(state, config.rootReducer.initial) }
      return state
    }
    const snapshot = { index: logIndex(index), data: reader.data }
    const replica = yield* restoreReplica(snapshot, config, reader, storedHashesOf(deferComparison), addIndexes)
    needsComparison.set(replica, hasDeferred)
    return replica
  }

  return {
    restore,
    mayBeWrong,
    unindexed: () => unindexed,
    open: () =>
      wrongIndexesFile.read().pipe(
        tap((text) => (wrongUpTo = Number(text))),
        ignoreElements(),
      ),
    inPieces: (replica) =>
      supports(replica, 'restarts') ? inPieces(replica, (state) => serializeWithIndexes(state, id)) : inPieces(replica),
    onUsed: (replica) => used$.next(replica),
    areHashesCompared$: areHashesCompared$.pipe(distinctUntilChanged()),
    compare: (present) => {
      const problem$ = compareWithRows(
        () => present().state,
        () => areHashesCompared$.next(true),
        scheduler,
      )
      return used$.pipe(
        filter((replica) => needsComparison.has(replica)),
        map((replica) => (needsComparison.get(replica) ? Math.ceil(replica.stateBytes / bytesPerDelayMs) : null)),
        tap((delayMs) => areHashesCompared$.next(delayMs === null)),
        switchMap((delayMs) => (delayMs === null ? EMPTY : problem$.pipe(subscribeOn(scheduler, delayMs)))),
        filter((problem) => problem !== null),
        concatMap((problem) => stop(problem, present().appliedIndex, options)),
      )
    },
  }
}

/**
 * Emits the message for the first hash or index that differs from its rows, or null. The hashes come first, because a
 * damaged row would be blamed on an index, and may not even be JSON.
 */
const compareWithRows = (state: () => State, onHashesRight: () => void, scheduler: SchedulerLike): Observable<string | null> => {
  const inBackground = (find: (state: State) => TimeSliced<string | null>): Observable<string | null> =>
    paced(scheduler, () => byTime(scheduler, find(state())))
  return inBackground(findWrongHash).pipe(
    concatMap((table) => {
      if (table !== null) return of(wrongHash(table))
      onHashesRight()
      return inBackground(findWrongIndex).pipe(map((index) => index && wrongIndex(index)))
    }),
  )
}

/** A server serves wrong rows until it has stopped, so it waits no longer than this for `wrongIndexesFile`. */
const maxWriteMs = 5_000

/** Tells the next start not to trust the snapshots up to `appliedIndex`, and then fails with the problem. */
const stop = (problem: string, appliedIndex: number, options: IndexedSnapshotsOptions): Observable<never> => {
  const { id, wrongIndexesFile, warn, scheduler } = options
  const written$ = wrongIndexesFile.write(`${appliedIndex}\n`).pipe(
    timeout({ first: maxWriteMs, scheduler }),
    catchError((error: unknown) => {
      warn(`${id} cannot write ${wrongIndexesFile.path}, so its next start may stop for the same reason. ${messageOf(error)}`)
      return EMPTY
    }),
  )
  return concat(
    written$,
    throwError(() => new CannotApply(problem)),
  )
}

const wrongHash = (table: string): string =>
  `The rows of ${table} differ from their stored hash. Start this server again: it then replays its log. If other replicas then have different rows, a hash check raises an alarm after the next change. ${adviceForLeader} A backup or a base of the archive that it has written may have the wrong rows.`

const wrongIndex = (index: string): string =>
  `The stored index ${index} differs from its rows. Start this server again: it then builds the index anew. ${adviceForLeader}`

const adviceForLeader = 'If this server has led since its start, check the commands of that time.'
