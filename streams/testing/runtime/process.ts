import { AsyncLocalStorage } from 'node:async_hooks'
import {
  isObservable,
  lastValueFrom,
  type MonoTypeOperatorFunction,
  Observable,
  type SchedulerAction,
  type SchedulerLike,
  Subscription,
} from 'rxjs'
import type { HeapScheduler } from '../../base/time/heapScheduler.js'
import type { Inspection } from '../../loop/run.js'
import { seeded } from '../random.js'
import type { Alarm } from '../simulate/alarm.js'
import { Gate } from '../simulate/gate.js'
import { MonotonicClock } from '../simulate/monotonicClock.js'
import { TraceHash } from '../simulate/traceHash.js'
import type { Story } from './story.js'
import type { Time } from './time.js'

/** The simulated process whose code runs now, also after an `await`. */
export const running = new AsyncLocalStorage<Process | undefined>()

/** The things that all processes in one virtual time share. */
export interface VirtualRun<Rule extends string = string> {
  readonly seed: number
  readonly time: Time
  readonly story: Story<Rule>
  /** The wall clock at the beginning. */
  readonly startsAt: number
  /** Gets each step of each Raft server, and its time. */
  readonly inspect?: ((step: Inspection, atMs: number) => void) | undefined
}

/** Each part of a run has its own random numbers. So it draws the same ones when shrinking removes another part. */
export const randomFor = (seed: number, part: string): (() => number) => {
  const hash = new TraceHash()
  hash.text(`${seed} ${part}`)
  return seeded(Number.parseInt(hash.hex.slice(0, 13), 16))
}

/** Waits for the end of what the application has returned: a promise, an Observable, or a list of them. */
export const endOf = async (returned: unknown): Promise<void> => {
  // A call counts as a stream, so its refusal is no error.
  const work = isObservable(returned) ? returned : await returned
  if (Array.isArray(work)) await Promise.all(work.map(endOf))
  else if (isObservable(work)) await lastValueFrom(work, { defaultValue: undefined })
}

/** A gate whose actions run as code of a process. */
export class ProcessGate extends Gate {
  constructor(
    timeline: HeapScheduler,
    private readonly enter: (work: () => void) => void,
  ) {
    super(timeline)
  }

  override schedule<T>(work: (this: SchedulerAction<T>, state?: T) => void, delay?: number, state?: T): Subscription {
    const { enter } = this
    return super.schedule(
      function (now?: T) {
        enter(() => work.call(this, now))
      },
      delay,
      state,
    )
  }

  override alarm(ring: () => void): Alarm {
    return super.alarm(() => this.enter(ring))
  }
}

interface ProcessOptions {
  /** Distinguishes it from earlier processes of this name. */
  readonly start?: number
  readonly clockErrorMs?: () => number
  /** The globals that only this process has, such as `indexedDB`. */
  readonly globals?: (process: Process) => Readonly<Record<string, unknown>>
}

/** A replica, a page, a user or the operator. After its end nothing calls it, so its code never learns of that end. */
export class Process {
  readonly lifetime = new Subscription()
  readonly gate: Gate
  readonly clock: MonotonicClock
  /** The same clock, with the wall clock of its machine. */
  readonly scheduler: SchedulerLike & { readonly wallNow: () => number }
  readonly random: () => number
  /** For `crypto`. A library may fill a pool from it in one run only, and that must not move the other numbers. */
  readonly entropy: () => number
  readonly globals: Readonly<Record<string, unknown>>

  constructor(
    readonly name: string,
    readonly run: VirtualRun,
    { start = 0, clockErrorMs = () => 0, globals = () => ({}) }: ProcessOptions = {},
  ) {
    this.gate = new ProcessGate(run.time.application, this.enter)
    this.clock = new MonotonicClock(this.gate)
    this.scheduler = {
      now: () => this.clock.now(),
      schedule: this.clock.schedule.bind(this.clock),
      wallNow: () => run.startsAt + run.time.now + clockErrorMs(),
    }
    this.random = randomFor(run.seed, `${name} ${start}`)
    this.entropy = randomFor(run.seed, `entropy of ${name} ${start}`)
    this.globals = globals(this)
  }

  get isAlive(): boolean {
    return !this.lifetime.closed
  }

  /** Runs its code now, unless it has ended. A throw fails the run. */
  readonly enter = (work: () => void): void => {
    try {
      if (this.isAlive) running.run(this, work)
    } catch (error) {
      this.threw(error)
    }
  }

  readonly threw = (error: unknown): void => {
    if (this.isAlive) this.run.story.threw(this.name, error)
  }

  /** Lets what the application has returned run, and reports its error. */
  follow(returned: unknown, error = this.threw): void {
    endOf(returned).catch(error)
  }

  after(ms: number, work: () => void): Subscription {
    return this.gate.schedule(work, ms)
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  /** False if it is not so within the time. */
  async until(isSo: () => boolean, withinMs: number, everyMs = 100): Promise<boolean> {
    const endsAt = this.run.time.now + withinMs
    while (!isSo()) {
      if (this.run.time.now >= endsAt) return false
      await this.sleep(everyMs)
    }
    return true
  }

  /** Unsubscribes from the source when the process ends, and tells the subscriber nothing. */
  whileAlive<T>(): MonoTypeOperatorFunction<T> {
    return (source$) =>
      new Observable((subscriber) => {
        if (!this.isAlive) return
        const subscription = source$.subscribe({
          next: (value) => subscriber.next(value),
          error: (error: unknown) => subscriber.error(error),
          complete: () => subscriber.complete(),
        })
        this.lifetime.add(subscription)
        subscriber.add(subscription)
      })
  }

  end(): void {
    this.lifetime.unsubscribe()
  }
}
