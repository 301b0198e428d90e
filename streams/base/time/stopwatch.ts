import type { SchedulerLike } from 'rxjs'
import { fractionalNow, realClock } from './clock.js'
import { preciseNow } from './defaultClock.js'

/** True if the option `scheduler` leaves a server with the time of this machine. */
export const isRealTime = (scheduler: SchedulerLike = realClock): boolean => scheduler === realClock

/** A monotonic time for measuring work. It has fractions in real time, because most work takes under a millisecond. */
export const stopwatchOf = (scheduler: SchedulerLike = realClock): (() => number) =>
  isRealTime(scheduler) ? fractionalNow : () => preciseNow(scheduler)
