import { crc32 } from 'node:zlib'
import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  endWith,
  finalize,
  ignoreElements,
  map,
  type Observable,
  of,
  repeat,
  takeWhile,
  throwError,
} from 'rxjs'
import { hasCode } from '../../../storage/disk/errors.js'
import { type FileSystem, nodeFileSystem } from '../../../storage/disk/fileSystem.js'
import { type Handles, sizeOf } from '../../../storage/disk/handles.js'
import { using } from '../../../storage/disk/textFile.js'
import type { StreamedSnapshot } from '../../../storage/streamedSnapshot.js'
import type { StoredBytes } from './readInPieces.js'

/** The file of a restart snapshot: its bytes, and then their CRC-32. It is written as a draft, and then renamed. */
export interface RestartFile {
  readonly path: string
  readonly exists: () => Observable<boolean>
  /** The read of the last bytes fails if any byte is damaged. So `use` must read all bytes before it relies on one. */
  readonly read: <T>(use: (bytes: StoredBytes) => Observable<T>) => Observable<T>
  readonly write: (next$: StreamedSnapshot['next$']) => Observable<never>
  readonly remove: () => Observable<never>
  readonly removeDraft: () => Observable<never>
}

const checksumBytes = 4

const bytesOfChecksum = (checksum: number): Buffer => Buffer.from(checksum.toString(16).padStart(2 * checksumBytes, '0'), 'hex')

export const restartFile = (path: string, fileSystem: FileSystem = nodeFileSystem): RestartFile => {
  const draft = `${path}.new`
  /** A deadline or a kill may end the work at any moment, and must close its file too. */
  const withHandles = <T>(work: (handles: Handles) => Observable<T>): Observable<T> =>
    using(fileSystem, (handles) => work(handles).pipe(finalize(() => handles.release())))
  const unlink = (file: string): Observable<never> =>
    withHandles((handles) => handles.call((fs, done) => fs.unlink(file, done))).pipe(
      ignoreElements(),
      catchError((error: unknown) => (hasCode(error, 'ENOENT') ? EMPTY : throwError(() => error))),
    )
  return {
    path,
    exists: () =>
      withHandles((handles) => handles.open(path, 'r')).pipe(
        map(() => true),
        catchError((error: unknown) => of(!hasCode(error, 'ENOENT'))),
      ),
    read: (use) =>
      withHandles((handles) =>
        handles
          .open(path, 'r')
          .pipe(concatMap((fd) => sizeOf(handles, fd).pipe(concatMap((size) => use(checkedBytes(handles, fd, size)))))),
      ),
    // The directory needs no sync: after a power loss the former file serves as well, and so does none.
    write: (next$) =>
      withHandles((handles) =>
        concat(
          handles.open(draft, 'w').pipe(concatMap((fd) => concat(writePieces(handles, fd, next$), handles.fsync(fd), handles.close(fd)))),
          handles.call((fs, done) => fs.rename(draft, path, done)).pipe(ignoreElements()),
        ),
      ),
    remove: () => unlink(path),
    removeDraft: () => unlink(draft),
  }
}

const writePieces = (handles: Handles, fd: number, next$: StreamedSnapshot['next$']): Observable<never> => {
  let checksum = 0
  let end = 0
  const append = (data: Uint8Array): Observable<never> => {
    if (data.length === 0) return EMPTY
    checksum = crc32(data, checksum)
    end += data.length
    return handles.write(fd, data, end - data.length)
  }
  const pieces$ = next$.pipe(
    concatMap(({ data, last }) => append(data).pipe(endWith(last))),
    repeat(),
    takeWhile((isLast) => !isLast),
    ignoreElements(),
  )
  return concat(
    pieces$,
    defer(() => append(bytesOfChecksum(checksum))),
  )
}

const checkedBytes = (handles: Handles, fd: number, fileBytes: number): StoredBytes => {
  const size = fileBytes - checksumBytes
  let checksum = 0
  const read = (offset: number, length: number): Observable<Uint8Array> => {
    const bytes = new Uint8Array(length + checksumBytes)
    const check = (piece: Uint8Array): Uint8Array => {
      checksum = crc32(piece, checksum)
      if (offset + length === size && !bytesOfChecksum(checksum).equals(bytes.subarray(length))) throw new Error('Its checksum is wrong.')
      return piece
    }
    return handles.read(fd, bytes, offset, bytes.length).pipe(ignoreElements(), endWith(bytes.subarray(0, length)), map(check))
  }
  return { size, read }
}
