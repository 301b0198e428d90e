import { catchError, map, type Observable, takeUntil, throwError } from 'rxjs'
import * as either from '../../../src/either.js'
import { type Key, withPrefix } from '../../../src/kv/key.js'
import { whole } from '../../base/options/checks.js'
import { IterableObservable } from '../../base/rx/iterable.js'
import { WatchError } from '../watchError.js'
import { textOfKey } from '../text.js'
import { answerIn, type Asking, type CallOptions, timeoutOf } from './asking.js'
import type { Client, LockOptions } from './client.js'
import { keyIn, valueIn } from './commands.js'
import type { Core } from './core.js'
import { itemOrNull } from './items.js'
import { leasing, type LeasingOptions } from './lease.js'
import { type Held, headOf, type WaitQueueOptions, waitInQueue } from './waitQueue.js'
import type { ClientTuning } from './options.js'
import { ClientError, historyEnded } from './outcome.js'

interface ConcurrencyOptions extends ClientTuning, Pick<Asking, 'begin' | 'pages'>, Pick<Core, 'watch'> {
  readonly closed$: Observable<unknown>
}

/** The methods of a client that coordinate with other clients: leases, locks and elections. */
export const concurrencyOf = (
  client: () => Client,
  { begin, pages, watch, closed$, ...options }: ConcurrencyOptions,
): Pick<Client, 'lease' | 'lock' | 'campaign' | 'leaderOf'> => {
  const reached = (given: CallOptions): Pick<WaitQueueOptions, 'pages' | 'watch'> => ({
    pages: (prefix) => pages(withPrefix(prefix), given),
    watch: (prefix, fromRevision) => watch(prefix, fromRevision, null).pipe(catchError(asClientError)),
  })
  const enqueue = (name: string, value: string | Uint8Array, { ttlMs = 10_000, ...given }: LockOptions = {}): IterableObservable<Held> => {
    const lease$ = client().lease({ ttlMs, ...given })
    const execute: WaitQueueOptions['execute'] = (command) => client().execute(command, given).pipe(map(answerIn))
    const bytes = valueIn(value)
    const waiter$ = either.isLeft(bytes)
      ? throwError(() => new ClientError(bytes.left))
      : named(name, (key) => waitInQueue({ ...reached(given), lease$, execute, name: key, value: bytes.right }))
    return new IterableObservable(
      waiter$.pipe(
        map(({ key, token }) => ({ key: textOfKey(key), token })),
        takeUntil(closed$),
      ),
    )
  }
  return {
    lease: ({ ttlMs, ...given }) => {
      whole()('ttlMs', ttlMs)
      const timeoutMs = timeoutOf(given, options.timeoutMs)
      const execute: LeasingOptions['execute'] = (command, forMs) => begin(either.right(command), forMs)
      return new IterableObservable(leasing({ ...options, execute, ttlMs, timeoutMs }).pipe(takeUntil(closed$)))
    },
    lock: (name, given) => enqueue(name, '', given),
    campaign: enqueue,
    leaderOf: (name, given = {}) =>
      new IterableObservable(named(name, (key) => headOf(reached(given), key)).pipe(map(itemOrNull), takeUntil(closed$))),
  }
}

/** A wait queue reads again after `Compacted`. What else ends a watch is final. */
const asClientError = (error: unknown): Observable<never> => {
  const reason = error instanceof WatchError ? error.reason : null
  if (reason?._tag === 'Denied') return throwError(() => new ClientError({ _tag: 'Denied', message: reason.message }))
  return throwError(() => (reason?._tag === 'OtherHistory' ? new ClientError(historyEnded) : error))
}

/** Fails with a `ClientError` if the name is not valid text. */
const named = <T>(name: string, use: (key: Key) => Observable<T>): Observable<T> => {
  const key = keyIn(name)
  return either.isLeft(key) ? throwError(() => new ClientError(key.left)) : use(key.right)
}
