import { Observable, type SchedulerLike, Subscription, tap } from 'rxjs'
import { type Method, patchMethod, type Undo } from '../patches.js'
import type { Wait } from './waits.js'

/** A subscriber, and those to which it passes its values. */
const chainOf = (subscriber: unknown): ReadonlyArray<Subscription> => {
  const chain: Subscription[] = []
  for (let link = subscriber; link instanceof Subscription; link = Reflect.get(link, 'destination')) chain.push(link)
  return chain
}

/**
 * Finds the promises for which the streams of a test wait. RxJS has no hook for that, but it calls `then` with two
 * callbacks while it subscribes. A promise that a stream only starts, such as a line for a log, does not count.
 */
export class PromiseWatch {
  readonly waits = new Set<Wait>()
  /** The waits that are pending, and still have their subscriber. */
  readonly open = new Set<Wait>()
  /** True if any code has called `then`. */
  hasSeenPromise = false
  private readonly streams = new WeakMap<object, string>()
  /** The innermost call of `subscribe` that is in progress for a watched stream. */
  private subscribing: { readonly stream: string; readonly subscriber: Subscription } | undefined

  constructor(private readonly clock: Pick<SchedulerLike, 'now'>) {}

  /** Watches the callers that belong to the run. */
  patch(isOfRun = (): boolean => true): ReadonlyArray<Undo> {
    return [
      patchMethod(Observable.prototype, 'subscribe', isOfRun, (real, args) => this.onSubscribe(real, args)),
      patchMethod(Promise.prototype, 'then', isOfRun, (real, args) => real(...this.onThen(args))),
    ]
  }

  /** The same stream, whose waits are recorded under this name. */
  watch<T>(stream: string, source$: Observable<T>): Observable<T> {
    const bypass = (): void => {
      for (const wait of this.open) if (wait.stream === stream && wait.at < this.clock.now()) wait.status = 'Bypassed'
    }
    return new Observable<T>((subscriber) => {
      this.streams.set(subscriber, stream)
      return source$.pipe(tap(bypass)).subscribe(subscriber)
    })
  }

  private onSubscribe(subscribe: Method, args: unknown[]): unknown {
    const [subscriber] = args
    const outer = this.subscribing
    // The subscriber of `share` has no destination in the stream, so it belongs to the call that connects it.
    const stream =
      chainOf(subscriber)
        .map((link) => this.streams.get(link))
        .find(Boolean) ?? outer?.stream
    this.subscribing = stream !== undefined && subscriber instanceof Subscription ? { stream, subscriber } : undefined
    if (this.subscribing !== undefined) this.streams.set(this.subscribing.subscriber, this.subscribing.stream)
    try {
      return subscribe(...args)
    } finally {
      this.subscribing = outer
    }
  }

  private onThen(callbacks: unknown[]): unknown[] {
    this.hasSeenPromise = true
    if (this.subscribing === undefined || callbacks.filter((callback) => typeof callback === 'function').length < 2) return callbacks
    const { stream, subscriber } = this.subscribing
    const wait: Wait = { stream, depth: chainOf(subscriber).length, at: this.clock.now(), status: 'Blocked' }
    this.waits.add(wait)
    this.open.add(wait)
    subscriber.add(() => {
      // A stream that leaves at once, as the loser of a `race` does, has not waited.
      if (this.open.delete(wait) && wait.at === this.clock.now()) this.waits.delete(wait)
    })
    return callbacks.map((callback) => (value: unknown) => {
      wait.status = 'Settled'
      this.open.delete(wait)
      return (callback as Method)(value)
    })
  }
}
