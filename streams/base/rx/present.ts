import { type Observable, take } from 'rxjs'

/** The value with which a stream begins when someone subscribes; null if it has none at once. */
export const present = <T>(value$: Observable<T>): T | null => {
  let first: T | null = null
  value$.pipe(take(1)).subscribe((value) => (first = value))
  return first
}
