import { catchError, concat, defer, EMPTY, ignoreElements, type Observable } from 'rxjs'
import { hasCode, messageOf } from './errors.js'
import type { Handles } from './handles.js'
import type { Notify } from './notice.js'

/**
 * Removes a file that is not needed any more, and then does `next`. If it cannot be removed, that is reported, and
 * `next` is left out: a server does not stop for a file too many. If the name comes back after a power loss, the next
 * opening removes it again.
 */
export const removeFile = (
  handles: Handles,
  path: string,
  notify: Notify,
  next: () => Observable<never> = () => EMPTY,
): Observable<never> =>
  defer(() => {
    let isGone = true
    const removed = handles
      .call((fs, done) => fs.unlink(path, done))
      .pipe(
        ignoreElements(),
        catchError((error: unknown) => {
          isGone = hasCode(error, 'ENOENT')
          if (!isGone) notify({ _tag: 'NotRemoved', message: sentence(path, messageOf(error)) })
          return EMPTY
        }),
      )
    return concat(
      removed,
      defer(() => (isGone ? next() : EMPTY)),
    )
  })

const sentence = (path: string, reason: string): string =>
  `${path} is not needed any more, and cannot be removed (${reason}). Allow this server to remove files there: it tries again with the next snapshot, and at the next start.`
