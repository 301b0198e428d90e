import { catchError, EMPTY, type MonoTypeOperatorFunction, type Observer, throwError } from 'rxjs'
import type { Calls } from './calls.js'
import { isFull } from './errors.js'

/** Ends the retries of an open disk: those that wait for space, and those that wait for a file descriptor. */
export interface Retries {
  readonly stop: () => void
  /** Also stops the retries. Such a write was not acknowledged, so giving it up does not fail the closing server. */
  readonly givingUp: MonoTypeOperatorFunction<unknown>
}

/** The waits for space end when `closing$` emits. */
export const retriesOf = (calls: Calls, closing$: Observer<null>): Retries => {
  const stop = (): void => {
    closing$.next(null)
    calls.stopWaiting()
  }
  return {
    stop,
    givingUp: (write$) => {
      stop()
      return write$.pipe(catchError((error: unknown) => (isFull(error) || calls.hasGivenUp ? EMPTY : throwError(() => error))))
    },
  }
}
