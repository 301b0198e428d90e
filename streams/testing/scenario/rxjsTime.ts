import { asapScheduler, asyncScheduler, type SchedulerLike } from 'rxjs'
import { rxjsClock } from '../../base/time/defaultClock.js'
import { define, type Method, patchMethod, type Undo } from '../patches.js'

/**
 * Gives RxJS the timers and the clock of `scheduler`, for the callers that belong to the run. `TestScheduler.run` does
 * the same, but only for its own queue, which it flushes until it is empty. The queue of a cluster is never empty.
 */
export const patchRxjsTime = (scheduler: SchedulerLike, isOfRun = (): boolean => true): ReadonlyArray<Undo> => {
  const schedule = scheduler.schedule.bind(scheduler) as Method
  let ofOthers = rxjsClock!.delegate
  return [
    define(rxjsClock!, 'delegate', {
      get: () => (isOfRun() ? scheduler : ofOthers),
      set: (delegate?: SchedulerLike) => void (ofOthers = delegate),
    }),
    ...[asyncScheduler, asapScheduler].map((real) => patchMethod(real, 'schedule', isOfRun, (_, args) => schedule(...args))),
  ]
}
