import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import timersPromises from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Subscription } from 'rxjs'
import type { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { timesFromNow } from '../../streams/testing/patches.js'

type Work = (...args: ReadonlyArray<unknown>) => void

/** What `setTimeout` and `setInterval` give in Node. */
class VirtualTimer {
  private action: Subscription

  constructor(
    private readonly scheduler: VirtualScheduler,
    private readonly work: () => void,
    private readonly delayMs: number,
    private readonly repeats: boolean,
  ) {
    this.action = this.arm()
  }

  private arm(): Subscription {
    return this.scheduler.schedule(() => {
      if (this.repeats) this.action = this.arm()
      this.work()
    }, this.delayMs)
  }

  refresh(): this {
    this.close()
    this.action = this.arm()
    return this
  }

  close(): void {
    this.action.unsubscribe()
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  hasRef(): boolean {
    return true
  }
}

/**
 * Replaces the timers, the clocks and the random numbers of this thread. So code that never heard of a scheduler also
 * runs in virtual time, and its runs can be repeated. It cannot be undone.
 */
export const enterVirtualTime = (scheduler: VirtualScheduler, random: () => number): void => {
  const timer =
    (repeats: boolean) =>
    (work: Work, delayMs = 0, ...args: ReadonlyArray<unknown>) =>
      new VirtualTimer(scheduler, () => work(...args), Math.max(1, delayMs || 0), repeats)
  const clear = (it: unknown): void => {
    if (it instanceof VirtualTimer) it.close()
  }
  const sleep = (delayMs?: number, value?: unknown) => new Promise((resolve) => timer(false)(() => resolve(value), delayMs))
  const soon = (work: Work, ...args: ReadonlyArray<unknown>) => new VirtualTimer(scheduler, () => work(...args), 0, false)

  const setTimeout = Object.assign(timer(false), { [promisify.custom]: sleep })
  const functions = {
    setTimeout,
    setInterval: timer(true),
    setImmediate: soon,
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  }
  Object.assign(globalThis, functions)
  Object.assign(timers, functions)
  Object.assign(timersPromises, { setTimeout: sleep, setImmediate: (value: unknown) => sleep(0, value) })
  syncBuiltinESMExports()

  const now = (): number => scheduler.now()
  Object.defineProperty(performance, 'now', { value: now })
  Math.random = random
  Date.now = now
  timesFromNow()
}
