import { ReplaySubject, type SchedulerLike } from 'rxjs'
import { endTimeSlice, hasFakeTimers, realClock, wallNowOf } from './clock.js'
import { TestClock, type TestScheduler } from './testClock.js'

/** The clock of RxJS, which has no export. Within `TestScheduler.run`, its delegate is that scheduler. */
export const rxjsClock = (new ReplaySubject(1) as unknown as { readonly _timestampProvider?: { readonly delegate?: SchedulerLike } })
  ._timestampProvider

const testClocks = new WeakMap<SchedulerLike, TestClock>()

/** The same scheduler. For a `TestScheduler`, its time in a form that lets `flush()` end. */
export const clockOf = (scheduler: SchedulerLike): SchedulerLike => {
  if (typeof (scheduler as Partial<TestScheduler> | null)?.createHotObservable !== 'function') return scheduler
  if (!testClocks.has(scheduler)) testClocks.set(scheduler, new TestClock(scheduler as TestScheduler))
  return testClocks.get(scheduler)!
}

/** The options, with `clockOf` their scheduler. */
export const withClock = <O extends { readonly scheduler: SchedulerLike }>(options: O): O => ({
  ...options,
  scheduler: clockOf(options.scheduler),
})

const clockInForce = (): SchedulerLike => (rxjsClock?.delegate === undefined ? realClock : clockOf(rxjsClock.delegate))
const realWallNow = wallNowOf(realClock)

const switching: SchedulerLike & { readonly wallNow: () => number; readonly endTimeSlice: () => void } = {
  now: () => clockInForce().now(),
  wallNow: () => rxjsClock?.delegate?.now() ?? realWallNow(),
  endTimeSlice: () => endTimeSlice(clockInForce()),
  schedule: (work: never, delay?: number, state?: never) => clockInForce().schedule(work, delay ?? 0, state),
}

/**
 * The default scheduler: `realClock`. Within `TestScheduler.run` it has the virtual time of the test, as the schedulers
 * of RxJS have.
 */
export const defaultClock: SchedulerLike = switching

/** The scheduler for which `defaultClock` stands at this moment. Any other one stands for itself. */
export const resolved = (scheduler: SchedulerLike): SchedulerLike => (scheduler === defaultClock ? clockInForce() : scheduler)

/** True if this is the machine's clock, and a test has replaced its timers. Its time may then never move again. */
export const runsOnFakeTimers = (scheduler: SchedulerLike): boolean => resolved(scheduler) === realClock && hasFakeTimers()

/** True for the clock of a real or a simulated machine, whose time moves without the help of a test. */
export const isMachineClock = (scheduler: SchedulerLike): boolean => 'wallNow' in resolved(scheduler) && !runsOnFakeTimers(scheduler)

/** The monotonic time. Unlike `now()` it moves during an action, so it can measure work that blocks. */
export const preciseNow = (scheduler: SchedulerLike): number => {
  const clock: SchedulerLike & { readonly present?: () => number } = resolved(scheduler)
  return clock.present?.() ?? clock.now()
}
