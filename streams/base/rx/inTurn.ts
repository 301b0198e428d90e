import { mergeMap, Observable, observeOn, type SchedulerLike, Subject, type Subscriber, type Subscription, timer } from 'rxjs'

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

/** Runs work soon, as a scheduler does. */
export interface Turns {
  readonly schedule: (work: () => void) => Subscription
}

/** The turns of a crowd. The scheduler has only so many of them at once, and the others wait in a line. */
export const turnsOf = (scheduler: SchedulerLike, atOnce: number): Turns => {
  const turn$ = inTurn(scheduler, atOnce).pipe(observeOn(scheduler))
  return { schedule: (work) => turn$.subscribe(work) }
}
