import { from, type ObservableInput, type SchedulerLike } from 'rxjs'

/**
 * A scenario as a generator. It yields a time to sleep, in milliseconds, or something to wait for. So the same text
 * runs on the real clock and in virtual time.
 */
export type Script<T = void> = Generator<number | Waitable, T, unknown>

/** Something that will be over. */
export interface Waitable {
  /** Calls back once when it is over. */
  onDone(callback: () => void): void
}

type Settled<T> = { readonly value: T } | { readonly error: unknown }

/** A running script. */
export class Task<T = void> implements Waitable {
  private outcome: Settled<T> | null = null
  private readonly waiting: (() => void)[] = []

  /** Begins in the next turn of `scheduler`. `check` throws to end the script early. */
  constructor(
    private readonly script: Script<T>,
    private readonly scheduler: SchedulerLike,
    private readonly check: () => void,
  ) {
    scheduler.schedule(this.resume)
  }

  get done(): boolean {
    return this.outcome !== null
  }

  /** The value that the script returned; throws the error that it threw. */
  result(): T {
    if (this.outcome === null) throw new Error('the script has not ended')
    if ('error' in this.outcome) throw this.outcome.error
    return this.outcome.value
  }

  onDone(callback: () => void): void {
    if (this.done) callback()
    else this.waiting.push(callback)
  }

  private readonly resume = (): void => {
    let next: IteratorResult<number | Waitable, T>
    try {
      this.check()
      next = this.script.next()
    } catch (error) {
      return this.end({ error })
    }
    if (next.done === true) this.end({ value: next.value })
    else if (typeof next.value === 'number') this.scheduler.schedule(this.resume, next.value)
    else next.value.onDone(this.resume)
  }

  private end(outcome: Settled<T>): void {
    this.outcome = outcome
    for (const callback of this.waiting) callback()
  }
}

/** Waits for all tasks and returns their values; throws the error of the first that failed. */
export function* all<T>(tasks: ReadonlyArray<Task<T>>): Script<ReadonlyArray<T>> {
  for (const task of tasks) yield task
  return tasks.map((task) => task.result())
}

/** Waits for the first value, and looks in between whether the script may go on. Throws the error of the source. */
export function* answerOf<T>(source: ObservableInput<T>, scheduler: SchedulerLike): Script<T> {
  let outcome: Settled<T> | null = null
  let wake: () => void = () => undefined
  const end = (how: Settled<T>): void => {
    outcome ??= how
    wake()
  }
  from(source).subscribe({
    next: (value) => end({ value }),
    error: (error: unknown) => end({ error }),
    complete: () => end({ error: new Error('it ended without an answer') }),
  })
  const overOrLater: Waitable = {
    onDone: (callback) => {
      const later = scheduler.schedule(callback, lookEveryMs)
      wake = () => {
        later.unsubscribe()
        wake = () => undefined
        callback()
      }
    },
  }
  while (outcome === null) yield overOrLater
  const { value, error } = outcome as Partial<{ value: T; error: unknown }>
  if (error !== undefined) throw error instanceof Error ? error : new Error('it failed without an error', { cause: error })
  return value as T
}

const lookEveryMs = 1_000
