import { either } from 'fp-ts'
import { constants } from 'node:fs'
import { catchError, concat, concatMap, EMPTY, forkJoin, from, ignoreElements, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import type { HardState } from '../../../src/raft/effect.js'
import { refuse } from '../refuse.js'
import { corrupt, hasCode, whileReading, whileWriting } from './errors.js'
import { type Handles, readWhole } from './handles.js'
import type { Identity } from './identity.js'
import { segmentFile, snapshotFile, snapshotsAmong, voteFile } from './layout.js'
import type { Notify } from './notice.js'
import { type LogEnd, readLog, segmentsIn } from './readLog.js'
import { removeFile } from './removal.js'
import type { Replayed } from './replay.js'
import { openSnapshot, type SnapshotFile } from './snapshotReader.js'
import { isSame, readSlots, reconcile, type Slot } from './vote.js'

/** The recovered state, all of it durable, and the position of the next write. */
export interface Found extends Pick<LogEnd, 'segment' | 'fd' | 'highest' | 'former'> {
  readonly recovered: Replayed
  /** Term and vote in the log. They are older than the recovered ones if only the vote file has the last change. */
  readonly logged: HardState
  /** True if both the log and the vote file hold the recovered term and vote. */
  readonly slotIsCurrent: boolean
  /** The offset of the next write. */
  readonly end: number
  /** The length of that segment. The bytes after `end` are zeros, space for later writes. */
  readonly size: number
  /** The newest good slot of the vote file, null if there is none; and that file, open. */
  readonly slot: Slot | null
  readonly voteFd: number
  /** The snapshot that the log continues, checked and open; null if the log is complete. */
  readonly snapshot: SnapshotFile | null
}

/**
 * Reads a data directory. It changes nothing before everything has been read and checked. Then it cuts off the
 * incomplete end of the last write, syncs what may not be durable yet, and removes snapshots that nothing refers to.
 */
export const recover = (handles: Handles, directory: string, identity: Identity, notify: Notify): Observable<Found> =>
  forkJoin([readVote(handles, directory, identity), namesIn(handles, directory)]).pipe(
    mergeMap(([slot, names]) =>
      segmentsIn(directory, names).pipe(
        mergeMap((segments) => readLog(handles, directory, identity, segments, slot?.durable ?? 0)),
        mergeMap((log) => forkJoin([of(slot), of(names), of(log), snapshotOf(handles, directory, identity, log.whole)])),
      ),
    ),
    mergeMap(([slot, names, log, snapshot]) => {
      const hardState = reconcile(log.whole, log.torn, slot)
      if (either.isLeft(hardState)) return refuse(corrupt(voteFile(directory), 0, hardState.left))
      const { segment, fd, highest, former, whole, wholeTo: end, torn, bytes } = log
      const size = torn ? end : bytes.length
      const recovered = { ...whole, ...hardState.right }
      const logged = { currentTerm: whole.currentTerm, votedFor: whole.votedFor }
      const slotIsCurrent = slot !== null && isSame(recovered, whole) && isSame(recovered, slot.hardState)
      return handles.openDurable(voteFile(directory), constants.O_RDWR | constants.O_CREAT).pipe(
        whileWriting(voteFile(directory)),
        mergeMap((voteFd) =>
          concat(
            repair(handles, directory, log),
            removeOthers(handles, directory, names, snapshot, notify),
            of({ recovered, logged, slotIsCurrent, segment, fd, end, size, highest, former, slot, voteFd, snapshot }),
          ),
        ),
      )
    }),
  )

const readVote = (handles: Handles, directory: string, identity: Identity): Observable<Slot | null> =>
  readWhole(handles, voteFile(directory)).pipe(
    map((file) => readSlots(file, identity)),
    catchError((error: unknown) => (hasCode(error, 'ENOENT') ? of(null) : throwError(() => error))),
    whileReading(voteFile(directory)),
  )

const namesIn = (handles: Handles, directory: string): Observable<ReadonlyArray<string>> =>
  handles.call<string[]>((fs, done) => fs.readdir(directory, done)).pipe(whileReading(directory))

const snapshotOf = (
  handles: Handles,
  directory: string,
  identity: Identity,
  { snapshot, log }: Replayed,
): Observable<SnapshotFile | null> => (snapshot === null ? of(null) : openSnapshot(handles, directory, identity, snapshot, log.base))

/** A crash left them. Each was being stored, or was about to be removed. */
const removeOthers = (
  handles: Handles,
  directory: string,
  names: ReadonlyArray<string>,
  current: SnapshotFile | null,
  notify: Notify,
): Observable<never> =>
  from(snapshotsAmong(names)).pipe(
    concatMap((ref) => (ref === current?.ref ? EMPTY : removeFile(handles, snapshotFile(directory, ref), notify))),
  )

/**
 * The last write is written again before the sync. After a failed sync, its pages may look clean in memory and still
 * not be on disk; a sync alone would then report success. Earlier writes need no such care: each was synced before the
 * next one began.
 */
const repair = (handles: Handles, directory: string, log: LogEnd): Observable<never> => {
  const { segment, fd, bytes, wholeFrom, wholeTo, torn, unborn } = log
  const truncate = handles.call((fs, done) => fs.ftruncate(fd, wholeTo, done))
  const unlink = handles.call((fs, done) => fs.unlink(segmentFile(directory, unborn ?? 0), done))
  return concat(
    torn ? truncate : EMPTY,
    handles.write(fd, bytes.subarray(wholeFrom, wholeTo), wholeFrom),
    handles.fsync(fd),
    unborn === null ? EMPTY : unlink,
    handles.fsyncDirectory(directory),
  ).pipe(ignoreElements(), whileWriting(segmentFile(directory, segment)))
}
