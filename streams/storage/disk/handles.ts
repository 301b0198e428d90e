import {
  concat,
  concatMap,
  defer,
  EMPTY,
  expand,
  ignoreElements,
  map,
  mergeMap,
  type MonoTypeOperatorFunction,
  type Observable,
  of,
  throwError,
} from 'rxjs'
import { Calls, type Perform } from './calls.js'
import type { FileSystem } from './fileSystem.js'
import type { Notify } from './notice.js'

/** Only the server's own user may read its data. */
export const fileMode = 0o600
export const directoryMode = 0o700

const readBlockBytes = 1 << 20

/** A failure that the operating system did not report as an error. */
const ioError = (message: string): Observable<never> => throwError(() => Object.assign(new Error(message), { code: 'EIO' }))

/** The calls that a storage makes, as streams that act when they are subscribed to. */
export class Handles extends Calls {
  open(path: string, flags: string | number): Observable<number> {
    return this.call<number>((fs, done) =>
      fs.open(path, flags, fileMode, (error, fd) => {
        if (fd !== undefined && !error) this.files.add(fd) // This runs even if the subscriber has left.
        done(error, fd)
      }),
    )
  }

  /** Opens a file for `writeDurably`. `flags` are those of `constants`. */
  openDurable(path: string, flags: number): Observable<number> {
    return this.open(path, flags | this.fileSystem.O_DSYNC)
  }

  close(fd: number): Observable<never> {
    return defer(() => {
      this.files.delete(fd)
      return this.quietly((fs, done) => fs.close(fd, done))
    })
  }

  /** Writes all of `bytes` at `position`, in one call unless the operating system writes less. */
  write(fd: number, bytes: Uint8Array, position: number): Observable<never> {
    return this.callThen<number, never>(
      (fs, done) => fs.write(fd, bytes, 0, bytes.length, position, done),
      (written, subscriber) => {
        if (written === bytes.length) return subscriber.complete()
        const rest$ = written === 0 ? ioError('the disk took none of it') : this.write(fd, bytes.subarray(written), position + written)
        if (!subscriber.closed) rest$.subscribe(subscriber)
      },
    )
  }

  /**
   * Writes all of `bytes` durably: one call if the operating system has `O_DSYNC`, else two. `openDurable` must have
   * opened the file. `untilSpace` may repeat the write, but never the sync.
   */
  writeDurably(fd: number, bytes: Uint8Array, position: number, untilSpace: MonoTypeOperatorFunction<never>): Observable<never> {
    const written = this.write(fd, bytes, position).pipe(untilSpace)
    return this.fileSystem.O_DSYNC === 0 ? concat(written, this.fdatasync(fd)) : written
  }

  /**
   * Fills `target` with the bytes from `position` on, by default from the start of the file. It reads block by block,
   * and emits after each one how many bytes are there.
   */
  read(fd: number, target: Uint8Array, position = 0, blockBytes = readBlockBytes): Observable<number> {
    return of(0).pipe(
      expand((from) =>
        from === target.length
          ? EMPTY
          : this.call<number>((fs, done) =>
              fs.read(fd, target, from, Math.min(blockBytes, target.length - from), position + from, done),
            ).pipe(concatMap((read) => (read > 0 ? of(from + read) : ioError('it became shorter while it was read')))),
      ),
    )
  }

  fsync(fd: number): Observable<never> {
    return this.quietly((fs, done) => fs.fsync(fd, done))
  }

  /** Makes the names in `directory` durable. Windows cannot open directories, and keeps names without this. */
  fsyncDirectory(directory: string): Observable<never> {
    return process.platform === 'win32' ? EMPTY : this.open(directory, 'r').pipe(mergeMap((fd) => concat(this.fsync(fd), this.close(fd))))
  }

  private fdatasync(fd: number): Observable<never> {
    return this.quietly((fs, done) => fs.fdatasync(fd, done))
  }

  private quietly(perform: Perform<unknown>): Observable<never> {
    return this.callThen(perform, (_, subscriber) => subscriber.complete())
  }
}

export const handlesOn = (fileSystem: FileSystem, notify: Notify = () => undefined): Handles => new Handles(fileSystem, notify)

/** The size of an open file, in bytes. */
export const sizeOf = (handles: Handles, fd: number): Observable<number> =>
  handles.call<{ readonly size: number }>((fs, done) => fs.fstat(fd, done)).pipe(map(({ size }) => size))

/** All bytes of the file at `path`. */
export const readWhole = (handles: Handles, path: string): Observable<Buffer> => readStart(handles, path, Infinity)

/** The first `maxBytes` of the file at `path`, or all of a shorter file. */
export const readStart = (handles: Handles, path: string, maxBytes: number): Observable<Buffer> =>
  handles.open(path, 'r').pipe(
    mergeMap((fd) =>
      sizeOf(handles, fd).pipe(
        mergeMap((size) => {
          const bytes = Buffer.alloc(Math.min(size, maxBytes))
          return concat(handles.read(fd, bytes).pipe(ignoreElements()), handles.close(fd), of(bytes))
        }),
      ),
    ),
  )
