import type { SchedulerLike } from 'rxjs'
import { check, fn, optional } from '../../../src/options/checks.js'
import { afterPromises, outsideRequests } from '../asyncContext.js'
import { HeapScheduler } from './heapScheduler.js'

/**
 * The functions of the host program that a clock needs.
 *
 * @example
 * const tasks: (() => void)[] = []
 * const byHand: ClockHost = { now: () => 0, startTimer: () => () => undefined, soon: (task) => void tasks.push(task) }
 * createClock(byHand).schedule(() => console.log('done'))
 * tasks.shift()?.() // done
 */
export interface ClockHost {
  /** Monotonic milliseconds, with their fractions. */
  now(): number
  /** Runs `task` after `delayMs` or later. Returns a function that cancels it. */
  startTimer(task: () => void, delayMs: number): () => void
  /** Runs `task` soon, but after the input that has already arrived. */
  soon(task: () => void): void
  /** Milliseconds of the wall clock, which shows that the machine was suspended. Default: none. */
  wallNow?(): number
}

/** A test may replace the timers of this host by fakes, which drop their tasks when they are cleared or removed. */
interface FakeableHost extends ClockHost {
  /** True if that may have happened since the last call. The clock then requests its turn and its timer again. */
  mayHaveDroppedTasks?(): boolean
  /** Runs `task` once the fakes that are there now have been removed. */
  afterFakes?(task: () => void): void
  /** True if the clock may take a share of a long turn, which needs `afterPromises`. */
  takesShare?(): boolean
  /** Runs `task` in this turn of the event loop, after the callbacks of promises. */
  readonly afterPromises?: ((task: () => void) => void) | undefined
}

/**
 * The real clock: a scheduler over the host's monotonic time in whole milliseconds. (RxJS's `asyncScheduler.now()` is
 * the wall clock, which jumps.)
 *
 *  - No timer fires early: the present time is rounded up before a delay is added.
 *  - Actions without delay run in one task, at the end of the present phase of the event loop. Actions that they
 *    schedule run in the same task, for at most `maxTimeSliceMs`. Then other work gets a turn.
 *  - In Node, the clock takes a fair share of a long turn: half of the time for which other work has kept it waiting.
 *    Within that share it goes on after the callbacks of promises. Otherwise a busy application would leave it 4 ms of
 *    each turn, and each step of a command would cost a turn. A single stall gives no share, because that would
 *    hold back the next heartbeat.
 *  - Time stands still while an action runs. So everything in it happens at the same time, and reading the clock is
 *    cheap.
 *  - A timer lets one phase of input pass before it acts. After a stall the host runs timers before sockets, but an
 *    election timeout must not overtake a heartbeat that has already arrived.
 *  - Actions have no async context, because one task runs the actions of all callers.
 */
class Clock extends HeapScheduler {
  private armedFor = Infinity
  private disarm: () => void = () => undefined
  private turnComing = false
  /** The time at which the running action began. */
  private actingAt: number | null = null
  /** Timers that are due until this time may act. Earlier input will have been read before the next time slice. */
  private timersUpTo = -Infinity
  /** The time at which the running time slice ends. */
  private endMs = -Infinity
  /** The times at which the clock has asked for this turn, and has last acted. */
  private askedAt = -Infinity
  private actedAt = -Infinity
  /** The last wait that was long enough for a share, and its end. */
  private longWait = { ms: 0, at: -Infinity }

  constructor(private readonly host: FakeableHost) {
    super()
  }

  override enqueue(...action: Parameters<HeapScheduler['enqueue']>): void {
    super.enqueue(...action)
    this.recover()
  }

  /** A server that waits for its turn enqueues nothing, so a timer and the end of the fakes lead here too. */
  private readonly recover = (): void => {
    if (this.actingAt !== null || this.host.mayHaveDroppedTasks?.() !== true) return
    this.turnComing = false
    this.rest()
    this.wake(this.nextDue())
    this.host.afterFakes?.(this.recover)
  }

  now(): number {
    return Math.ceil(this.actingAt ?? this.host.now())
  }

  wallNow(): number {
    return this.host.wallNow?.() ?? this.now()
  }

  endTimeSlice(): void {
    this.endMs = -Infinity
  }

  present(): number {
    return Math.ceil(this.host.now())
  }

  protected wake(due: number): void {
    if (this.hasTurn()) this.takeTurn()
    else this.armFor(due)
  }

  /** A timer without a waiting action does not keep the process alive. */
  protected rest(): void {
    this.disarm()
    this.armedFor = Infinity
  }

  private armFor(due: number): void {
    if (due >= this.armedFor) return
    this.disarm()
    this.armedFor = due
    const ring = (): void => {
      const wasWaiting = this.turnComing
      this.armedFor = Infinity
      this.letTimersAct()
      if (wasWaiting) this.recover()
    }
    const delayMs = Math.min(Math.max(0, Math.ceil(due - this.host.now())), maxTimeoutMs)
    this.disarm = outsideRequests(() => this.host.startTimer(ring, delayMs))
  }

  private letTimersAct(): void {
    this.timersUpTo = this.host.now()
    this.takeTurn()
  }

  private takeTurn(): void {
    if (this.turnComing) return
    this.turnComing = true
    this.askedAt = this.host.now()
    outsideRequests(() => this.host.soon(this.runTimeSlice))
  }

  private readonly runTimeSlice = (): void => {
    const now = this.host.now()
    const waitedMs = now - Math.max(this.actedAt, Math.min(this.askedAt, this.nextDue()))
    const { ms, at } = this.longWait
    const shareMs = now - waitedMs - at > 8 * ms ? 0 : Math.min(waitedMs / 2, ms / 2, maxShareMs)
    if (waitedMs > 2 * maxTimeSliceMs) this.longWait = { ms: waitedMs, at: now }
    if (shareMs > maxTimeSliceMs && this.host.takesShare?.() === true) this.takeShare(now + shareMs)
    else this.act(now, now + maxTimeSliceMs, () => this.endTurn())
  }

  /** Acts in time slices, with the callbacks of promises between them, until nothing is left or the share is used. */
  private takeShare(untilMs: number): void {
    const now = this.host.now()
    if (now >= untilMs || !(this.hasTurn() || this.nextDue() <= this.timersUpTo)) return this.endTurn()
    this.act(now, Math.min(now + maxTimeSliceMs, untilMs), () => this.host.afterPromises!(() => this.takeShare(untilMs)))
  }

  /** `andThen` is called also if an action throws. */
  private act(begunAt: number, endMs: number, andThen: () => void): void {
    let now = begunAt
    this.endMs = endMs
    const { timersUpTo } = this
    try {
      for (this.actingAt = now; now < this.endMs && this.runNext(timersUpTo); this.actingAt = now) now = this.host.now()
    } finally {
      this.actingAt = null
      this.actedAt = now
      andThen()
    }
  }

  private endTurn(): void {
    this.turnComing = false
    if (this.hasTurn() || this.nextDue() <= this.actedAt) this.letTimersAct()
    else if (this.nextDue() < Infinity) this.armFor(this.nextDue())
  }
}

const maxTimeSliceMs = 4
const maxShareMs = 250
const maxTimeoutMs = 2 ** 31 - 1

/**
 * Makes a clock for another host, such as an event loop that a test moves by hand. Throws `InvalidOption`. Make a
 * `scheduler` of your own with this function, because another one may run an action in the async context of an earlier
 * caller.
 *
 * @example
 * const now = () => performance.now()
 * const startTimer = (task: () => void, delayMs: number) => {
 *   const timeout = setTimeout(task, delayMs)
 *   return () => clearTimeout(timeout)
 * }
 * const clock = createClock({ now, startTimer, soon: (task) => void setImmediate(task) })
 */
export const createClock = (host: ClockHost): SchedulerLike => {
  check(host, { now: fn, startTimer: fn, soon: fn, wallNow: optional(fn) })
  return new Clock(host)
}

/** The fakes of sinon, and so those of jest and vitest, have their clock as a field. */
export const isFake = (timer: object): boolean => 'clock' in timer

/** The mock timers of `node:test` differ from the real ones only by this name. */
const nodeMockName = 'bound #createTimer'

export const hasFakeTimers = (): boolean => isFake(setTimeout) || setTimeout.name === nodeMockName

/** `setImmediate` in Node; in a browser, a message to itself. Fake timers ignore messages, and jsdom has none. */
const soon = (task: () => void): void => {
  if (typeof setImmediate === 'function') setImmediate(task)
  else if (typeof MessageChannel !== 'function' || isFake(setTimeout)) setTimeout(task)
  else (postTask ??= openTaskChannel())(task)
}

let postTask: ClockHost['soon'] | undefined

const openTaskChannel = (): ClockHost['soon'] => {
  const tasks: (() => void)[] = []
  const channel = new MessageChannel() as unknown as BrowserChannel
  channel.port1.onmessage = () => tasks.shift()?.()
  return (task) => {
    tasks.push(task)
    channel.port2.postMessage(null)
  }
}

/** The members of the browser's `MessageChannel` that Node's type lacks. */
interface BrowserChannel {
  readonly port1: { onmessage: (() => void) | null }
  readonly port2: { postMessage(message: null): void }
}

/** Nothing says when fakes go, so a real timer looks. There is none if the fakes were there before this module. */
const realTimeout = hasFakeTimers() ? null : (setTimeout as (task: () => void, ms: number) => unknown)
const realClear = clearTimeout as (timer: unknown) => void
const fakesPollMs = 20

/** Runs `task` after this much real time, also under fake timers. Without a real timer, it runs at once. */
export const afterRealMs = (task: () => void, ms: number): (() => void) => {
  if (realTimeout === null) task()
  const timer = realTimeout?.(task, ms)
  return () => realClear(timer)
}

/** Returns a function that says whether a test has advanced its fake timers since. */
export const watchFakeTimers = (): (() => boolean) => {
  let hasRung = false
  setTimeout(() => (hasRung = true), 1)
  return () => hasRung
}

/** The time of this machine. It does not go back when fake timers, which count from 0, come or go. */
const machineTime = (): Pick<FakeableHost, 'now' | 'wallNow' | 'mayHaveDroppedTasks' | 'afterFakes'> => {
  let lastTimer: object = {}
  let wasFake = false
  let lastMs = 0
  let offsetMs = 0
  let isDisturbed = false
  let isWatching = false
  return {
    now: () => {
      const ms = performance.now()
      const involvesFakes = wasFake || (lastTimer !== setTimeout && isFake(setTimeout))
      if (involvesFakes && ms < lastMs) offsetMs += Math.ceil(lastMs - ms)
      isDisturbed ||= involvesFakes || lastTimer !== setTimeout
      wasFake = involvesFakes && isFake(setTimeout)
      lastTimer = setTimeout
      lastMs = ms
      return ms + offsetMs
    },
    wallNow: () => Date.now(),
    afterFakes: (task) => {
      if (isWatching || !hasFakeTimers()) return
      isWatching = true
      const look = (): void => {
        if (hasFakeTimers()) return void (realTimeout?.(look, fakesPollMs) as { unref?: () => unknown } | undefined)?.unref?.()
        isWatching = false
        isDisturbed = true
        task()
      }
      look()
    },
    mayHaveDroppedTasks: () => {
      const wasDisturbed = isDisturbed
      isDisturbed = false
      return wasDisturbed
    },
  }
}

/** A page must stay responsive, and a test with fake timers moves the time by jumps. So neither takes a share. */
const takesShare = (): boolean => afterPromises !== undefined && !hasFakeTimers()

/** The clock of this machine, with timers of another kind. */
export const clockWith = (startTimer: ClockHost['startTimer']): SchedulerLike =>
  new Clock({ ...machineTime(), startTimer, soon, afterPromises, takesShare })

/**
 * The real clock, which is monotonic and counts whole milliseconds. Outside of `TestScheduler.run` it is the default of
 * every `scheduler` option.
 */
export const realClock: SchedulerLike = clockWith((task, delayMs) => {
  const timeout = setTimeout(task, delayMs)
  const clear = clearTimeout // A fake timer needs the fake function, and a real one the real function.
  return () => clear(timeout)
})

/** The wall clock of a scheduler. A scheduler without one, such as a virtual one, gives its own time. */
export const wallNowOf = (scheduler: SchedulerLike & { readonly wallNow?: () => number }): (() => number) =>
  typeof scheduler.wallNow === 'function' ? () => scheduler.wallNow!() : () => scheduler.now()

/**
 * Ends the time slice after the running action, so that the callbacks of promises run before the next one. The actions
 * keep their order. A scheduler without time slices, such as a virtual one, ignores it.
 */
export const endTimeSlice = (scheduler: SchedulerLike & { readonly endTimeSlice?: () => void }): void => scheduler.endTimeSlice?.()

/** The monotonic time of this machine, with the fractions of a millisecond. */
export const fractionalNow = (): number => performance.now()

/** When this process started, in milliseconds since 1970. */
export const processStartedAtMs = (): number => performance.timeOrigin
