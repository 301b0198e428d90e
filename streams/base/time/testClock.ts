import { type Observable, type SchedulerAction, type SchedulerLike, Subscription } from 'rxjs'

/** The members of a `TestScheduler` that its clock needs. */
export interface TestScheduler extends SchedulerLike {
  readonly actions: ReadonlyArray<unknown>
  readonly maxFrames: number
  /** The expected marbles. This field is private in RxJS. */
  readonly flushTests?: ReadonlyArray<{ readonly expected?: ReadonlyArray<{ readonly frame?: number }> }>
  createHotObservable(marbles: string): Observable<unknown>
}

/** So much virtual time passes after the end of a test. An event that the test does not expect shows in it. */
const lingerMs = 10_000

type Work<T> = (this: SchedulerAction<T>, state?: T) => void

interface Timer {
  readonly due: number
  readonly run: () => void
  /** Its action in the scheduler. */
  action: Subscription
}

/**
 * The time of a `TestScheduler`, for timers that never end, such as heartbeats. `flush()` returns only when no action
 * is left. So these timers leave the scheduler when the test has nothing more to do or to expect, and come back with
 * the next `flush()`.
 */
export class TestClock implements SchedulerLike {
  readonly #timers = new Set<Timer>()
  /** The last time at which the test itself had work to do. */
  #busyAt = 0
  #isActing = false

  constructor(private readonly test: TestScheduler) {}

  now(): number {
    return this.test.now()
  }

  schedule<T>(work: Work<T>, delay = 0, state?: T): Subscription {
    let timer: Timer | undefined
    const cancel = (): void => {
      if (timer !== undefined && this.#timers.delete(timer)) timer.action.unsubscribe()
    }
    const action: SchedulerAction<T> = Object.assign(new Subscription(cancel), {
      schedule: (next?: T, ms = 0): Subscription => {
        cancel()
        if (action.closed) return action
        if (!this.#isActing) this.#busyAt = this.now()
        const run = (): void => {
          work.call(action, next)
          if (!this.#timers.has(timer!)) action.unsubscribe()
        }
        this.#enter((timer = { due: this.now() + Math.max(0, ms), run, action: Subscription.EMPTY }))
        return action
      },
    })
    return action.schedule(state, delay)
  }

  #enter(timer: Timer): void {
    this.#timers.add(timer)
    timer.action = this.test.schedule(() => this.#fire(timer), Math.max(0, timer.due - this.now()))
  }

  #fire(timer: Timer): void {
    if (this.test.actions.length >= this.#timers.size) this.#busyAt = this.now()
    if (this.#isOver()) return this.#pause()
    this.#timers.delete(timer)
    this.#isActing = true
    try {
      timer.run()
    } finally {
      this.#isActing = false
    }
  }

  #isOver(): boolean {
    const end = this.now() - lingerMs
    return this.#busyAt < end && this.test.maxFrames === Infinity && expectedFrames(this.test).every((frame) => frame < end)
  }

  /** A hot observable begins with the next `flush()`. */
  #pause(): void {
    for (const { action } of this.#timers) action.unsubscribe()
    this.test.createHotObservable('|').subscribe({ complete: () => this.#resume() })
  }

  #resume(): void {
    this.#busyAt = this.now()
    for (const timer of [...this.#timers]) if (timer.action.closed) this.#enter(timer)
  }
}

/** The frame of the last marble of each row that the test expects. */
const expectedFrames = ({ flushTests = [] }: TestScheduler): ReadonlyArray<number> =>
  flushTests.map(({ expected }) => expected?.at(-1)?.frame ?? 0)
