import { isDeepStrictEqual } from 'node:util'
import { catchError, concat, defer, EMPTY, forkJoin, mergeMap, type Observable, of } from 'rxjs'
import { messageOf } from './errors.js'
import { readHead } from './formats.js'
import { type Handles, readWhole } from './handles.js'
import { decodeIdentity, encodeIdentity, encodeIdentityCopy, type Identity, identityBytesIn } from './identity.js'
import { identityCopy, identityFile } from './layout.js'
import type { Notify } from './notice.js'
import { raiseFormat } from './raiseFormat.js'
import { replaceFile } from './replaceFile.js'

/**
 * The identity stands in two files. If one of them is damaged, this writes it again from the other one. Call it when
 * the log was found to belong to `identity`. A server does not stop if it cannot write that file. Emits the format of
 * the directory, the lower one if the files differ.
 */
export const healIdentity = (handles: Handles, directory: string, identity: Identity, notify: Notify): Observable<number> => {
  const [path, copyPath] = [identityFile(directory), identityCopy(directory)]
  const report = (damaged: string, outcome: string): Observable<never> =>
    defer(() => {
      notify({ _tag: 'IdentityDamaged', message: `${damaged} was damaged, and the server has a second copy. ${outcome} Check the disk.` })
      return EMPTY
    })
  const heal = (damaged: string, bytes: Uint8Array): Observable<never> =>
    concat(replaceFile(handles, damaged, bytes), report(damaged, 'It is written again, and nothing is lost.')).pipe(
      catchError((error: unknown) => report(damaged, `It could not be written again (${messageOf(error)}).`)),
    )
  return forkJoin([contentsOf(handles, path), contentsOf(handles, copyPath)]).pipe(
    mergeMap(([file, copy]) => {
      const good = file !== null && isDeepStrictEqual(decodeIdentity(file), identity) ? file : null
      const copied = copy === null ? null : identityBytesIn(copy)
      const formats = [good, copied].flatMap((bytes) => (bytes === null ? [] : [readHead(bytes, 'data').format]))
      if (formats.length === 0) return of(0) // They were read a moment ago, so this passes.
      const [lowest, format] = [Math.min(...formats), Math.max(...formats)]
      return concat(
        good === null ? heal(path, encodeIdentity(identity, format)) : EMPTY,
        copy !== null && copied === null ? heal(copyPath, encodeIdentityCopy(identity, format)) : EMPTY,
        // An older version made this directory, or a crash came before the last step of `bootstrap` or `raiseFormat`.
        copy === null || lowest < format ? raiseFormat(handles, directory, identity, format).pipe(catchError(() => EMPTY)) : EMPTY,
        of(lowest),
      )
    }),
  )
}

/** Null if there is no such file, or if it cannot be read. */
const contentsOf = (handles: Handles, path: string): Observable<Buffer | null> => readWhole(handles, path).pipe(catchError(() => of(null)))
