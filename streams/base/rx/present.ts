import { type Observable, take } from 'rxjs'

/** The value with which a stream begins when someone subscribes; null if it has none at once. */
export const present = <T>(value$: Observable<T>): T | null => {
  let first: T | null = null
  // A stream without a value may never have one, and would keep its subscriber.
  value$
    .pipe(take(1))
    .subscribe((value) => (first = value))
    .unsubscribe()
  return first
}
