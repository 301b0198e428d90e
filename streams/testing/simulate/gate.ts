import type { SchedulerAction, SchedulerLike, Subscription } from 'rxjs'
import type { HeapScheduler } from '../../base/time/heapScheduler.js'
import { Alarm } from './alarm.js'

type Work<T> = (this: SchedulerAction<T>, state?: T) => void

/**
 * The time of one process: simulated time, with stops (SIGSTOP, or a stall of its event loop). Actions that are due
 * during a stop run after it, in their order. The clock of the process (`MonotonicClock`) goes on during a stop, like
 * CLOCK_MONOTONIC.
 */
export class Gate implements SchedulerLike {
  private stoppedUntil = 0
  /** The number of actions that had to wait. */
  postponed = 0
  /** Moves each waiting action to the present end of the stop. */
  private readonly waiting = new Set<() => void>()

  constructor(private readonly scheduler: HeapScheduler) {}

  now(): number {
    return this.scheduler.now()
  }

  schedule<T>(work: Work<T>, delay = 0, state?: T): Subscription {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- within the work `this` is the action
    const gate = this
    return this.scheduler.schedule(
      function (this: SchedulerAction<T>, now?: T) {
        if (!gate.isStopped) return work.call(this, now)
        gate.postpone(() => void this.schedule(now, gate.leftMs))
      },
      delay,
      state,
    )
  }

  /** An alarm that also waits while the process is stopped. */
  alarm(ring: () => void): Alarm {
    const alarm = new Alarm(this.scheduler, () => {
      if (!this.isStopped) return ring()
      let order = 0
      this.postpone(() => {
        // It may have been cleared since, or set to another time.
        if (order > 0 && !(alarm.isSet && alarm.order === order)) return
        alarm.set(this.leftMs)
        order = alarm.order
      })
    })
    return alarm
  }

  private postpone(again: () => void): void {
    this.postponed++
    this.waiting.add(again)
    again()
  }

  private get leftMs(): number {
    return Math.max(0, this.stoppedUntil - this.scheduler.now())
  }

  get isStopped(): boolean {
    return this.stoppedUntil > this.scheduler.now()
  }

  /** If a stop ends sooner than planned, the waiting actions run sooner too. */
  stopUntil(timeMs: number): void {
    // The actions that have waited for an earlier stop may have run.
    if (!this.isStopped && timeMs > this.now()) this.waiting.clear()
    this.stoppedUntil = timeMs
    for (const again of this.waiting) again()
    if (!this.isStopped) this.waiting.clear()
  }
}
