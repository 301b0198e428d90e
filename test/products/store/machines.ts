import type { SchedulerAction, SchedulerLike } from 'rxjs'
import type { MemoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'

/** Gives each server of a virtual cluster a wall clock of its own, and an event loop that can block. */
export const machinesOf = ({ scheduler, network }: { readonly scheduler: SchedulerLike; readonly network: MemoryNetwork }) => {
  const frozenUntil = new Map<string, number>()
  const clockErrors = new Map<string, number>()
  const frozenMs = (id: string): number => Math.max(0, (frozenUntil.get(id) ?? 0) - scheduler.now())
  const schedulerAt = (id: string) => ({
    now: () => scheduler.now(),
    present: () => scheduler.now() + frozenMs(id),
    wallNow: () => scheduler.now() + frozenMs(id) + (clockErrors.get(id) ?? 0),
    schedule: <T>(work: (this: SchedulerAction<T>, state?: T) => void, delay?: number, first?: T) =>
      scheduler.schedule<T>(
        function (state) {
          if (frozenMs(id) > 0) this.schedule(state, frozenMs(id))
          else work.call(this, state)
        },
        delay,
        first,
      ),
  })
  /** As a blocked event loop: its timers come first afterwards, and then its messages. */
  const freeze = (id: string, ms: number): void => {
    frozenUntil.set(id, scheduler.now() + frozenMs(id) + ms)
    network.hold(id)
    scheduler.schedule(() => frozenMs(id) === 0 && network.release(id), frozenMs(id) + 1)
  }
  return { schedulerAt, freeze, clockErrors }
}
