import { defer, EMPTY, interval, type Observable, type SchedulerLike, takeUntil, takeWhile } from 'rxjs'
import { runsOnFakeTimers } from '../../base/time/defaultClock.js'
import { whenTimeStandsStill } from '../../base/time/standstill.js'

const pollMs = 2

/**
 * Completes as soon as `isBusy` is false, perhaps at once. Polling costs the path of a command nothing.
 * It waits neither on fake timers nor for a virtual time that stands still, because nothing advances the clock of a
 * test that awaits `close()`.
 */
export const untilIdle = (isBusy: () => boolean, scheduler: SchedulerLike): Observable<unknown> =>
  defer(() =>
    isBusy() && !runsOnFakeTimers(scheduler)
      ? interval(pollMs, scheduler).pipe(takeWhile(isBusy), takeUntil(whenTimeStandsStill(scheduler)))
      : EMPTY,
  )
