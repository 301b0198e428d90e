import { type MonoTypeOperatorFunction, Observable, Subscriber } from 'rxjs'
import { notifySafely } from './watcher.js'

/**
 * Stands between a subscriber of the program and a source that serves many. RxJS lets the error of a `finalize` rise
 * into the loop that notifies them, and an `enterWith` would mark all that come later in that loop.
 */
export class IsolatedSubscriber<T> extends Subscriber<T> {
  // eslint-disable-next-line @typescript-eslint/no-useless-constructor -- the one of RxJS is deprecated
  constructor(destination: Subscriber<T>) {
    // oxlint-disable-next-line typescript/no-deprecated -- RxJS 7 has no other way to link two subscribers
    super(destination)
  }

  override next(value: T): void {
    notifySafely(() => super.next(value))
  }

  override error(error: unknown): void {
    notifySafely(() => super.error(error))
  }

  override complete(): void {
    notifySafely(() => super.complete())
  }
}

/** Keeps each subscriber from harming the source, and so the other subscribers. */
export const isolated =
  <T>(): MonoTypeOperatorFunction<T> =>
  (source$) =>
    new Observable((subscriber) => source$.subscribe(new IsolatedSubscriber(subscriber)))
