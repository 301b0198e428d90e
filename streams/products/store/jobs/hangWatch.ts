import { defer, finalize, first, type MonoTypeOperatorFunction, type SchedulerLike, timer } from 'rxjs'
import { wallNowOf } from '../../../base/time/clock.js'

/** Runs of a frequent schedule often outlast their next tick, so that alone shows no fault. */
const minHungMs = 3_600_000

/** The wall clock may jump, and `next` may change its answer. So both are read again after this time. */
const lookMs = 10_000

/** Reports a run of one schedule that has outlasted both an hour and its next tick. It cuts no run off. */
export class HangWatch {
  /** When the run began that hangs now. */
  #begunAt: number | null = null

  constructor(
    readonly name: string,
    private readonly onTrouble: (warning: string) => void,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** How long the present run has lasted, if it hangs. Otherwise 0. */
  get hungMs(): number {
    return this.#begunAt === null ? 0 : this.scheduler.now() - this.#begunAt
  }

  /** Watches the run of the tick `at`, for which the tick `nextAt` waits. */
  run<T>(at: number, nextAt: () => number): MonoTypeOperatorFunction<T> {
    const { scheduler } = this
    const wallNow = wallNowOf(scheduler)
    return (run$) =>
      defer(() => {
        const begunAt = scheduler.now()
        const looking = timer(minHungMs, lookMs, scheduler)
          .pipe(first(() => wallNow() >= nextAt()))
          .subscribe(() => this.#report(at, begunAt))
        return run$.pipe(
          finalize(() => {
            looking.unsubscribe()
            this.#begunAt = null
          }),
        )
      })
  }

  #report(at: number, begunAt: number): void {
    this.#begunAt = begunAt
    this.onTrouble(
      `The schedule ${JSON.stringify(this.name)} hangs: its run for the time ${at} has lasted ${Math.round(this.hungMs / 60_000)} minutes, ` +
        'and later ticks wait for it. `rxraft transfer` or a restart ends that run. To end such runs in time, set `timeoutMs`.',
    )
  }
}
