import { defer, filter, finalize, map, type Observable, type SchedulerLike, take, takeUntil } from 'rxjs'
import { watchedFrom } from '../../../../src/products/kv/division/state.js'
import { nextRevision, type Revision } from '../../../../src/products/kv/ids.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { type Turns, turnsOf } from '../../../base/rx/inTurn.js'
import { present } from '../../../base/rx/present.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import { type Changes, watchFrom, type WatchOptions } from './watch.js'

export interface PresentOptions {
  readonly store: () => KvStore
  /** Replays the index up to which the store has everything. */
  readonly applied$: Observable<number>
  readonly readIndex: () => Observable<ReadEnding<unknown>>
  readonly scheduler: SchedulerLike
}

export interface WatchedServer extends PresentOptions {
  readonly store$: Observable<KvStore>
  /** Emits when the server stops. */
  readonly stopped$: Observable<unknown>
}

/** Between two tries, while this server knows no leader. */
const retryMs = 100

/** A heartbeat waits for a turn of so many watches that catch up. Each takes about a millisecond. */
const catchUpAtOnce = 16

/**
 * Watches the store of a server. A server that starts knows only old changes at first. So a watch without
 * `fromRevision` takes a ReadIndex (thesis §6.4), and begins after everything that was acknowledged before.
 */
const watchServer = (server: WatchedServer, options: WatchOptions, catchingUp: Turns): Observable<Changes> => {
  const { store$, scheduler, stopped$ } = server
  const { fromRevision } = options
  // Revisions belong to a history, and a server that starts does not know its history yet.
  const known$ = store$.pipe(filter(({ historyId }) => historyId !== null))
  const first$ = fromRevision === undefined ? nextAtPresent(server) : known$.pipe(map((store) => watchedFrom(store, fromRevision)))
  return watchFrom(first$.pipe(takeUntil(stopped$)), store$, scheduler, options, catchingUp)
}

/** The watches of a server, and how many of them are open. */
export const watching = (server: WatchedServer) => {
  const catchingUp = turnsOf(server.scheduler, catchUpAtOnce)
  let open = 0
  return {
    open: (): number => open,
    begin: (options: WatchOptions): Observable<Changes> =>
      defer(() => {
        open++
        return watchServer(server, options, catchingUp).pipe(finalize(() => open--))
      }),
  }
}

/**
 * The first revision after the subscription.
 *
 *   readIndex   --?---3         ?: no leader is known
 *   store       2---3-----4
 *   result      ------(4|)
 */
export const nextAtPresent = ({ store, applied$, readIndex, scheduler }: PresentOptions): Observable<Revision> =>
  defer(() => {
    const [before, hadAllTo] = [store(), present(applied$) ?? 0]
    return readIndex().pipe(
      filter(({ _tag }) => _tag === 'Read' && store().historyId !== null),
      // If the store had everything already, it has the revision at the call. A write after the call has a later one.
      map((event) => nextRevision((event._tag === 'Read' && event.index <= hadAllTo ? before : store()).revision)),
    )
  }).pipe(repeatAfter(retryMs, scheduler), take(1))
