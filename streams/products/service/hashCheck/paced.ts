import { type Observable, type SchedulerLike, timer } from 'rxjs'
import { wallNowOf } from '../../../base/time/clock.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'

/** A pause is so many times as long as the work before it. */
const pauseFactor = 9
/** The wall clock may jump. */
const maxWorkMs = 1_000

/** The end of the pause, by scheduler. All groups of a process share it, so together they take no more than one. */
const pausedUntil = new WeakMap<SchedulerLike, number>()

/**
 * Does long work in the background, with a tenth of the time at most. Emits the result. Unsubscribing stops the work.
 *
 *   work    ww------------------w---------w
 *   result  -------------------------------(r|)
 */
export const paced = <T>(scheduler: SchedulerLike, work: () => Iterator<unknown, T>): Observable<T> =>
  inTimeSlices(scheduler, () => withPauses(scheduler, work()))

function* withPauses<T>(scheduler: SchedulerLike, work: Iterator<unknown, T>): Generator<unknown, T> {
  // The other time of a scheduler stands still while it works.
  const wallNow = wallNowOf(scheduler)
  const pauseMs = (): number => (pausedUntil.get(scheduler) ?? 0) - scheduler.now()
  for (;;) {
    while (pauseMs() > 0) yield timer(pauseMs(), scheduler)
    const begunAt = wallNow()
    const step = work.next()
    pausedUntil.set(scheduler, scheduler.now() + (1 + pauseFactor) * Math.min(Math.ceil(wallNow() - begunAt), maxWorkMs))
    if (step.done === true) return step.value
    yield
  }
}
