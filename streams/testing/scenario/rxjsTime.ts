import { asapScheduler, asyncScheduler, type SchedulerLike } from 'rxjs'
import { rxjsClock } from '../../base/time/defaultClock.js'

/**
 * Runs `work` while the timers and the clock of RxJS are those of `scheduler`. `TestScheduler.run` does the same, but
 * only for its own queue, which it flushes until it is empty. The queue of a cluster is never empty. `work` can ask
 * whether anything has waited for a promise, which cannot resolve before it returns.
 */
export const withRxjsTime = <A>(scheduler: SchedulerLike, work: (hasAwaited: () => boolean) => A): A => {
  const schedule = scheduler.schedule.bind(scheduler)
  const then = Reflect.get(Promise.prototype, 'then')
  let hasAwaited = false
  function watchedThen(this: Promise<unknown>, ...callbacks: unknown[]): unknown {
    hasAwaited = true
    return Reflect.apply(then, this, callbacks)
  }
  const undos = [
    replace(Promise.prototype, 'then', watchedThen),
    replace(rxjsClock!, 'delegate', scheduler),
    replace(asyncScheduler, 'schedule', schedule),
    replace(asapScheduler, 'schedule', schedule),
  ]
  try {
    return work(() => hasAwaited)
  } finally {
    for (const undo of undos) undo()
  }
}

const replace = (object: object, name: string, value: unknown): (() => void) => {
  const before = Object.getOwnPropertyDescriptor(object, name)
  Reflect.set(object, name, value)
  return () => void (before === undefined ? Reflect.deleteProperty(object, name) : Object.defineProperty(object, name, before))
}
