import { concatMap, defer, EMPTY, from, Observable, repeat, type SchedulerLike, take } from 'rxjs'
import { afterRealMs, watchFakeTimers } from './clock.js'
import { runsOnFakeTimers } from './defaultClock.js'

/** A test that awaits other things between two steps of its virtual time has this much real time for them. */
const standstillMs = 100

/**
 * Emits once if the virtual time of a test has stopped moving. The test then awaits something, and whatever waits for
 * that time would hang. A test that moves the time before its next `await` never touches the real clock here.
 */
export const whenTimeStandsStill = (scheduler: SchedulerLike, forMs = standstillMs): Observable<unknown> => {
  // A real or a simulated machine has a wall clock, and its time moves without the help of a test.
  if ('wallNow' in scheduler && !runsOnFakeTimers(scheduler)) return EMPTY
  const look$ = defer(() => {
    const before = scheduler.now()
    // The mock timers of Node leave the monotonic time alone, so only one of those timers can tell.
    const hasMoved = runsOnFakeTimers(scheduler) ? watchFakeTimers() : (): boolean => scheduler.now() !== before
    return new Observable((subscriber) =>
      afterRealMs(() => {
        if (!hasMoved()) subscriber.next(null)
        subscriber.complete()
      }, forMs),
    )
  })
  return from(Promise.resolve()).pipe(concatMap(() => look$.pipe(repeat(), take(1))))
}
