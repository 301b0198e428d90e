import { catchError, EMPTY, endWith, ignoreElements, NEVER, Observable, type Subscription, takeUntil } from 'rxjs'
import { having } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { checkNames, type Exactly, type Names, type Wording } from '../../src/options/names.js'
import { outsideRequests } from './asyncContext.js'
import type { Listener } from './rx/watcher.js'

/** An `AbortSignal`. It is declared by its structure, so that you need the types of neither Node nor the DOM. */
export interface Signal {
  /** True once the caller has given up. */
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
 * while a call waits: Node keeps a signal of `AbortSignal.any` in memory as long as it has a listener. A `Subject`
 * would search its list for each call that leaves.
 */
const waiting = new WeakMap<Signal, Waiting>()

interface Waiting {
  readonly listeners: Set<Listener<unknown>>
  readonly abort: () => void
}

const waitingFor = (signal: Signal): Waiting => {
  const listeners = new Set<Listener<unknown>>()
  const abort = (): void => outsideRequests(() => listeners.forEach((listener) => tell(listener, signal)))
  waiting.set(signal, { listeners, abort })
  return { listeners, abort }
}

const tell = (listener: Listener<unknown>, { reason }: Signal): void => {
  listener.next(reason)
  listener.complete()
}

/** Gives `listener` the reason when the signal is aborted, or at once if it is already. Unsubscribing ends the wait. */
export const watchSignal = (signal: Signal, listener: Listener<unknown> & Subscription): void => {
  if (listener.closed) return
  if (signal.aborted) return tell(listener, signal)
  const { listeners, abort } = waiting.get(signal) ?? waitingFor(signal)
  if (listeners.add(listener).size === 1) signal.addEventListener('abort', abort)
  listener.add(() => {
    if (listeners.delete(listener) && listeners.size === 0) signal.removeEventListener?.('abort', abort)
  })
}

/** Emits the reason when the signal is aborted, or at once if it is already. Without a signal it never emits. */
export const whenAborted = (signal: Signal | undefined): Observable<unknown> =>
  signal === undefined ? NEVER : new Observable((subscriber) => watchSignal(signal, subscriber))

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
