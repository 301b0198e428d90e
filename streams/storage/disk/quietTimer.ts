import { Observable } from 'rxjs'

/** Like `timer`, but does not keep the process alive. */
export const quietTimer = (ms: number): Observable<unknown> =>
  new Observable((subscriber) => {
    const timeout = setTimeout(() => {
      subscriber.next(null)
      subscriber.complete()
    }, ms).unref()
    return () => clearTimeout(timeout)
  })
