import { join } from 'node:path'
import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  finalize,
  forkJoin,
  from,
  ignoreElements,
  mergeMap,
  type Observable,
  range,
  throwError,
} from 'rxjs'
import { hasCode, whileReading, whileWriting } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { directoryMode, type Handles, handlesOn, sizeOf } from './handles.js'

/** The part of a file that is in memory at a time. */
const pieceBytes = 1 << 20

/** Copies the files of a directory, if there is one. Completes when the copy would survive a power loss. */
export const copyFiles = (source: string, target: string, fileSystem: FileSystem, ofSource = nodeFileSystem): Observable<never> =>
  defer(() => {
    const [reading, writing] = [handlesOn(ofSource), handlesOn(fileSystem)]
    const names$ = reading
      .call<string[]>((fs, done) => fs.readdir(source, done))
      .pipe(
        catchError((error: unknown) => (hasCode(error, 'ENOENT') ? EMPTY : throwError(() => error))),
        whileReading(source),
      )
    const copy = (names: ReadonlyArray<string>): Observable<never> =>
      concat(
        writing.call((fs, done) => fs.mkdir(target, { recursive: true, mode: directoryMode }, done)).pipe(ignoreElements()),
        from(names).pipe(concatMap((name) => copyFile(reading, join(source, name), writing, join(target, name)))),
        writing.fsyncDirectory(target),
      ).pipe(whileWriting(target))
    return names$.pipe(
      mergeMap(copy),
      finalize(() => [reading, writing].forEach((handles) => handles.release())),
    )
  })

const copyFile = (reading: Handles, source: string, writing: Handles, target: string): Observable<never> =>
  forkJoin([reading.open(source, 'r').pipe(whileReading(source)), writing.open(target, 'wx')]).pipe(
    mergeMap(([old, made]) => {
      const copyPiece = (at: number, size: number): Observable<never> => {
        const piece = Buffer.allocUnsafe(Math.min(pieceBytes, size - at))
        return concat(reading.read(old, piece, at).pipe(ignoreElements(), whileReading(source)), writing.write(made, piece, at))
      }
      const pieces$ = sizeOf(reading, old).pipe(
        mergeMap((size) => range(0, Math.ceil(size / pieceBytes)).pipe(concatMap((i) => copyPiece(i * pieceBytes, size)))),
      )
      return concat(pieces$, writing.fsync(made), reading.close(old), writing.close(made))
    }),
  )
