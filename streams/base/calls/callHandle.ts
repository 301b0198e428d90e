import { either } from 'fp-ts'
import { ignoreElements, Observable, type Observer, type Subscriber, type Subscription, tap, type TeardownLogic } from 'rxjs'
import { type Aborted, type Signal, signalIn, type WaitOptions, watchSignal } from '../abort.js'
import { IsolatedSubscriber } from '../rx/isolated.js'
import { notifySafely, Watcher } from '../rx/watcher.js'
import { Awaitable } from './awaitable.js'
import { type Ending, isInDoubt, isVerdict, threw } from './endings.js'
import type { CallOrigin } from './unreceived.js'

/** What all calls of one kind have in common, such as all proposals. */
export interface CallKind<Failure> {
  /** The word for one such call in the log. */
  readonly name: string
  readonly Error: new (reason: Failure, options?: { readonly cause?: unknown }) => Error
}

type AnyCall = CallHandle<unknown, unknown, Ending>

/** The memory that a pipe, and a signal, add to a pending call. A pipe with `retry` takes up to twice as much. */
const pipeBytes = 1_280
export const signalBytes = 2_560

/** All calls share one function. A closure for each would be most of a proposal's memory. */
function subscribeProgram(this: Observable<unknown>, subscriber: Subscriber<unknown>): TeardownLogic {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- only its constructor passes this on
  const call = this as AnyCall
  return call.holding(pipeBytes).onSubscribe(new CallSubscriber(subscriber, call, true))
}

/** The `onSubscribe` of a call that has a `listen` of its own. */
export function subscribeByListening<Progress>(this: Pick<AnyCall, 'listen' | 'endOf'>, subscriber: Subscriber<Progress>): void {
  const onEvent = (event: unknown): void => {
    const isLast = this.endOf(event) !== null
    subscriber.next(event as Progress)
    if (isLast) subscriber.complete()
  }
  this.listen(onEvent, (error) => subscriber.error(error))
}

/**
 * A call that has begun: a proposal, a read, a change of members, a transfer or a dispatch. It is an Observable of its
 * progress, which replays, and which fails if the call has surely changed nothing. Subscribing and unsubscribing only
 * watch it. Await it for its result. The log gets its error if no promise or subscriber does.
 *
 *   progress   --a--i|    ---r|        a: Appended, i: Indeterminate, r: a refusal
 *   call       --a--i|    ---#
 */
export abstract class CallHandle<Event, Result, Failure extends Ending> extends Awaitable<Event, Result> {
  /** @internal Set once a signal has ended the call itself, and not only a wait for it. */
  protected abortion: ErrorOptions | undefined
  /** @internal */
  origin: CallOrigin | undefined
  /** A late `await` or subscriber takes a failure back, unless it is logged. */
  private receipt: 'Open' | 'Received' | { readonly failure: Ending; readonly takeBack?: () => void } = 'Open'

  constructor(
    /** @internal Gives a subscriber the progress, with each ending as a value. */
    readonly onSubscribe: (subscriber: Subscriber<Event | Failure>) => TeardownLogic,
  ) {
    super(subscribeProgram)
  }

  /** @internal */
  abstract get kind(): CallKind<Failure | Aborted>

  /** @internal The result or the failure, if this event is the last one. */
  abstract endOf(event: Event | Failure): either.Either<Failure, Result> | null

  /** @internal What a caller knows who stops waiting now. */
  abstract indeterminate(): Failure | Aborted

  /** Resolves with the result. Rejects if there is none, or if the signal is aborted first: `reason` says why. */
  result(options?: WaitOptions): Promise<Result> {
    return this.settled(options, (event) => this.endOf(event))
  }

  /** Watches the call. Without a function for errors, a failure ends only this subscription, and is logged. */
  override subscribe(
    first?: Partial<Observer<Event>> | ((event: Event) => void) | null,
    error?: ((error: unknown) => void) | null,
    complete?: (() => void) | null,
  ): Subscription {
    const observer = (typeof first === 'object' && first) || ({ next: first, error, complete } as Partial<Observer<Event>>)
    if (observer.error) return super.subscribe(observer)
    return new Observable<Event>((subscriber) => this.onSubscribe(new CallSubscriber(subscriber, this, false))).subscribe(observer)
  }

  /** @internal The library reads its own calls here, where each ending is a value. No failure is logged. */
  get progress$(): Observable<Event | Failure> {
    this.receive()
    return this.watched$
  }

  /** @internal Completes if `result()` resolves, and fails if it rejects, but without the delay of a promise. */
  get success$(): Observable<never> {
    const check = (event: Event | Failure): void => {
      const end = this.endOf(event)
      if (end === null || either.isRight(end)) return
      this.receive()
      throw this.errorOf(end.left)
    }
    return this.watched$.pipe(tap({ next: check, error: () => this.receive() }), ignoreElements())
  }

  /** @internal Calls `onEnd` at the last event. */
  whenEnded(onEnd: () => void): void {
    this.listen((event) => this.endOf(event) !== null && onEnd(), onEnd)
  }

  /** @internal Says where the call was made. It may have failed already. */
  madeAt(origin: CallOrigin): this {
    if (this.origin !== undefined) return this
    this.origin = origin
    if (typeof this.receipt === 'object') this.report(this.receipt.failure)
    return this
  }

  /** @internal Counts this memory against the bound on the pending calls of its origin, until the call ends. */
  holding(bytes: number): this {
    const { origin } = this
    if (origin === undefined || bytes === 0) return this
    origin.heldBytes += bytes
    this.whenEnded(() => (origin.heldBytes -= bytes))
    return this
  }

  /** @internal The caller handles any failure: log none. */
  receive(): void {
    if (typeof this.receipt === 'object') this.receipt.takeBack?.()
    this.receipt = 'Received'
  }

  /** @internal True if this event says that the call has surely changed nothing. */
  isRefusal(event: Event | Failure): event is Failure {
    const end = this.endOf(event)
    return end !== null && either.isLeft(end) && !isVerdict(end.left) && !isInDoubt(end.left)
  }

  /** @internal */
  errorOf(failure: Failure | Aborted, cause = this.abortion ?? this.origin?.failure): Error {
    return new this.kind.Error(failure, cause)
  }

  /** @internal Watches the call until it ends. A failure is still logged. */
  listen(onEvent: (event: Event | Failure) => void, onError: (error: unknown) => void): void {
    this.watched$.subscribe({ next: onEvent, error: onError })
  }

  /** @internal The same as `progress$`, but a failure is still logged. */
  get watched$(): Observable<Event | Failure> {
    return new Observable((subscriber) => this.onSubscribe(new IsolatedSubscriber(subscriber)))
  }

  /** @internal Each kind of call reports its failure here. */
  protected report(failure: Ending): void {
    if (this.receipt === 'Received' || failure._tag === 'Aborted' || isVerdict(failure)) return
    this.receipt = { failure, ...(this.origin && { takeBack: this.origin.unreceived.add(this.kind.name, failure) }) }
  }

  /** @internal A call that wraps another one does not notify by itself, so it watches for its failure. */
  protected reportWhenEnded(): void {
    const onEvent = (event: Event | Failure): void => {
      const end = this.endOf(event)
      if (end !== null && either.isLeft(end)) this.report(end.left)
    }
    this.listen(onEvent, () => this.report(threw))
  }

  /** @internal */
  protected settled<T>(options: WaitOptions | undefined, endOf: (event: Event | Failure) => either.Either<Failure, T> | null): Promise<T> {
    return new Promise((resolve, reject) => {
      const signal = signalIn(options)
      this.receive()
      if (signal !== undefined) this.abortWith(signal, reject)
      const settle = (event: Event | Failure): void => {
        const end = endOf(event)
        if (end === null) return
        if (either.isRight(end)) resolve(end.right)
        else reject(this.errorOf(end.left))
      }
      this.listen(settle, reject)
    })
  }

  /** @internal A signal ends only the wait, and the call goes on. */
  protected abortWith(signal: Signal, reject: (error: Error) => void): void {
    this.untilEnd(signal, (cause) => reject(this.errorOf(this.indeterminate(), { cause })))
  }

  /** @internal Calls `onAbort` if the signal is aborted before the call has ended. */
  protected untilEnd(signal: Signal, onAbort: (cause: unknown) => void): void {
    const waiting = new Watcher(onAbort)
    this.whenEnded(() => waiting.unsubscribe())
    watchSignal(signal, waiting)
  }
}

/** Gives a subscriber of the program the values of a call, and its refusal as an error. */
class CallSubscriber<Event, Failure extends Ending> extends IsolatedSubscriber<Event | Failure> {
  constructor(
    private readonly program: Subscriber<Event>,
    private readonly call: CallHandle<Event, unknown, Failure>,
    private readonly takesErrors: boolean,
  ) {
    super(program)
  }

  override next(event: Event | Failure): void {
    if (this.call.isRefusal(event)) this.fail(() => this.call.errorOf(event))
    else super.next(event)
  }

  override error(error: unknown): void {
    this.fail(() => error)
  }

  private fail(errorOf: () => unknown): void {
    if (this.closed) return
    if (!this.takesErrors) return notifySafely(() => this.program.unsubscribe())
    this.call.receive()
    super.error(errorOf())
  }
}
