import { catchError, defer, map, type Observable, of, throwError } from 'rxjs'
import { hasCode, whileReading } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, handlesOn, readWhole } from './handles.js'
import { lastly } from './lastly.js'
import { replaceFile } from './replaceFile.js'

/** A small file in a data directory, beside the log. */
export interface TextFile {
  readonly path: string
  /** Emits null if the file is missing. */
  readonly read: () => Observable<string | null>
  /** Completes when the text would survive a power loss. */
  readonly write: (text: string) => Observable<never>
}

/** Releases the handles when the work ends. */
export const using = <A>(fileSystem: FileSystem, work: (handles: Handles) => Observable<A>): Observable<A> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    return work(handles).pipe(lastly(() => handles.release()))
  })

export const textFile = (path: string, fileSystem: FileSystem = nodeFileSystem): TextFile => ({
  path,
  read: () =>
    using(fileSystem, (handles) => readWhole(handles, path)).pipe(
      map((bytes) => bytes.toString()),
      catchError((error: unknown) => (hasCode(error, 'ENOENT') ? of(null) : throwError(() => error))),
      whileReading(path),
    ),
  write: (text) => using(fileSystem, (handles) => replaceFile(handles, path, Buffer.from(text))),
})
