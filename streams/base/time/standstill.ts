import { concatMap, EMPTY, first, from, map, type Observable, of, pairwise, type SchedulerLike, timer } from 'rxjs'
import { realClock } from './clock.js'
import { runsOnFakeTimers } from './defaultClock.js'

/** A test that awaits other things between two steps of its virtual time has this much real time for them. */
const standstillMs = 100

/**
 * Emits once if the virtual time of a test has stopped moving. The test then awaits something, and whatever waits for
 * that time would hang. A test that moves the time before its next `await` never touches the real clock here.
 */
export const whenTimeStandsStill = (scheduler: SchedulerLike): Observable<unknown> => {
  // A real or a simulated machine has a wall clock, and its time moves without the help of a test.
  if ('wallNow' in scheduler) return EMPTY
  const standstill$ = timer(0, standstillMs, realClock).pipe(
    map(() => scheduler.now()),
    pairwise(),
    first(([before, now]) => before === now),
  )
  return from(Promise.resolve()).pipe(concatMap(() => (runsOnFakeTimers(realClock) ? of(null) : standstill$)))
}
