import { catchError, concat, concatMap, defer, EMPTY, from, mergeMap, type Observable, throwError } from 'rxjs'
import type { StoreSnapshot } from '../../../src/raft/effect.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import type { SnapshotRef } from '../../../src/raft/ids.js'
import { isFull, whileWriting } from './errors.js'
import type { Handles } from './handles.js'
import type { Identity } from './identity.js'
import { snapshotFile } from './layout.js'
import type { Notify } from './notice.js'
import { removeFile } from './removal.js'
import type { WaitForSpace } from './freeSpace.js'
import type { SerialQueue } from './serialQueue.js'
import { blockOrigin, encodeHeader, fileBytes } from './snapshotFormat.js'
import { readRange, type SnapshotFile } from './snapshotReader.js'
import { SnapshotWriter } from './snapshotWriter.js'

/** A snapshot that is still incomplete. */
interface Unfinished {
  readonly path: string
  readonly fd: number
  readonly headerBytes: number
  readonly writer: SnapshotWriter
}

/** One sync of gigabytes would keep the disk from the log for seconds. */
const syncEveryBytes = 16 << 20

/** The snapshots of a data directory (§7). Each has a file of its own, which stays open while it may be read. */
export class SnapshotFiles {
  private readonly whole = new Map<SnapshotRef, SnapshotFile>()
  private readonly unfinished = new Map<SnapshotRef, Unfinished>()
  /** Files that could not be removed. It is tried again with the next ones. */
  private left = new Set<string>()

  constructor(
    private readonly handles: Handles,
    private readonly directory: string,
    private readonly identity: Identity,
    /** The snapshot that the log continues. */
    current: SnapshotFile | null,
    private readonly row: SerialQueue,
    private readonly notify: Notify,
    private readonly waitForSpace: WaitForSpace,
  ) {
    if (current !== null) this.whole.set(current.ref, current)
  }

  get bytes(): number {
    let sum = 0
    for (const { headerBytes, size } of this.whole.values()) sum += fileBytes(headerBytes, size)
    for (const { writer } of this.unfinished.values()) sum += writer.end
    return sum
  }

  store(piece: StoreSnapshot): Observable<never> {
    return this.row(() => (piece.offset > 0 ? this.goOn(piece) : piece.from === null ? this.storeOwn(piece) : this.begin(piece)))
  }

  read(ref: SnapshotRef, offset: number, maxBytes: number): Observable<Uint8Array> {
    return this.row(() => {
      const file = this.whole.get(ref)
      if (file === undefined || offset > file.size)
        throw new InvariantViolation('what is read of a snapshot is stored', `snapshot ${ref} from byte ${offset}`)
      return readRange(this.handles, file, offset, maxBytes)
    })
  }

  discard(refs: ReadonlyArray<SnapshotRef>): Observable<never> {
    return this.row(() =>
      concat(from([...this.left]).pipe(concatMap((path) => this.unlink(path))), from(refs).pipe(concatMap((ref) => this.remove(ref)))),
    )
  }

  /** Completes when all earlier work has ended. */
  whenIdle(): Observable<never> {
    return this.row(() => EMPTY)
  }

  /**
   * A snapshot of this server's own comes in one piece. If the disk has no space for it, its file gives up its space to
   * the log, and it is written again later.
   */
  private storeOwn(piece: StoreSnapshot): Observable<never> {
    return this.begin(piece).pipe(
      catchError((error: unknown) =>
        concat(
          isFull(error) ? this.remove(piece.ref) : EMPTY,
          throwError(() => error),
        ),
      ),
      this.waitForSpace(snapshotFile(this.directory, piece.ref), 'this server stores no snapshot, and keeps its whole log'),
    )
  }

  private begin(piece: StoreSnapshot): Observable<never> {
    const { handles, directory, identity } = this
    const { ref, base } = piece
    const path = snapshotFile(directory, ref)
    const header = encodeHeader(identity, ref, base)
    return concat(
      this.remove(ref),
      handles.open(path, 'w+').pipe(
        mergeMap((fd) => {
          const writer = new SnapshotWriter(handles, fd, blockOrigin(identity, ref), header.length)
          this.unfinished.set(ref, { path, fd, headerBytes: header.length, writer })
          return concat(handles.write(fd, header, 0), this.goOn(piece))
        }),
        whileWriting(path),
      ),
    )
  }

  private goOn({ ref, offset, data, last }: StoreSnapshot): Observable<never> {
    return defer(() => {
      const { handles, directory, identity } = this
      const unfinished = this.unfinished.get(ref)
      if (unfinished?.writer.size !== offset)
        throw new InvariantViolation('a piece of a snapshot continues the last one', `snapshot ${ref} at byte ${offset}`)
      const { path, fd, headerBytes, writer } = unfinished
      // The contents become durable before the name. So a snapshot under its name is complete.
      const finish = concat(
        handles.fsync(fd),
        handles.fsyncDirectory(directory),
        defer(() => {
          this.unfinished.delete(ref)
          this.whole.set(ref, { ref, size: writer.size, path, fd, origin: blockOrigin(identity, ref), headerBytes })
          return EMPTY
        }),
      )
      const isSyncDue = Math.floor((offset + data.length) / syncEveryBytes) > Math.floor(offset / syncEveryBytes)
      return concat(writer.add(data, last), last ? finish : isSyncDue ? handles.fsync(fd) : EMPTY).pipe(whileWriting(path))
    })
  }

  private remove(ref: SnapshotRef): Observable<never> {
    return defer(() => {
      const file = this.whole.get(ref) ?? this.unfinished.get(ref)
      if (file === undefined) return EMPTY
      this.whole.delete(ref)
      this.unfinished.delete(ref)
      return concat(this.handles.close(file.fd), this.unlink(file.path))
    })
  }

  private unlink(path: string): Observable<never> {
    return defer(() => {
      this.left.add(path)
      return removeFile(this.handles, path, this.notify, () => {
        this.left.delete(path)
        return EMPTY
      })
    })
  }
}
