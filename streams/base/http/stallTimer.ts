import type { ServerResponse } from 'node:http'
import { type SchedulerLike, Subscription } from 'rxjs'

export interface StallTimer {
  /** Begins again, if it had begun. */
  begin(): void
  end(): void
}

/** Waits for a client to read what was written. Calls `cut` if the client reads nothing for `ms`. */
export const stallTimer = (scheduler: SchedulerLike, res: ServerResponse, ms: number, cut: () => void): StallTimer => {
  let waiting = Subscription.EMPTY
  const end = (): void => waiting.unsubscribe()
  res.on('close', end)
  return {
    begin: () => {
      waiting.unsubscribe()
      waiting = scheduler.schedule(cut, ms)
    },
    end,
  }
}
