import {
  AsyncSubject,
  catchError,
  concat,
  defer,
  EMPTY,
  forkJoin,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type MonoTypeOperatorFunction,
  Observable,
  type Observer,
  of,
  repeat,
  ReplaySubject,
  type SchedulerLike,
  takeUntil,
  throwError,
  timer,
} from 'rxjs'
import type { Recovered } from '../../../src/raft/state/server.js'
import { refuse } from '../refuse.js'
import { givingUp, type RetryingStorage } from '../runningStorage.js'
import type { OpenStorage } from '../storage.js'
import { failIfDeleted } from './deletion.js'
import { isFull, storageError } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { presentFormat } from './formats.js'
import { type Handles, handlesOn } from './handles.js'
import { healIdentity } from './healIdentity.js'
import { type Identity, identityIn } from './identity.js'
import { readLastRuns, writeLastRuns } from './lastRuns.js'
import { lastly } from './lastly.js'
import { identityFile, runsFile } from './layout.js'
import type { DiskNotice } from './notice.js'
import { DirectoryLock } from './directoryLock.js'
import { quietTimer } from './quietTimer.js'
import { raiseFormat } from './raiseFormat.js'
import { type Found, recover } from './recover.js'
import { snapshotAgainMs, waitingForSpace, writeAgainMs } from './freeSpace.js'
import { randomHex } from './randomHex.js'
import type { Calls } from './calls.js'
import { serialQueues } from './serialQueue.js'
import { SnapshotFiles } from './snapshotFiles.js'
import { Writer } from './writer.js'

/**
 * The options of `diskStorage`.
 *
 * @example
 * import fs from 'node:fs'
 *
 * // A file system for a test: no file can be renamed.
 * const fileSystem: DiskOptions['fileSystem'] = { ...fs, O_DSYNC: 0, rename: (_from, _to, done) => done(new Error('no rename')) }
 * const sizes = { segmentBytes: 16 << 20, growBytes: 1 << 18 }
 * const notify: DiskOptions['notify'] = ({ message }) => alarm(message)
 * diskStorage('./data/n1', { id: 'n1', clusterId: 'demo', ...sizes, markAfterMs: 50, scheduler, fileSystem, notify })
 */
export interface DiskOptions {
  /** The server that the data must belong to; otherwise opening fails with `WrongIdentity`. Default: any server. */
  readonly id?: string
  /** The cluster that the data must belong to; otherwise opening fails with `WrongIdentity`. Default: any cluster. */
  readonly clusterId?: string
  /** A segment of this size is followed by a new one. At most 1 GiB. Default 64 MiB. */
  readonly segmentBytes?: number
  /**
   * The number of zeros by which a segment's file grows at a time. Larger steps make most syncs cheaper; 1 adds no
   * zeros. Default 1 MiB.
   */
  readonly growBytes?: number
  /**
   * After this time without a write, the storage records how far the log is durable. A start uses that mark to tell
   * damage from a torn write. Default 100.
   */
  readonly markAfterMs?: number
  /** The scheduler of that timer. Default: the host's timer, which does not keep the process alive. */
  readonly scheduler?: SchedulerLike
  /** The functions that reach the files. A test can inject failures with them. Default: `node:fs`. */
  readonly fileSystem?: FileSystem
  /** Called with each notice for the operator that does not stop the server. Default: it is ignored. */
  readonly notify?: (notice: DiskNotice) => void
}

/**
 * A data directory that is open.
 *
 * @example
 * diskStorage('./data/n1').open().subscribe((disk: OpenDisk) => {
 *   console.log(disk.identity.id, disk.recovered.currentTerm, disk.sizeBytes())
 *   disk.close().subscribe()
 * })
 */
export interface OpenDisk extends OpenStorage {
  /** The server that the data belongs to. */
  readonly identity: Identity
  readonly path: string
  /** The file system that has this path. Default: `node:fs`. */
  readonly fileSystem?: FileSystem
  /**
   * Writes a batch. Acts when it is called, and completes when the batch would survive a power loss. Unsubscribing ends
   * only the wait, not the write.
   */
  write(batch: Parameters<OpenStorage['write']>[0]): Observable<never>
  /**
   * Finishes the write in flight, then closes the files and unlocks the directory. A write that waits for space or for
   * a file descriptor fails instead.
   */
  close(): Observable<never>
}

/** With `waits` false, a write that finds no space on the disk fails at once. */
type Opening = DiskOptions & { readonly waits?: boolean }

/** Opens a directory that is being made. It has no identity file yet, so `identity` is given. */
export const openWithoutIdentity = (directory: string, identity: Identity, fileSystem: FileSystem): Observable<OpenDisk> =>
  openWith(
    { directory, group: identity.group ?? 0, lock: new DirectoryLock(directory) },
    () => of(identity),
    () => of(presentFormat),
    { fileSystem, waits: false },
  )

/** The directory of a group, and the lock of the data directory that it belongs to. */
export interface GroupLocation {
  readonly directory: string
  readonly group: number
  readonly lock: DirectoryLock
}

/** Opens a directory that is complete. */
export const openDirectory = (location: GroupLocation, options: DiskOptions): Observable<OpenDisk> =>
  openWith(location, (handles) => identityIn(handles, location.directory), healIdentity, options)

const openWith = (
  { directory, group, lock }: GroupLocation,
  identify: (handles: Handles) => Observable<Identity>,
  heal: typeof healIdentity,
  options: Opening,
): Observable<OpenDisk> =>
  new Observable((subscriber) => {
    const { fileSystem = nodeFileSystem } = options
    const handles = handlesOn(fileSystem, options.notify)
    const opening = concat(lock.enter(handles, group), identify(handles))
      .pipe(
        mergeMap((identity) =>
          concat(
            checkOwner(directory, identity, group, options),
            lock.take(handles),
            forkJoin([recover(handles, directory, identity, options.notify ?? ignore), readLastRuns(handles, directory, identity)]).pipe(
              mergeMap(([found, lastRuns]) =>
                heal(handles, directory, identity, options.notify ?? ignore).pipe(map((format) => ({ ...found, lastRuns, format }))),
              ),
              // Within the step before, the open disk would keep `found`, and with it the log that it began with.
              mergeMap((found) => run(handles, { directory, lock }, identity, found, options)),
            ),
          ),
        ),
        lastly(() => handles.release()),
      )
      .subscribe(subscriber)
    return () => {
      opening.unsubscribe()
      handles.release()
    }
  })

const ignore = (): void => undefined

/** Emits the open disk, and completes when that is closed. */
const run = (
  handles: Handles,
  { directory, lock }: Omit<GroupLocation, 'group'>,
  identity: Identity,
  found: Found & Required<Pick<Recovered, 'lastRuns'>> & { readonly format: number },
  { segmentBytes = 64 << 20, growBytes = 1 << 20, markAfterMs = 100, scheduler, notify = ignore, waits = true }: Opening,
): Observable<OpenDisk> => {
  const {
    recovered: { currentTerm, votedFor, log, commitIndex, snapshot },
    slotIsCurrent,
    lastRuns,
  } = found
  const began = { nonce: randomHex(16), found: found.recovered.write }
  const after = (ms: number): Observable<unknown> => (scheduler === undefined ? quietTimer(ms) : timer(ms, scheduler))
  const newRow = serialQueues()
  const closing$ = new ReplaySubject<null>(1)
  if (!waits) closing$.next(null)
  const waitForSpace = waitingForSpace(notify, () => after(writeAgainMs), closing$)
  const waitLonger = waitingForSpace(notify, (tries) => after(snapshotAgainMs(tries)), closing$)
  const idle$ = after(markAfterMs)
  const row = newRow()
  const writer = new Writer(handles, found, { directory, identity, segmentBytes, growBytes, idle$, row, notify, waitForSpace })
  const files = new SnapshotFiles(handles, directory, identity, found.snapshot, newRow(), notify, waitLonger)
  const remembering = newRow()
  const closed$ = new AsyncSubject<never>()
  let closing = false
  let isFormer = found.format < presentFormat
  const raise = (): Observable<never> =>
    raiseFormat(handles, directory, identity, presentFormat).pipe(waitForSpace(identityFile(directory)))
  const retries = retriesOf(handles, closing$)
  const disk: OpenDisk & RetryingStorage = {
    identity,
    path: directory,
    fileSystem: handles.fileSystem,
    recovered: { incarnation: identity.incarnation, currentTerm, votedFor, log, commitIndex, snapshot, lastRuns },
    write: (batch) => {
      if (lock.isOverdue) row(() => lock.failIfLost$)
      if (isFormer) row(raise)
      isFormer = false
      return writer.append(batch)
    },
    run: () => ({ ...began, ...writer.progress }),
    remember: (runs) => remembering(() => writeLastRuns(handles, directory, identity, runs).pipe(waitForSpace(runsFile(directory)))),
    snapshots: {
      store: (piece) => files.store(piece),
      read: (ref, offset, maxBytes) => files.read(ref, offset, maxBytes),
      discard: (refs) => files.discard(refs),
    },
    sizeBytes: () => writer.bytes + files.bytes,
    [givingUp]: retries.givingUp,
    close: () => {
      retries.stop()
      if (!closing)
        concat(
          files.whenIdle().pipe(catchError(() => EMPTY)),
          writer.mark().pipe(catchError(() => EMPTY)),
          defer(() => handles.release()),
        ).subscribe(closed$)
      closing = true
      return closed$
    },
  }
  const ended$ = merge(closed$, failWhenLost(handles.fileSystem, writer, lock).pipe(takeUntil(closing$)))
  return concat(slotIsCurrent ? EMPTY : writer.updateCopies({ currentTerm, votedFor }), writer.begin(), writer.forget(), of(disk), ended$)
}

/** The time between two looks at the files and the lock. */
const lookAgainMs = 1_000

/** The files come first, because their error says more about a directory that was deleted with its lock. */
const failWhenLost = (fileSystem: FileSystem, writer: Writer, lock: DirectoryLock): Observable<never> => {
  if (fileSystem.isShared === false) return EMPTY
  const failIfDeleted$ = fileSystem === nodeFileSystem ? failIfDeleted(() => writer.openFiles) : EMPTY
  return concat(quietTimer(lookAgainMs).pipe(ignoreElements()), failIfDeleted$, lock.failIfLost$).pipe(repeat())
}

const checkOwner = (
  directory: string,
  identity: Identity,
  group: number,
  { id = identity.id, clusterId = identity.clusterId }: DiskOptions,
): Observable<never> => {
  const wrong = (message: string): Observable<never> => refuse(storageError('WrongIdentity', `${directory} ${message}`))
  if (id !== identity.id || clusterId !== identity.clusterId)
    return wrong(
      `holds server ${identity.id} of cluster ${identity.clusterId}, and it was opened for server ${id} of cluster ${clusterId}. ${id === identity.id ? `If it is the right directory, set the cluster to ${identity.clusterId}.` : 'Give each server its own directory, or correct its name.'}`,
    )
  const { group: found = 0 } = identity
  return found === group
    ? EMPTY
    : wrong(`holds group ${found}, and it was opened for group ${group}. Open the data directory that it lies in.`)
}

/** Ends the retries of an open disk: those that wait for space, and those that wait for a file descriptor. */
interface Retries {
  readonly stop: () => void
  /** Also stops the retries. Such a write was not acknowledged, so giving it up does not fail the closing server. */
  readonly givingUp: MonoTypeOperatorFunction<unknown>
}

/** The waits for space end when `closing$` emits. */
const retriesOf = (calls: Calls, closing$: Observer<null>): Retries => {
  const stop = (): void => {
    closing$.next(null)
    calls.stopWaiting()
  }
  return {
    stop,
    givingUp: (write$) => {
      stop()
      return write$.pipe(catchError((error: unknown) => (isFull(error) || calls.hasGivenUp ? EMPTY : throwError(() => error))))
    },
  }
}
