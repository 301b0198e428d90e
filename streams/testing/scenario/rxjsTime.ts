import { asapScheduler, asyncScheduler, type SchedulerLike } from 'rxjs'
import { rxjsClock } from '../../base/time/defaultClock.js'

/**
 * Runs `work` while the timers and the clock of RxJS are those of `scheduler`. `TestScheduler.run` does the same, but
 * only for its own queue, which it flushes until it is empty. The queue of a cluster is never empty.
 */
export const withRxjsTime = <A>(scheduler: SchedulerLike, work: () => A): A => {
  const schedule = scheduler.schedule.bind(scheduler)
  const undos = [
    replace(rxjsClock!, 'delegate', scheduler),
    replace(asyncScheduler, 'schedule', schedule),
    replace(asapScheduler, 'schedule', schedule),
  ]
  try {
    return work()
  } finally {
    for (const undo of undos) undo()
  }
}

const replace = (object: object, name: string, value: unknown): (() => void) => {
  const before = Object.getOwnPropertyDescriptor(object, name)
  Reflect.set(object, name, value)
  return () => void (before === undefined ? Reflect.deleteProperty(object, name) : Object.defineProperty(object, name, before))
}
