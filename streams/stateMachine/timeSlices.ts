import { isObservable, type SchedulerLike } from 'rxjs'
import { wallNowOf } from '../base/time/clock.js'

const shortest = 32
const tooSlowMs = 8

/**
 * Joins the steps of some work to time slices of a few milliseconds. In virtual time it is all one. A step that yields
 * an observable ends its time slice, so that `inTimeSlices` can wait for it.
 */
export const byTime = <T>(scheduler: SchedulerLike, work: Iterator<unknown, T>): Iterator<unknown, T> => {
  const now = wallNowOf(scheduler)
  return {
    next: () => {
      for (const begunAt = now(); ;) {
        const step = work.next()
        if (step.done === true || isObservable(step.value) || now() - begunAt > tooSlowMs) return step
      }
    },
  }
}

/**
 * Cuts waiting commands into time slices that take a few milliseconds each. Each message of this process waits for a
 * time slice of each group that applies its log. And a command takes many times as long while its code is not compiled
 * yet, or while the process waits for a core.
 */
export class TimeSlices {
  /** The wall clock, because the other time of a scheduler stands still during a time slice. */
  readonly #now: () => number
  #length = shortest
  #begunAt = 0

  constructor(
    scheduler: SchedulerLike,
    private readonly longest: number,
  ) {
    this.#now = wallNowOf(scheduler)
  }

  /** Takes the next time slice out of `waiting`. */
  begin<T>(waiting: T[]): ReadonlyArray<T> {
    this.#begunAt = this.#now()
    this.#length = Math.min(this.#length, this.longest)
    return waiting.splice(0, this.#length)
  }

  /** That time slice is applied. Its time decides the length of the next one. */
  end(): void {
    this.#length = this.#now() - this.#begunAt > tooSlowMs ? Math.max(shortest, this.#length >> 1) : this.#length + shortest
  }
}
