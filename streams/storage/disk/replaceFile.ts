import { catchError, concat, defer, ignoreElements, mergeMap, type Observable, throwError } from 'rxjs'
import { dirname } from 'node:path'
import { whileWriting } from './errors.js'
import type { Handles } from './handles.js'

/** Gives a small file new contents. Completes when they would survive a power loss. Until then the former ones do. */
export const replaceFile = (handles: Handles, path: string, bytes: Uint8Array): Observable<never> => {
  const temporary = `${path}.new`
  return concat(
    handles.open(temporary, 'w').pipe(
      mergeMap((fd) =>
        concat(handles.write(fd, bytes, 0), handles.fsync(fd), handles.close(fd)).pipe(
          // It may be tried again, so no file stays open.
          catchError((error: unknown) =>
            concat(
              handles.close(fd),
              throwError(() => error),
            ),
          ),
        ),
      ),
    ),
    defer(() => handles.call((fs, done) => fs.rename(temporary, path, done))).pipe(ignoreElements()),
    handles.fsyncDirectory(dirname(path)),
  ).pipe(whileWriting(path))
}
