import { Observable, type Observer, type SchedulerLike, type Subscriber, Subscription } from 'rxjs'
import { wallNowOf } from '../time/clock.js'
import { emitWithValve, type Valve } from './backpressure.js'
import { IterableObservable } from './iterable.js'

/**
 * A step of a cursor. `skipped`: it did some work, and has no value for that. `idle`: it has nothing now, and wakes its
 * reader later.
 */
export type Step<T> = { readonly value: T } | 'skipped' | 'idle' | 'ended'

/** The one who reads a cursor. */
export interface CursorReader {
  /** Says that a step may give something now. */
  readonly wake: () => void
  /** Takes one step at once, outside of the time slices. The reader must be waiting. */
  readonly stepNow: () => void
  /** True while the reader waits for a value. False while it is busy with the last one. */
  readonly isWaiting: () => boolean
  /** Ends when the reader leaves. */
  readonly lifetime: Subscription
}

/** Opens a cursor, and returns the function that makes its next step. If that throws, the stream fails. */
export type Cursor<T> = (reader: CursorReader) => () => Step<T>

const maxTimeSliceMs = 4
/** Virtual time stands still during a time slice. */
const maxStepsPerSlice = 4_096

/**
 * A stream whose values are made when the reader asks for them, so it has no buffer. `for await` asks for one at a
 * time. A subscription asks for all, and gets them in time slices, unless a consumer closes its valve.
 */
export class CursorObservable<T> extends IterableObservable<T> {
  constructor(
    readonly cursor: Cursor<T>,
    private readonly scheduler: SchedulerLike,
  ) {
    super(new Observable((subscriber) => readWithValve(cursor, subscriber, scheduler)))
  }

  override [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    const asked: { readonly resolve: (result: IteratorResult<T>) => void; readonly reject: (error: unknown) => void }[] = []
    const done = { done: true, value: undefined } as const
    const lifetime = new Subscription(() => asked.splice(0).forEach(({ resolve }) => resolve(done)))
    const observer: Observer<T> = {
      next: (value) => asked.shift()?.resolve({ done: false, value }),
      error: (error: unknown) => asked.shift()?.reject(error),
      complete: () => undefined,
    }
    const { run } = read(this.cursor, observer, { lifetime, isWaiting: () => asked.length > 0, scheduler: this.scheduler })
    const iterator: AsyncIterableIterator<T> = {
      [Symbol.asyncIterator]: () => iterator,
      next: () =>
        new Promise((resolve, reject) => {
          if (lifetime.closed) return resolve(done)
          asked.push({ resolve, reject })
          run()
        }),
      return: () => {
        lifetime.unsubscribe()
        return Promise.resolve(done)
      },
    }
    return iterator
  }
}

const readWithValve = <T>(cursor: Cursor<T>, subscriber: Subscriber<T>, scheduler: SchedulerLike): void => {
  let pauses = 0
  const valve: Valve = {
    pause: () => {
      pauses++
      return () => {
        if (--pauses === 0) run()
      }
    },
  }
  const observer: Observer<T> = {
    next: (value) => emitWithValve(valve, subscriber, value),
    error: (error: unknown) => subscriber.error(error),
    complete: () => subscriber.complete(),
  }
  const { run, wake } = read(cursor, observer, { lifetime: subscriber, isWaiting: () => pauses === 0, scheduler })
  wake()
}

/** Gives values to the observer while it waits. `run` does that now, and `wake` in the next turn. */
const read = <T>(
  cursor: Cursor<T>,
  observer: Observer<T>,
  { lifetime, isWaiting, scheduler }: Pick<CursorReader, 'lifetime' | 'isWaiting'> & { readonly scheduler: SchedulerLike },
): { readonly run: () => void; readonly wake: () => void } => {
  const now = wallNowOf(scheduler)
  let turn: Subscription | undefined
  let steps = 0
  let begunAt = 0
  let isRunning = false

  const wake = (): void => {
    if (lifetime.closed) return
    turn ??= scheduler.schedule(() => {
      turn = undefined
      steps = 0
      run()
    })
  }
  const isSpent = (): boolean => steps >= maxStepsPerSlice || (steps > 0 && now() - begunAt >= maxTimeSliceMs)
  /** Returns false if no further step is due. */
  const takeStep = (isOfSlice: boolean): boolean => {
    try {
      const next = step()
      if (next === 'idle') return false
      if (next !== 'ended') {
        // The next time slice begins in the next turn.
        if (isOfSlice && steps++ === 0) wake()
        if (next !== 'skipped') observer.next(next.value)
        return true
      }
      observer.complete()
    } catch (error) {
      observer.error(error)
    }
    lifetime.unsubscribe()
    return false
  }
  const run = (): void => {
    if (isRunning) return
    isRunning = true
    if (steps === 0) begunAt = now()
    while (!lifetime.closed && isWaiting() && !isSpent() && takeStep(true));
    isRunning = false
  }
  lifetime.add(() => turn?.unsubscribe())
  const step = cursor({ wake, stepNow: () => takeStep(false), isWaiting, lifetime })
  return { run, wake }
}
