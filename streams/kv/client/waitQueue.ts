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
import type { Txn } from '../../../src/kv/command.js'
import { leaseId, nextRevision, type Revision } from '../../../src/kv/ids.js'
import { type Key, key, single } from '../../../src/kv/key.js'
import type { KeyValue } from '../../../src/kv/keyValue.js'
import type { KvAnswer } from '../../../src/kv/result.js'
import { WatchError } from '../watchError.js'
import type { WatchMessage } from '../transport.js'
import type { HeldLease } from './lease.js'

/**
 * A place at the head of a line: a lock that is held, or an election that is won.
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

/** How a line is reached. All fail if the store cannot be asked. */
export interface LineOptions {
  readonly lease$: Observable<Pick<HeldLease, 'id'>>
  readonly execute: (command: Txn) => Observable<KvAnswer>
  /** The keys with a prefix, all as they were at one revision. */
  readonly pages: (prefix: Key) => Observable<LinePage>
  readonly watch: (prefix: Key, fromRevision: Revision) => Observable<Pick<WatchMessage, 'events'>>
  readonly name: Key
  readonly value: Uint8Array
}

/** A place at the head of a line, with its key as the store has it. */
export interface Place extends Omit<Held, 'key'> {
  readonly key: Key
}

/**
 * Stands in the line of `name`, and emits when all that came before have left. It stays there until it is unsubscribed,
 * or fails when its lease is lost. Each waits for the one before it alone, so a place that becomes free wakes one.
 *
 * The keys are those of etcd's own recipes, so clients of both wait in one line.
 *
 *   a   --h-----|        h: held
 *   b   --------h---|
 */
export const standing = ({ lease$, execute, pages, watch, name, value }: LineOptions): Observable<Place> => {
  const line = lineOf(name)
  const isPlace = isPlaceIn(name)
  const enter = ({ id }: Pick<HeldLease, 'id'>): Observable<Place> => {
    const place = placeIn(name, id)
    return execute(entering(place, id, value)).pipe(map((answer) => ({ key: place, token: tokenIn(answer) })))
  }
  /** Completes when `token` is the first in the line. */
  const head = (token: number): Observable<never> =>
    defer(() => pages(line)).pipe(
      toArray(),
      mergeMap((all) => {
        const before = all.flatMap(({ kvs }) => kvs).filter((kv) => kv.createRevision < token && isPlace(kv))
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

const lineOf = (name: Key): Key => key(`${name}/`)

/** The key of the place that a lease has in a line. */
export const placeIn = (name: Key, lease: string): Key => key(`${lineOf(name)}${lease.replace(/^0+(?=.)/, '')}`)

/** A name may also be the folder of ordinary keys, and of other lines. These stand in no one's way. */
const isPlaceIn =
  (name: Key) =>
  ({ key, lease }: KeyValue): boolean =>
    lease !== undefined && key === placeIn(name, lease)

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

/** A part of a line as it was at `revision`. */
export interface LinePage {
  readonly revision: Revision
  readonly kvs: ReadonlyArray<KeyValue>
}

/**
 * The item at the head of the line of `name`: the holder of a lock, or the one that was elected. Null: there is none.
 * Emits the present one, and then each change.
 *
 *   line      (ab)---a---c---b---     a letter comes, or leaves if it was there
 *   headOf    a------b-------c---
 */
export const headOf = ({ pages, watch }: Pick<LineOptions, 'pages' | 'watch'>, name: Key): Observable<KeyValue | null> =>
  defer(() => pages(lineOf(name))).pipe(
    toArray(),
    mergeMap((all) => {
      const isPlace = isPlaceIn(name)
      const line = new Map(all.flatMap(({ kvs }) => kvs.filter(isPlace)).map((kv) => [kv.key, kv]))
      const changed$ = watch(lineOf(name), nextRevision(all[0]!.revision)).pipe(
        tap(({ events }) => {
          for (const event of events) {
            if (event._tag === 'Put' && isPlace(event.kv)) line.set(event.kv.key, event.kv)
            else line.delete(event._tag === 'Put' ? event.kv.key : event.key)
          }
        }),
      )
      return concat(of(null), changed$).pipe(map(() => firstOf([...line.values()])))
    }),
    lookingAgain(),
    distinctUntilChanged((a, b) => a?.modRevision === b?.modRevision),
  )

const firstOf = (kvs: ReadonlyArray<KeyValue>): KeyValue | null => [...kvs].sort((a, b) => a.createRevision - b.createRevision)[0] ?? null
