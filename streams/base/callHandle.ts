import { either } from 'fp-ts'
import { Observable, type Subscriber, type TeardownLogic } from 'rxjs'
import { abortedBefore, type Call, type Signal, signalIn, type WaitOptions } from './abort.js'
import { warn } from './warn.js'
import { IsolatedSubscriber } from './rx/isolated.js'

/** What all calls of one kind have in common, such as all proposals. */
export interface CallKind<Failure> {
  /** The call as a warning shows it. */
  readonly name: string
  readonly Error: new (reason: Failure, options?: { readonly cause?: unknown }) => Error
}

const warned = new Set<string>()

type OnSubscribe<Event> = (subscriber: Subscriber<Event>) => TeardownLogic

/** All calls share one function. A closure for each would be most of a proposal's memory. */
function subscribeIsolated<Event>(this: Observable<Event>, subscriber: Subscriber<Event>): TeardownLogic {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- only its constructor passes this on
  return (this as NotAPromise<Event>).onSubscribe(new IsolatedSubscriber(subscriber))
}

/** An Observable that looks as if one could await it, and warns if a program does. */
export abstract class NotAPromise<Event> extends Observable<Event> {
  constructor(
    /** @internal */
    readonly onSubscribe: OnSubscribe<Event>,
  ) {
    super(subscribeIsolated)
  }

  /** @internal */
  protected abstract get kind(): Pick<CallKind<never>, 'name'>

  /**
   * `await` looks for this method, finds none, and goes on at once. So the getter warns, once for each kind of call.
   * A handle cannot become a promise: programs return it from async functions, and would get its result in its place.
   */
  private get then(): undefined {
    const { name } = this.kind
    if (!warned.has(name)) warn(`\`await ${name}\` does not wait, and neither does an async function that returns it: add \`.result()\`.`)
    warned.add(name)
    return undefined
  }
}

/**
 * A call that has begun: a proposal, a read, a change of members, a transfer or a dispatch. It is an Observable of its
 * progress, which replays. Subscribing and unsubscribing only watch it. It is not a promise: await its `result()`.
 */
export abstract class CallHandle<Event, Result, Failure> extends NotAPromise<Event> implements Call<Event, Result> {
  /** @internal Set once a signal has ended the call itself, and not only a wait for it. */
  protected abortion: { readonly cause: unknown } | undefined
  /** @internal The server of this call. If it has failed, that is the cause of the call's error. */
  server: { readonly failure: { readonly cause: unknown } | undefined } | undefined

  /** @internal */
  protected abstract override get kind(): CallKind<Failure>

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

  /** @internal Watches the call until it ends. */
  protected listen(onEvent: (event: Event) => void, onError: (error: unknown) => void): void {
    this.subscribe({ next: onEvent, error: onError })
  }

  /** @internal A signal ends only the wait, and the call goes on. */
  protected abortWith(signal: Signal, reject: (error: Error) => void): void {
    abortedBefore(this, signal).subscribe((cause) => reject(new this.kind.Error(this.indeterminate(), { cause })))
  }
}
