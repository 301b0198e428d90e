import type { SchedulerLike, Subscription } from 'rxjs'

/** The clock of a network. */
export interface NetworkTiming {
  readonly scheduler: SchedulerLike
  /** The time by which each limit is longer at this moment, because an event loop lags. Default: none. */
  readonly slackMs?: (() => number) | undefined
}

/** Calls `end` after `ms`, and after the slack that there is by then. */
export const timeLimit = ({ scheduler, slackMs }: NetworkTiming, ms: number, end: () => void): Subscription => {
  const dueAt = scheduler.now() + ms
  return scheduler.schedule(function () {
    const slack = slackMs?.() ?? 0
    const leftMs = slack === 0 ? 0 : dueAt + slack - scheduler.now()
    // The slack may fade meanwhile.
    if (leftMs > 0) this.schedule(undefined, Math.min(leftMs, ms))
    else end()
  }, ms)
}
