import { catchError, defer, EMPTY, endWith, ignoreElements, NEVER, Observable, of, share, takeUntil } from 'rxjs'
import { having } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { checkNames, type Exactly, type Names, type Wording } from '../../src/options/names.js'
import { outsideRequests, within } from './asyncContext.js'

/** An `AbortSignal`. It is declared by its structure, so that you need the types of neither Node nor the DOM. */
export interface Signal {
  readonly aborted: boolean
  readonly reason?: unknown
  /** Calls `listener` when the signal is aborted. */
  addEventListener(type: 'abort', listener: () => void): void
  /** Is called when no call waits any more, so that the signal can be collected. */
  removeEventListener?(type: 'abort', listener: () => void): void
}

/** The `AbortSignal` of the program that uses these types, from the DOM or from Node. */
export type HostSignal = typeof globalThis extends { readonly AbortSignal: { readonly prototype: infer S } } ? S : never

/** The options of a call that waits. */
export interface WaitOptions {
  /** Ends the wait. The error then has the signal's reason as its `cause`. */
  readonly signal?: Signal | undefined
}

/** The wait was ended by its signal. */
export interface Aborted {
  readonly _tag: 'Aborted'
}

export const aborted: Aborted = { _tag: 'Aborted' }

/** The signal in the options of a call. `names` has all of its options, if it has others. Throws `InvalidOption`. */
export function signalIn<O extends WaitOptions>(options: (O & Exactly<O, 'signal'>) | undefined): Signal | undefined
export function signalIn<O extends WaitOptions, Name extends string>(
  options: O | undefined,
  names: Names<O, Name>,
  wording?: Wording,
): Signal | undefined
export function signalIn(options: WaitOptions | undefined, names = onlySignal, wording?: Wording): Signal | undefined {
  // `commands.map(server.propose)` passes an index.
  if (options === undefined || typeof options === 'number') return undefined
  if ('aborted' in Object(options)) throw new InvalidOption('options', 'is a signal: write { signal }')
  checkNames(options, names, wording)
  if (options.signal !== undefined) having('addEventListener')('signal', options.signal)
  return options.signal
}

/** The names of `WaitOptions`. */
export const onlySignal: ReadonlyArray<'signal'> = ['signal']

/**
 * Many calls may share one signal, and Node warns of more than ten listeners. So a signal has one listener, and only
 * while a call waits: Node keeps a signal of `AbortSignal.any` in memory as long as it has a listener.
 */
const aborts = new WeakMap<Signal, Observable<unknown>>()

const abortOf = (signal: Signal): Observable<unknown> => {
  const known = aborts.get(signal)
  if (known !== undefined) return known
  const abort$ = new Observable((subscriber) => {
    const abort = (): void => {
      subscriber.next(signal.reason)
      subscriber.complete()
    }
    signal.addEventListener('abort', abort)
    return () => signal.removeEventListener?.('abort', abort)
  }).pipe(within(outsideRequests), share())
  aborts.set(signal, abort$)
  return abort$
}

/** Emits the reason when the signal is aborted, or at once if it is already. Without a signal it never emits. */
export const whenAborted = (signal: Signal | undefined): Observable<unknown> =>
  signal === undefined ? NEVER : defer(() => (signal.aborted ? of(signal.reason) : abortOf(signal)))

/** Emits the reason if the signal is aborted before `call$` has ended. */
export const abortedBefore = (call$: Observable<unknown>, signal: Signal | undefined): Observable<unknown> =>
  whenAborted(signal).pipe(
    takeUntil(
      call$.pipe(
        ignoreElements(),
        catchError(() => EMPTY),
        endWith(null),
      ),
    ),
  )

/**
 * A call that has begun. For RxJS it is a stream of its progress, which replays. For `await` it is a promise of its
 * result.
 */
export interface Call<Event, Result> extends Observable<Event> {
  /** Resolves with the result. A signal ends only this wait, and the call goes on. */
  result(options?: WaitOptions): Promise<Result>
  /** Makes `await call` the same as `await call.result()`. */
  readonly then: Then<Event, Result>
}

/** The method `then` of a call. */
export interface Then<Event, Result> {
  <A = Result, B = never>(
    onResult?: ((result: Result) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B>
  /**
   * Nothing can call this one, but types are inferred from the last signature. From the first, RxJS would infer that
   * `mergeMap(() => call)` emits events or results. From this one it infers events, and `Awaited` finds the result.
   */
  (this: never, onResult: (result: Event & PromiseLike<Result>) => never): Promise<never>
}
