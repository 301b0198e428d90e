import { Observable, type SchedulerLike, share } from 'rxjs'
import { outsideRequests } from '../asyncContext.js'
import { realClock } from './clock.js'
import { preciseNow, resolved, runsOnFakeTimers } from './defaultClock.js'

/** A timer has rung at the time `at`, and was late by `stallMs`. */
export interface Look {
  readonly at: number
  readonly stallMs: number
}

export const lookEveryMs = 50

/**
 * Notices that an event loop has stood still, by a timer that is late. Work may block after any `await`, so nothing
 * else can notice that. The timer runs while `look$` has a subscriber, and does not keep the process alive.
 *
 *   loop   -----#####-----
 *   look$  -0-0------4-0-0     the timer was due 4 ms earlier
 */
export class LoopWatch {
  #dueAt = Infinity
  #measures = (): boolean => true

  readonly look$: Observable<Look> = new Observable<Look>((subscriber) => {
    const { scheduler, everyMs } = this
    const look = (): void => {
      const [at, stallMs] = [preciseNow(scheduler), this.stallMs()]
      this.#dueAt = at + everyMs
      subscriber.next({ at, stallMs })
    }
    this.#dueAt = preciseNow(scheduler) + everyMs
    subscriber.add(() => (this.#dueAt = Infinity))
    return resolved(scheduler) === realClock && !runsOnFakeTimers(scheduler) ? this.#onMachine(look) : this.#onScheduler(look)
  }).pipe(share())

  constructor(
    private readonly scheduler: SchedulerLike,
    private readonly everyMs = lookEveryMs,
  ) {}

  /** How late the timer is at this moment. A stall has often ended a while before any timer can ring. */
  stallMs(): number {
    return this.#measures() ? Math.max(0, preciseNow(this.scheduler) - this.#dueAt) : 0
  }

  /** An action of the real clock waits for a phase of input too, and would count two turns as one stall. */
  #onMachine(look: () => void): () => void {
    // Fake timers that a test installs later move the time, and not this timer.
    this.#measures = () => !runsOnFakeTimers(this.scheduler)
    const timer = outsideRequests(() => setInterval(look, this.everyMs))
    const handle = timer as { readonly unref?: () => void } // A number in a browser.
    handle.unref?.()
    const clear = clearInterval
    return () => clear(timer)
  }

  #onScheduler(look: () => void): () => void {
    const { scheduler, everyMs } = this
    this.#measures = () => true
    const action = scheduler.schedule(function () {
      look()
      this.schedule(undefined, everyMs)
    }, everyMs)
    return () => action.unsubscribe()
  }
}

const watches = /* @__PURE__ */ new WeakMap<SchedulerLike, LoopWatch>()

/** The one watch of the event loop on which this scheduler runs. */
export const loopWatchOf = (given: SchedulerLike): LoopWatch => {
  const scheduler = resolved(given)
  if (!watches.has(scheduler)) watches.set(scheduler, new LoopWatch(scheduler))
  return watches.get(scheduler)!
}
