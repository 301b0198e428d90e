import { either } from 'fp-ts'
import { catchError, map, type Observable, takeUntil, throwError } from 'rxjs'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import { whole } from '../../../../src/options/checks.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { WatchError } from '../watchError.js'
import { textOfKey } from '../text.js'
import { answerIn, type Asking, callNames, type CallOptions, checkCall, failingOnAbort, timeoutOf } from './asking.js'
import type { Client, LockOptions } from './client.js'
import { keyIn, valueIn } from './commands.js'
import type { Core } from './core.js'
import { type Holding, holding, type OnRevoke } from './holding.js'
import { itemOrNull } from './items.js'
import { type HeldLease, leasing, type LeasingOptions } from './lease.js'
import { type Held, headOf, type Waiter, type WaitQueueOptions, waitInQueue } from './waitQueue.js'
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
  /** Checks the options at once. */
  const leaseFor = (ttlMs: number, given: CallOptions): ((onRevoke: OnRevoke) => Observable<HeldLease>) => {
    whole()('ttlMs', ttlMs)
    const timeoutMs = timeoutOf(given, options.timeoutMs)
    const execute: LeasingOptions['execute'] = (command, forMs) => begin(either.right(command), forMs)
    return (onRevoke) => leasing({ ...options, execute, ttlMs, timeoutMs, onRevoke }).pipe(takeUntil(closed$))
  }
  const enqueue = (name: string, value: string | Uint8Array, lockOptions: LockOptions = {}): Holding<Held> => {
    checkCall(lockOptions, [...callNames, 'ttlMs'])
    const { ttlMs = 10_000, signal, ...given } = lockOptions
    const lease = leaseFor(ttlMs, lockOptions)
    const execute: WaitQueueOptions['execute'] = (command) => client().execute(command, given).pipe(map(answerIn))
    const bytes = valueIn(value)
    const waiter = (onRevoke: OnRevoke): Observable<Waiter> =>
      either.isLeft(bytes)
        ? throwError(() => new ClientError(bytes.left))
        : named(name, (key) => waitInQueue({ ...reached(given), lease$: lease(onRevoke), execute, name: key, value: bytes.right }))
    return holding(signal, (onRevoke) =>
      waiter(onRevoke).pipe(
        map(({ key, token }) => ({ key: textOfKey(key), token })),
        takeUntil(closed$),
      ),
    )
  }
  return {
    lease: (given) => {
      checkCall(given, [...callNames, 'ttlMs'])
      return holding(given.signal, leaseFor(given.ttlMs, given))
    },
    lock: (name, given) => enqueue(name, '', given),
    campaign: enqueue,
    leaderOf: (name, given = {}) => {
      checkCall(given, callNames)
      timeoutOf(given, options.timeoutMs)
      const head$ = named(name, (key) => headOf(reached(given), key))
      return new IterableObservable(head$.pipe(map(itemOrNull), failingOnAbort(given.signal), takeUntil(closed$)))
    },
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
