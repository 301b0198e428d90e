import { AsyncSubject, defer, EMPTY, map, type Observable, ReplaySubject, Subject, takeUntil } from 'rxjs'
import { type Signal, whenAborted } from '../../../base/abort.js'
import { asyncDispose, disposing, type Disposing } from '../../../base/dispose.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { abortedWith, ClientError, closed } from './outcome.js'

/** A lease or a lock that `acquire` gave. Disposing gives it up, and rejects if it was lost before. */
export type Acquired<T> = T &
  Disposing & {
    /** Emits the error if it is lost. Completes when it is no longer held; replays. */
    readonly lost$: Observable<unknown>
  }

/**
 * A lease, a lock or an election. It is held for as long as it is subscribed to. A signal ends only the wait for it.
 *
 * @example
 * await using lock = await client.lock('backup', { signal: AbortSignal.timeout(5_000) }).acquire()
 * console.log(lock.token) // given up at the end of the block
 */
export class Holding<T extends object> extends IterableObservable<T & Disposing> {
  /** Subscribes, and resolves when it is held. It stays held until it is disposed. Rejects with a `ClientError`. */
  acquire(): Promise<Acquired<T>> {
    return new Promise((resolve, reject) => {
      const lost$ = new ReplaySubject<unknown>(1)
      let loss: { readonly error: unknown } | null = null
      let isGivenUp = false
      const end = (error: unknown): void => {
        if (!isGivenUp) {
          loss = { error }
          lost$.next(error)
        }
        lost$.complete()
        // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- a stream's error is passed on as it is
        reject(error)
      }
      const acquired = (held: T & Disposing): Acquired<T> => ({
        ...held,
        lost$,
        ...disposing(async () => {
          isGivenUp = true
          await held[asyncDispose]()
          if (loss !== null) throw loss.error
        }),
      })
      this.subscribe({ next: (held) => resolve(acquired(held)), error: end, complete: () => end(new ClientError(closed)) })
    })
  }
}

/** Receives the outcome of the command that revokes a lease. */
export type OnRevoke = (outcome$: Observable<unknown>) => void

/**
 * `hold` emits once, and holds until it is unsubscribed. Disposing its value does that too, and waits for the store.
 */
export const holding = <T extends object>(signal: Signal | undefined, hold: (onRevoke: OnRevoke) => Observable<T>): Holding<T> =>
  new Holding(
    defer(() => {
      let revoked$: Observable<unknown> = EMPTY
      const held$ = new Subject<void>()
      const released$ = new AsyncSubject<void>()
      const release = disposing(() => {
        released$.next()
        released$.complete()
        return revoked$
      })
      const aborted$ = whenAborted(signal).pipe(
        map((cause) => {
          throw new ClientError(abortedWith(cause, false))
        }),
        takeUntil(held$),
      )
      return hold((outcome$) => (revoked$ = outcome$)).pipe(
        map((value) => {
          held$.next()
          // Not enumerable, so that the value stays equal to its plain fields.
          return Object.defineProperty(value, asyncDispose, { value: release[asyncDispose] }) as T & Disposing
        }),
        takeUntil(aborted$),
        takeUntil(released$),
      )
    }),
  )
