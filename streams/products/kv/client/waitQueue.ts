import {
  concat,
  defer,
  distinctUntilChanged,
  first,
  ignoreElements,
  map,
  mergeMap,
  type MonoTypeOperatorFunction,
  NEVER,
  type Observable,
  of,
  repeat,
  retry,
  switchMap,
  takeWhile,
  tap,
  throwError,
  toArray,
} from 'rxjs'
import type { Txn } from '../../../../src/products/kv/command.js'
import { leaseId, nextRevision, type Revision } from '../../../../src/products/kv/ids.js'
import { type Key, key, single } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { WatchError } from '../watchError.js'
import type { WatchMessage } from '../transport.js'
import type { HeldLease } from './lease.js'

/**
 * The waiter at the head of a queue: a lock that is held, or an election that is won.
 *
 * @example
 * client.lock('backup').subscribe(({ token }: Held) => console.log(`refuse every token below ${token}`))
 */
export interface Held {
  /** The key that stands for it. It is deleted when it is lost or given up. */
  readonly key: string
  /**
   * The fencing token: each holder has a higher one than all before it. Let what the lock protects refuse lower tokens,
   * because a former holder may not know yet that it has lost the lock.
   */
  readonly token: number
}

/** The operations that a wait queue needs. All fail if the store cannot be asked. */
export interface WaitQueueOptions {
  readonly lease$: Observable<Pick<HeldLease, 'id'>>
  readonly execute: (command: Txn) => Observable<KvAnswer>
  /** The keys with a prefix, all as they were at one revision. */
  readonly pages: (prefix: Key) => Observable<WaitQueuePage>
  readonly watch: (prefix: Key, fromRevision: Revision) => Observable<Pick<WatchMessage, 'events'>>
  readonly name: Key
  readonly value: Uint8Array
}

/** The waiter at the head of a queue, with its key as the store has it. */
export interface Waiter extends Omit<Held, 'key'> {
  readonly key: Key
}

/**
 * Joins the wait queue of `name`, and emits when all that came before have left. It stays there until it is
 * unsubscribed, or fails when its lease is lost. Each waits for the one before it alone, so a waiter that leaves wakes
 * one.
 *
 * The keys are those of etcd's own recipes, so clients of both wait in one queue.
 *
 *   a   --h-----|        h: held
 *   b   --------h---|
 */
export const waitInQueue = ({ lease$, execute, pages, watch, name, value }: WaitQueueOptions): Observable<Waiter> => {
  const queue = queuePrefix(name)
  const isWaiter = isWaiterIn(name)
  const enter = ({ id }: Pick<HeldLease, 'id'>): Observable<Waiter> => {
    const ownKey = waiterKey(name, id)
    return execute(entering(ownKey, id, value)).pipe(map((answer) => ({ key: ownKey, token: tokenIn(answer) })))
  }
  /** Completes when `token` is the first in the queue. */
  const head = (token: number): Observable<never> =>
    defer(() => pages(queue)).pipe(
      toArray(),
      mergeMap((all) => {
        const before = all.flatMap(({ kvs }) => kvs).filter((kv) => kv.createRevision < token && isWaiter(kv))
        const last = before.sort((a, b) => b.createRevision - a.createRevision)[0]
        return last === undefined ? of(true) : gone(last.key, all[0]!.revision).pipe(map(() => false))
      }),
      lookingAgain(),
      repeat(),
      takeWhile((isHead) => !isHead),
      ignoreElements(),
    )
  /** It was there at `revision`. Its own revisions may be forgotten already. */
  const gone = (key: Key, revision: Revision): Observable<unknown> =>
    watch(key, nextRevision(revision)).pipe(first(({ events }) => events.some((event) => event._tag === 'Delete' && event.key === key)))

  return lease$.pipe(
    switchMap(enter),
    switchMap((held) => concat(head(held.token), of(held), NEVER)),
  )
}

const queuePrefix = (name: Key): Key => key(`${name}/`)

/** The key under which a lease waits in a queue. */
export const waiterKey = (name: Key, lease: string): Key => key(`${queuePrefix(name)}${lease.replace(/^0+(?=.)/, '')}`)

/** A name may also be the folder of ordinary keys, and of other queues. Those keys block no waiter. */
const isWaiterIn =
  (name: Key) =>
  ({ key, lease }: KeyValue): boolean =>
    lease !== undefined && key === waiterKey(name, lease)

/** Begins anew if the store has forgotten revisions that a watch did not get yet. */
const lookingAgain = <T>(): MonoTypeOperatorFunction<T> =>
  retry({
    delay: (error: unknown) => (error instanceof WatchError && error.reason._tag === 'Compacted' ? of(true) : throwError(() => error)),
  })

/** Makes the key, or reads it if an earlier try has made it. */
const entering = (key: Key, id: string, value: Uint8Array): Txn => ({
  _tag: 'Txn',
  compares: [{ _tag: 'CreateRevision', range: single(key), relation: '=', operand: 0 }],
  success: [{ _tag: 'Put', key, value, prevKv: false, lease: leaseId(id) }],
  failure: [{ _tag: 'Get', key, revision: null }],
})

const tokenIn = (done: KvAnswer): number => {
  const answer = done._tag === 'TxnDone' ? done.answers[0] : undefined
  if (answer?._tag === 'Written') return answer.revision
  if (answer?._tag === 'Got' && answer.kv !== null) return answer.kv.createRevision
  throw new Error(`A transaction was answered with ${done._tag}.`)
}

/** A page of a wait queue as it was at `revision`. */
export interface WaitQueuePage {
  readonly revision: Revision
  readonly kvs: ReadonlyArray<KeyValue>
}

/**
 * The item at the head of the queue of `name`: the holder of a lock, or the one that was elected. Null: there is none.
 * Emits the present one, and then each change.
 *
 *   queue     (ab)---a---c---b---     a letter comes, or leaves if it was there
 *   headOf    a------b-------c---
 */
export const headOf = ({ pages, watch }: Pick<WaitQueueOptions, 'pages' | 'watch'>, name: Key): Observable<KeyValue | null> =>
  defer(() => pages(queuePrefix(name))).pipe(
    toArray(),
    mergeMap((all) => {
      const isWaiter = isWaiterIn(name)
      const queue = new Map(all.flatMap(({ kvs }) => kvs.filter(isWaiter)).map((kv) => [kv.key, kv]))
      const changed$ = watch(queuePrefix(name), nextRevision(all[0]!.revision)).pipe(
        tap(({ events }) => {
          for (const event of events) {
            if (event._tag === 'Put' && isWaiter(event.kv)) queue.set(event.kv.key, event.kv)
            else queue.delete(event._tag === 'Put' ? event.kv.key : event.key)
          }
        }),
      )
      return concat(of(null), changed$).pipe(map(() => firstOf([...queue.values()])))
    }),
    lookingAgain(),
    distinctUntilChanged((a, b) => a?.modRevision === b?.modRevision),
  )

const firstOf = (kvs: ReadonlyArray<KeyValue>): KeyValue | null => [...kvs].sort((a, b) => a.createRevision - b.createRevision)[0] ?? null
