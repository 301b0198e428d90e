import { Subscription, throwError } from 'rxjs'

/** Takes values and their end: RxJS's `Subscriber`, or a `Watcher`. */
export interface Listener<T> {
  next(value: T): void
  complete(): void
}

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
      // The error has no handler, so RxJS reports it later, outside of this call.
      throwError((): unknown => error).subscribe()
    }
  }

  complete(): void {
    this.unsubscribe()
  }
}
