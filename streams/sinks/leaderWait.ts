import type { SchedulerLike, Subscription } from 'rxjs'

/** Calls that wait until a leader is known, each for at most `leaderWaitMs`. Their sink bounds their number. */
export class LeaderWait<Call> {
  /** The timer of each call, oldest first. */
  readonly #timers = new Map<Call, Subscription>()

  constructor(
    private readonly options: { readonly scheduler: SchedulerLike; readonly leaderWaitMs?: number | undefined },
    private readonly refuse: (call: Call) => void,
  ) {}

  get isEnabled(): boolean {
    return (this.options.leaderWaitMs ?? 0) > 0
  }

  get isEmpty(): boolean {
    return this.#timers.size === 0
  }

  add(call: Call, waitMs: number | undefined = this.options.leaderWaitMs): void {
    const giveUp = (): void => {
      this.#timers.delete(call)
      this.refuse(call)
    }
    this.#timers.set(call, this.options.scheduler.schedule(giveUp, waitMs))
  }

  /** Ends the wait of one call. False if it does not wait. */
  remove(call: Call): boolean {
    this.#timers.get(call)?.unsubscribe()
    return this.#timers.delete(call)
  }

  /** Ends the wait of all calls, and returns them in their order. */
  release(): Call[] {
    const calls = [...this.#timers.keys()]
    for (const timer of this.#timers.values()) timer.unsubscribe()
    this.#timers.clear()
    return calls
  }
}
