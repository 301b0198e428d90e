import { from, Observable, type ObservableInput, Subject, takeUntil } from 'rxjs'
import { BrandedError } from '../../../src/brandedError.js'
import { currentValve } from './backpressure.js'
import { IsolatedSubscriber } from './isolated.js'

/**
 * A `for await` loop has fallen too far behind its stream. The iteration ends, so that unread values cannot fill the
 * memory. The limit is 65,536 values. On `patches$` and `history$` it is half of `maxStateBytes`, and at least 16 MiB.
 * Read faster, or use `changes`.
 *
 * @example
 * try {
 *   for await (const step of server.inspect$) console.log(step)
 * } catch (error) {
 *   if (error instanceof IteratorOverrun) alarm('this loop is too slow')
 * }
 */
export class IteratorOverrun extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.IteratorOverrun'
  override readonly name = 'IteratorOverrun'
  constructor(readonly maxBuffered: number) {
    super(`The reader of this stream fell ${maxBuffered} values behind and was cut off: read faster, or iterate over less of it.`)
  }
}

/**
 * A stream as an `AsyncIterable`: it buffers up to `maxBuffered` values between two reads. The next value ends the
 * iteration with an `IteratorOverrun`. `changes()` pauses instead, also within a pipe. Leaving the loop unsubscribes.
 */
export const iterate = <T>(stream$: ObservableInput<T>, { maxBuffered = 65_536 } = {}): AsyncIterableIterator<T> =>
  iterateWith(stream$, everyValue(maxBuffered))

export interface Waiting<T> {
  readonly value: T
}

/** The values that wait for a reader. `add` returns an error if the reader must be cut off. */
export interface Unread<T> {
  add(value: T): IteratorOverrun | undefined
  take(): Waiting<T> | undefined
  clear(): void
}

const everyValue = <T>(maxBuffered: number): Unread<T> => {
  const buffer: (Waiting<T> & { readonly resume?: () => void })[] = []
  return {
    add: (value) => {
      const valve = currentValve()
      if (buffer.length < maxBuffered) return void buffer.push({ value })
      return valve === null ? new IteratorOverrun(maxBuffered) : void buffer.push({ value, resume: valve.pause() })
    },
    take: () => {
      const first = buffer.shift()
      first?.resume?.()
      return first
    },
    clear: () => buffer.splice(0).forEach(({ resume }) => resume?.()),
  }
}

export const iterateWith = <T>(stream$: ObservableInput<T>, unread: Unread<T>): AsyncIterableIterator<T> => {
  const readers: { readonly resolve: (r: IteratorResult<T>) => void; readonly reject: (e: unknown) => void }[] = []
  let ending: { readonly error: unknown } | 'complete' | null = null

  /** A stream may emit while it is being subscribed to, when there is no subscription yet. */
  const cut$ = new Subject<void>()

  const finish = (how: { readonly error: unknown } | 'complete'): void => {
    ending ??= how
    for (const { resolve, reject } of readers.splice(0)) {
      if (how === 'complete') resolve({ done: true, value: undefined })
      else reject(how.error)
    }
    cut$.next()
  }
  from(stream$)
    .pipe(takeUntil(cut$))
    .subscribe({
      next: (value) => {
        const reader = readers.shift()
        if (reader !== undefined) return reader.resolve({ done: false, value })
        const error = unread.add(value)
        if (error !== undefined) finish({ error })
      },
      error: (error: unknown) => finish({ error }),
      complete: () => finish('complete'),
    })

  const iterator: AsyncIterableIterator<T> = {
    [Symbol.asyncIterator]: () => iterator,
    next: () => {
      const buffered = unread.take()
      if (buffered !== undefined) return Promise.resolve({ done: false, value: buffered.value })
      if (ending === 'complete') return Promise.resolve({ done: true, value: undefined })
      // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- a stream's error is passed on as it is
      if (ending !== null) return Promise.reject(ending.error)
      return new Promise((resolve, reject) => {
        readers.push({ resolve, reject })
      })
    },
    return: () => {
      finish('complete')
      unread.clear()
      return Promise.resolve({ done: true, value: undefined })
    },
  }
  return iterator
}

/**
 * An Observable that also works with `for await`. A stream piped from it is a plain Observable.
 *
 * A loop that falls 65,536 values behind ends with an `IteratorOverrun`, but `changes` and `outcomes` pause for it. A
 * loop over states, such as `value$` or `select`, skips to the newest state instead. It does so when its body has
 * stalled for a second with 16 MiB of unread states, and in any case at 256 MiB.
 *
 * @example
 * for await (const role of server.role$) if (role === 'Leader') break
 */
export class IterableObservable<T> extends Observable<T> {
  constructor(stream$: Observable<T>) {
    super((subscriber) => stream$.subscribe(new IsolatedSubscriber(subscriber)))
  }

  /** Lets `for await` read the stream. */
  [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    return iterate(this)
  }
}
