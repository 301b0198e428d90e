import { catchError, concat, defer, EMPTY, ignoreElements, last, type Observable, of, type SchedulerLike, tap } from 'rxjs'
import { crc32 } from '../../../../src/crc32.js'
import { encodeUtf8 } from '../../../../src/platform.js'
import { logIndex } from '../../../../src/raft/ids.js'
import type { Server } from '../../../../src/raft/state/server.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { Unarchived } from '../../../../src/products/store/archive/progress.js'
import * as shape from '../../../../src/products/store/format/shape.js'
import type { MachineConfig, ReplicaState } from '../../../../src/products/store/log/replica.js'
import { isRestartSnapshotDue } from '../../../../src/products/store/log/restartPolicy.js'
import { type LineReader, readLineOrRest, readLine } from '../../../../src/values/rows/lineReader.js'
import { describeThrown } from '../../../base/text/thrown.js'
import { nextPiece } from '../../../stateMachine/snapshotInPieces.js'
import type { IndexedSnapshots } from './indexedSnapshots.js'
import { readInPieces } from './readInPieces.js'
import type { RestartFile } from './restartFile.js'

/*
 * A restart snapshot holds a later state than Raft's snapshot, and only this replica's next start reads it. It drops
 * nothing, so followers and readers keep their log, and its loss costs only time.
 *
 *   Raft's snapshot          restart snapshot
 *         S──────────log──────────R─────────▶     a start applies only the entries after R
 *
 * It is removed when Raft's snapshot passes it. So a deleted value leaves it no later than it leaves the log.
 */

const Header = shape.type({ index: shape.number, entry: shape.string, unarchived: Unarchived })

/** Names an entry in the log of one data directory, so that a file from any other log is never used. */
const nameOfEntry = ({ log, incarnation }: Server, index: number): string | null => {
  const entry = log.at(logIndex(index))
  return entry?.kind === 'command' ? [incarnation, entry.term, crc32(entry.command)].join(' ') : null
}

export interface RestartSnapshotsOptions {
  readonly file: RestartFile
  readonly snapshots: IndexedSnapshots
  readonly warn: (message: string) => void
  readonly scheduler: SchedulerLike
}

/** The contents of a restart snapshot. */
export interface Restart {
  readonly replica: ReplicaState
  readonly unarchived: Unarchived
}

type Saved = { readonly _tag: 'None' } | { readonly _tag: 'Unread' } | { readonly _tag: 'UpTo'; readonly index: number }

/** A full or failing disk is left alone for this time. */
const pauseAfterFailureMs = 600_000

/** Reads, writes and removes the file. Subscribe to one of its streams at a time. None of them fails. */
export class RestartSnapshots {
  private saved: Saved = { _tag: 'None' }
  private mayHaveDraft = true
  private restsSince = 0
  private pausedUntil = -Infinity

  constructor(private readonly options: RestartSnapshotsOptions) {}

  get isUnread(): boolean {
    return this.saved._tag === 'Unread'
  }

  open(): Observable<never> {
    const { file, scheduler } = this.options
    this.restsSince = scheduler.now()
    const found$ = file.exists().pipe(tap((exists) => (this.saved = { _tag: exists ? 'Unread' : 'None' })))
    return concat(this.removeDraft(), found$).pipe(ignoreElements())
  }

  /** Emits the contents, or null if the start must begin with Raft's snapshot. */
  read(server: Server, config: MachineConfig): Observable<Restart | null> {
    const { file, snapshots, warn, scheduler } = this.options
    function* parse(reader: LineReader): TimeSliced<Restart | null> {
      const header: unknown = JSON.parse(yield* readLine(reader))
      if (!Header.is(header)) throw new Error('Its first line is damaged.')
      if (header.entry !== nameOfEntry(server, header.index)) return null
      // A replay may heal its rows.
      if (snapshots.mayBeWrong(header.index)) return null
      // The archive then has a gap, which should end at Raft's snapshot and no later.
      if (header.unarchived.some(([, index]) => index <= server.log.base.index)) return null
      const replica = yield* snapshots.restore(reader, header.index, config)
      if ((yield* readLineOrRest(reader)) !== '') throw new Error('It has lines after its end.')
      return { replica, unarchived: header.unarchived }
    }
    return file
      .read((bytes) => readInPieces(bytes, parse, scheduler))
      .pipe(
        last(),
        catchError((error: unknown) => {
          warn(`${file.path} cannot be used, so this start replays the log. Nothing is lost. ${describeThrown(error)}`)
          return of(null)
        }),
        tap((restart) => (this.saved = { _tag: 'UpTo', index: restart?.replica.appliedIndex ?? 0 })),
      )
  }

  /** Gives up the file and takes no other for a while, because the disk is full or the state may be wrong. */
  pause(): void {
    this.pausedUntil = this.options.scheduler.now() + pauseAfterFailureMs
  }

  /** Removes the file if it is useless or unwanted. */
  prune({ log }: Server): Observable<never> {
    const { saved } = this
    if (saved._tag !== 'UpTo' || (saved.index > log.base.index && !this.isPaused)) return EMPTY
    return this.attempt('removed', this.options.file.remove().pipe(tap({ complete: () => (this.saved = { _tag: 'None' }) })))
  }

  isDue({ log }: Server, replica: ReplicaState, isClosing: boolean): boolean {
    const savedIndex = this.saved._tag === 'UpTo' ? this.saved.index : 0
    const restedMs = this.options.scheduler.now() - this.restsSince
    const unindexed = this.options.snapshots.unindexed()
    return !this.isUnread && !this.isPaused && isRestartSnapshotDue({ replica, log, savedIndex, unindexed, restedMs, isClosing })
  }

  write(server: Server, { replica, unarchived }: Restart): Observable<never> {
    const { file, snapshots, scheduler } = this.options
    const index = replica.appliedIndex
    this.mayHaveDraft = true
    const header = { index, entry: nameOfEntry(server, index), unarchived }
    function* pieces(): Generator<Uint8Array, void> {
      yield encodeUtf8(`${JSON.stringify(header)}\n`)
      yield* { [Symbol.iterator]: snapshots.inPieces(replica).pieces }
    }
    const complete = (): void => {
      this.saved = { _tag: 'UpTo', index }
      this.mayHaveDraft = false
      this.restsSince = scheduler.now()
    }
    return concat(this.attempt('written', file.write(nextPiece(pieces(), scheduler)).pipe(tap({ complete }))), this.removeDraft())
  }

  removeDraft(): Observable<never> {
    const removed$ = this.options.file.removeDraft().pipe(tap({ complete: () => (this.mayHaveDraft = false) }))
    return defer(() => (this.mayHaveDraft ? this.attempt('cleaned up', removed$) : EMPTY))
  }

  private get isPaused(): boolean {
    return this.options.scheduler.now() < this.pausedUntil
  }

  private attempt(action: string, work$: Observable<never>): Observable<never> {
    const { file, warn } = this.options
    return work$.pipe(
      catchError((error: unknown) => {
        if (this.isPaused) return EMPTY
        warn(`${file.path} cannot be ${action}. Nothing is lost, but check the disk. ${describeThrown(error)}`)
        this.pause()
        return EMPTY
      }),
    )
  }
}
