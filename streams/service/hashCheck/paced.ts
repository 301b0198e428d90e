import { Observable, type SchedulerLike, type Subscription } from 'rxjs'
import { wallNowOf } from '../../base/time/clock.js'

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
  new Observable((subscriber) => {
    // The other time of a scheduler stands still while it works.
    const wallNow = wallNowOf(scheduler)
    const steps = work()
    let turn: Subscription | undefined
    const pauseMs = (): number => Math.max(0, (pausedUntil.get(scheduler) ?? 0) - scheduler.now())
    const runTimeSlice = (): void => {
      if (pauseMs() > 0) return schedule()
      const begunAt = wallNow()
      let did: IteratorResult<unknown, T>
      try {
        did = steps.next()
      } catch (error) {
        return subscriber.error(error)
      }
      pausedUntil.set(scheduler, scheduler.now() + (1 + pauseFactor) * Math.min(Math.ceil(wallNow() - begunAt), maxWorkMs))
      if (did.done !== true) return schedule()
      subscriber.next(did.value)
      subscriber.complete()
    }
    const schedule = (): void => {
      turn = scheduler.schedule(runTimeSlice, pauseMs())
    }
    subscriber.add(() => turn?.unsubscribe())
    schedule()
  })
