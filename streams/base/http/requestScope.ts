import type { ServerResponse } from 'node:http'
import type { Observable, Observer, Subscription } from 'rxjs'
import { problem } from './answer.js'
import type { ReportBug } from './bugs.js'
import type { Handle } from './pipelining.js'

/*
 * An error in one request ends that request, and nothing else. All work for a request runs in its scope: in the
 * handler, in `guarded`, or in `subscribeFor`. What that work throws becomes the event `error` of the response.
 */

const failed = problem(500, 'InternalError', 'The server failed at this request, and its log says why. A write may have been done.')

/** Gives each request its scope. A response that has begun is broken off, so that its client notices. */
export const scoped =
  (reportBug: ReportBug, handle: Handle): Handle =>
  (req, res) => {
    res.on('error', (error) => {
      reportBug(error)
      if (res.headersSent) res.destroy()
      else res.writeHead(failed.status, { ...failed.headers, connection: 'close' }).end(failed.body)
    })
    guarded(res, () => handle(req, res))
  }

/** Runs work for a request that comes after its handler has returned. */
export const guarded = (res: ServerResponse, work: () => void): void => {
  try {
    work()
  } catch (error) {
    res.emit('error', error)
  }
}

/** Subscribes for a request, until its response is closed. */
export const subscribeFor = <T>(
  res: ServerResponse,
  value$: Observable<T>,
  observer: Partial<Observer<T>> | ((value: T) => void),
): Subscription => {
  const { next, error, complete }: Partial<Observer<T>> = typeof observer === 'function' ? { next: observer } : observer
  const subscription = value$.subscribe({
    next: (value) => guarded(res, () => next?.(value)),
    error: (why: unknown) => guarded(res, () => (error === undefined ? res.emit('error', why) : error(why))),
    complete: () => complete && guarded(res, complete),
  })
  if (!subscription.closed) res.on('close', () => subscription.unsubscribe())
  return subscription
}
