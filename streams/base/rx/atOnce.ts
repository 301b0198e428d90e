import { AsyncSubject, type Observable } from 'rxjs'

/** Subscribes now and only once, and replays the last value. */
export const atOnce = <T>(work$: Observable<T>): Observable<T> => {
  const result$ = new AsyncSubject<T>()
  work$.subscribe(result$)
  return result$
}
