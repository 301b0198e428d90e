import { either } from 'fp-ts'
import { Observable, type Subscriber, type TeardownLogic } from 'rxjs'
import { abortedBefore, type Call, type Signal, signalIn, type Then, type WaitOptions } from './abort.js'
import { IsolatedSubscriber } from './rx/isolated.js'

/** What all calls of one kind have in common, such as all proposals. */
export interface CallKind<Failure> {
  readonly Error: new (reason: Failure, options?: { readonly cause?: unknown }) => Error
}

type OnSubscribe<Event> = (subscriber: Subscriber<Event>) => TeardownLogic

/** All calls share one function. A closure for each would be most of a proposal's memory. */
function subscribeIsolated<Event>(this: Observable<Event>, subscriber: Subscriber<Event>): TeardownLogic {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- only its constructor passes this on
  return (this as Awaitable<Event, unknown>).onSubscribe(new IsolatedSubscriber(subscriber))
}

/** An Observable that a program can also await. RxJS looks for an Observable first, so it never takes the promise. */
export abstract class Awaitable<Event, Result> extends Observable<Event> implements Call<Event, Result> {
  constructor(
    /** @internal */
    readonly onSubscribe: OnSubscribe<Event>,
  ) {
    super(subscribeIsolated)
  }

  abstract result(options?: WaitOptions): Promise<Result>

  /** Makes `await call` the same as `await call.result()`. */
  get then(): Then<Event, Result> {
    return ((onResult, onError) => this.result().then(onResult, onError)) satisfies Promise<Result>['then'] as Then<Event, Result>
  }
}

/**
 * A call that has begun: a proposal, a read, a change of members, a transfer or a dispatch. It is an Observable of its
 * progress, which replays. Subscribing and unsubscribing only watch it. Await it for its result.
 */
export abstract class CallHandle<Event, Result, Failure> extends Awaitable<Event, Result> {
  /** @internal Set once a signal has ended the call itself, and not only a wait for it. */
  protected abortion: { readonly cause: unknown } | undefined
  /** @internal The server of this call. If it has failed, that is the cause of the call's error. */
  server: { readonly failure: { readonly cause: unknown } | undefined } | undefined

  /** @internal */
  protected abstract get kind(): CallKind<Failure>

  /** @internal The result or the failure, if this event is the last one. */
  abstract endOf(event: Event): either.Either<Failure, Result> | null

  /** @internal What a caller knows who stops waiting now. */
  abstract indeterminate(): Failure

  /** Resolves with the result. Rejects if there is none, or if the signal is aborted first: `reason` says why. */
  result(options?: WaitOptions): Promise<Result> {
    return this.settled(options, (event) => this.endOf(event))
  }

  /** @internal */
  protected settled<T>(options: WaitOptions | undefined, endOf: (event: Event) => either.Either<Failure, T> | null): Promise<T> {
    return new Promise((resolve, reject) => {
      const signal = signalIn(options)
      if (signal !== undefined) this.abortWith(signal, reject)
      const settle = (event: Event): void => {
        const end = endOf(event)
        if (end === null) return
        if (either.isRight(end)) resolve(end.right)
        else reject(new this.kind.Error(end.left, this.abortion ?? this.server?.failure))
      }
      this.listen(settle, reject)
    })
  }

  /** @internal Calls `onEnd` at the last event. */
  whenEnded(onEnd: () => void): void {
    this.listen((event) => this.endOf(event) !== null && onEnd(), onEnd)
  }

  /** @internal Watches the call until it ends. */
  protected listen(onEvent: (event: Event) => void, onError: (error: unknown) => void): void {
    this.subscribe({ next: onEvent, error: onError })
  }

  /** @internal A signal ends only the wait, and the call goes on. */
  protected abortWith(signal: Signal, reject: (error: Error) => void): void {
    abortedBefore(this, signal).subscribe((cause) => reject(new this.kind.Error(this.indeterminate(), { cause })))
  }
}
