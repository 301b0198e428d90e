import { EMPTY, type MonoTypeOperatorFunction, repeat, type SchedulerLike, timer } from 'rxjs'

/**
 * Polls: subscribes to the source again, `delayMs` after each completion. A function gives each delay anew, as a
 * backoff does.
 *
 *   source  -a|
 *   result  -a---a---a--     a delay of 2
 */
export const repeatAfter = <T>(delayMs: number | (() => number), scheduler: SchedulerLike): MonoTypeOperatorFunction<T> =>
  repeat({ delay: () => timer(typeof delayMs === 'number' ? delayMs : delayMs(), scheduler) })

/** Like `repeatAfter`, but completes with the source when `isNeeded` is false at that moment. */
export const repeatWhile = <T>(isNeeded: () => boolean, delayMs: number, scheduler: SchedulerLike): MonoTypeOperatorFunction<T> =>
  repeat({ delay: () => (isNeeded() ? timer(delayMs, scheduler) : EMPTY) })
