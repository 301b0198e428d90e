import { concatMap, defer, first, map, NEVER, type Observable, of, pairwise, type SchedulerLike, timer } from 'rxjs'
import { realClock } from './clock.js'
import { isMachineClock, runsOnFakeTimers } from './defaultClock.js'

/** A test that awaits other things between two steps of its virtual time has this much real time for them. */
const standstillMs = 100

/**
 * Emits once if the virtual time of a test has stopped moving. The test then awaits something, and whatever waits for
 * that time would hang. A test that moves the time before its next `await` never touches the real clock here.
 */
export const whenTimeStandsStill = (scheduler: SchedulerLike): Observable<unknown> => {
  if (isMachineClock(scheduler)) return NEVER
  if (runsOnFakeTimers(scheduler)) return of(null)
  const standstill$ = timer(0, standstillMs, realClock).pipe(
    map(() => scheduler.now()),
    pairwise(),
    first(([before, now]) => before === now),
  )
  return defer(() => Promise.resolve()).pipe(concatMap(() => (runsOnFakeTimers(realClock) ? of(null) : standstill$)))
}
