import { Observable, type SchedulerLike } from 'rxjs'
import { realClock } from './clock.js'
import { runsOnFakeTimers } from './defaultClock.js'

/** A test that awaits other things between two steps of its virtual time has this much real time for them. */
const standstillMs = 100

/**
 * Emits once if the virtual time of a test has stopped moving. The test then awaits something, and whatever waits for
 * that time would hang. A test that moves the time before its next `await` never touches the real clock here.
 */
export const whenTimeStandsStill = (scheduler: SchedulerLike): Observable<void> =>
  new Observable((subscriber) => {
    const compareWith = (before: number | null): void => {
      const now = scheduler.now()
      if (now === before || runsOnFakeTimers(realClock)) subscriber.next()
      else if (!subscriber.closed) subscriber.add(realClock.schedule(() => compareWith(now), standstillMs))
    }
    // A real or a simulated machine has a wall clock, and its time moves without the help of a test.
    if (!('wallNow' in scheduler)) void Promise.resolve(null).then(compareWith)
  })
