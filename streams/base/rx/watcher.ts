import { Subscription, throwError } from 'rxjs'
import { apart } from '../asyncContext.js'

/** Takes values and their end: RxJS's `Subscriber`, or a `Watcher`. */
export interface Listener<T> {
  next(value: T): void
  complete(): void
}

/** The error has no handler, so RxJS reports it later, outside of this call. */
const reportUnhandled = (error: unknown): void => void throwError((): unknown => error).subscribe()

/** Ends subscriptions. A `finalize` of a user may throw, which must not keep the caller from ending the others. */
export const tearDownSafely = (tearDown: () => void): void => {
  try {
    tearDown()
  } catch (error) {
    reportUnhandled(error)
  }
}

/** Notifies a subscriber of the program. Neither its error nor its `enterWith` reaches the next one. */
export const notifySafely = (notify: () => void): void => tearDownSafely(() => apart(notify))

export const completeSafely = (listener: Pick<Listener<never>, 'complete'>): void => tearDownSafely(() => listener.complete())

/**
 * The subscription of one function. It costs one object, and one call per value; RxJS makes four of each. Use it for
 * values that come many thousand times a second.
 */
export class Watcher<T> extends Subscription implements Listener<T> {
  constructor(private readonly onValue: (value: T) => void) {
    super()
  }

  next(value: T): void {
    if (this.closed) return
    try {
      this.onValue(value)
    } catch (error) {
      reportUnhandled(error)
    }
  }

  complete(): void {
    this.unsubscribe()
  }
}
