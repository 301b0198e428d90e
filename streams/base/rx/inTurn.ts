import { mergeMap, Observable, type SchedulerLike, Subject, type Subscriber, timer } from 'rxjs'

/**
 * A waiting line: it emits once for each subscriber, in their order. So many pass at once, and the next when the
 * scheduler has run what it had. So a crowd delays other actions, such as a heartbeat, by the work of a few.
 */
export const inTurn = (scheduler: SchedulerLike, atOnce: number): Observable<void> => {
  const waiting$ = new Subject<Subscriber<void>>()
  const pass = (next: Subscriber<void>): Observable<unknown> => {
    next.next()
    next.complete()
    return timer(0, scheduler)
  }
  waiting$.pipe(mergeMap(pass, atOnce)).subscribe()
  return new Observable((subscriber) => waiting$.next(subscriber))
}
