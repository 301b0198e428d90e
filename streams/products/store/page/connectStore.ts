import {
  AsyncSubject,
  BehaviorSubject,
  concatMap,
  EMPTY,
  firstValueFrom,
  from,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  takeUntil,
} from 'rxjs'
import { onlySignal, type Signal, signalIn, type WaitOptions } from '../../../base/abort.js'
import { awaitableClose, type Close } from '../../../base/calls/awaitableClose.js'
import { callOrigin } from '../../../base/calls/unreceived.js'
import { disposing, type Disposing } from '../../../base/dispose.js'
import { record } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import { ReadError } from '../../../sinks/reading.js'
import type { Dispatched } from '../dispatch/dispatch.js'
import type { OutboxBatch, Response } from '../../../../src/products/store/dispatch/outbox.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { Outbox, type PendingCommand } from '../dispatch/outbox.js'
import { type LinearizableReads, linearizableReads } from '../../../server/calls/linearizableReads.js'
import { createStateReader, type ExternalStore, externalStore, type StateReader, untilStopped } from '../read/stateReader.js'
import { RootReducer, validateAtPage } from '../../../../src/products/store/reduce/rootReducer.js'
import type { Command, CommandTypeOf, StateOf } from '../define/slice.js'
import { hasBatch, loadingState, type PageState } from './pageState.js'
import { type Connection, ServerConnection } from './connection.js'
import type { OfflineStorage, PageJournal, RestoredCommand } from './offline/types.js'
import { type ConnectOptions, resolvedConnect } from './options.js'
import type { Querying } from './queries/types.js'
import type { Queries } from '../../../../src/products/store/query/query.js'
import type { State } from '../../../../src/values/state.js'
import { ConnectionLost } from './socket.js'
import { type PageStatus, statusOf } from './status.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'

/* eslint-disable @typescript-eslint/unified-signatures -- a callback has only the last signature */

/**
 * The store of a cluster, as a page sees it. It is not a member of the cluster.
 *
 * @example
 * const banner = ({ connection$ }: ConnectedStore<{ readonly counter: number }>) =>
 *   connection$.subscribe(({ _tag }) => console.log(_tag === 'Following' ? 'online' : 'offline'))
 */
export interface ConnectedStore<S, Type extends string = string> extends StateReader<S>, LinearizableReads<S>, Disposing {
  /**
   * Emits the state of the connection, at once and at each change: `Connecting`, `Following`, or `Waiting` with a
   * reason.
   */
  readonly connection$: IterableObservable<Connection>
  /** The state of the connection, for `useSelect` in React. */
  readonly connection: ExternalStore<Connection>
  /** Whether the state has arrived, whose it is, and how many commands wait; replays the last. */
  readonly status$: IterableObservable<PageStatus>
  /** The status of the page, for `useSelect` in React. */
  readonly status: ExternalStore<PageStatus>
  /**
   * With `offline`, this page sends the commands that were pending when an earlier tab closed. They have no caller any
   * more, so this stream emits their outcomes. It replays them to late subscribers.
   */
  readonly restored$: IterableObservable<RestoredCommand>
  /**
   * With `offline`, emits each sent command whose outcome the store no longer knows, and replays them to late
   * subscribers. Such a command may have been applied, so no page sends it again. Look at the state, or ask the user.
   */
  readonly handedBack$: IterableObservable<StoreCommand>
  /**
   * Calls the function `token` again, and connects with its result at once. Call it after a login or a logout. Resolves
   * with `Following`, or with `Waiting` if that try has failed. Until then, commands belong to the former user.
   */
  renewToken(): Promise<Connection>
  /**
   * Sends a command to the store. It waits while the page is offline, and is applied once across reconnects and
   * failovers. The commands of one page keep their order. To wait, await `result()` or `outcome()`. Throws
   * `InvalidCommand` for an unknown command or an invalid payload.
   */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>, options?: WaitOptions): Dispatched<V, E>
  /** Dispatches a command, and ignores the index that `commands.map(page.dispatch)` passes. */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>): Dispatched<V, E>
  /**
   * Closes the connection. Sent commands without an answer end as `Indeterminate`. So do the commands that `offline`
   * has saved, because a later page sends them. Await it to know that `offline` has written all.
   */
  close(): Close
}

/**
 * Connects a web page or another process to `serveStore` over a WebSocket, to follow the state and dispatch commands.
 * It connects at once, and reconnects by itself. Throws `InvalidOption`.
 *
 * @example
 * const store = connectStore({ url: 'wss://example.org/store', slices: { counter } })
 * store.select((state) => state.counter).subscribe((sum) => console.log(sum))
 * await store.dispatch(counter.added(2)).result() // committed, and applied here
 */
export function connectStore<Slices extends Readonly<Record<string, AnySlice>>, Q extends Queries = never>(
  options: ConnectOptions<Slices, Q>,
): ConnectedStore<StateOf<Slices>, CommandTypeOf<Slices>> & QueryingIf<Q>
export function connectStore(options: ConnectOptions<Readonly<Record<string, AnySlice>>>): ConnectedStore<State> {
  const { slices, maxPending, offline, queries: remote, ...resolved } = resolvedConnect(options)
  record('slices', slices)
  const { scheduler, builtFor } = resolved
  const rootReducer = new RootReducer(slices)
  const page$ = new BehaviorSubject<PageState>(loadingState(rootReducer.initial, offline?.user))
  const stopped$ = new AsyncSubject<void>()
  const page = { page$, rootReducer, scheduler, builtFor, maxPending }
  const origin = callOrigin(scheduler)
  const isStoring = offline !== undefined
  const queries = remote?.attach({ ...page, stopped$, isStoring })
  const onOtherUser = (user: string | null, message?: string): void => {
    if (offline === undefined) return outbox.event$.next({ _tag: 'UserChanged', message })
    throw otherUserError(user, offline)
  }
  const close = async (): Promise<void> => {
    stopped$.next()
    stopped$.complete()
    const closing = journal?.close()
    outbox.stop(closed.reason)
    origin.unreceived.stop()
    await closing
  }
  const persistBatch = (batch: OutboxBatch<PendingCommand>): Observable<Response['result'] | null> => journal?.store(batch) ?? of(null)
  const countPending = (): number => outbox.size
  const connection = new ServerConnection({ ...resolved, ...page, queries, inherits: isStoring, onOtherUser, countPending, persistBatch })
  const { connection$, execute } = connection
  const journal: PageJournal | undefined = offline?.visit({ ...page, connection$, results: queries, outbox: () => outbox, close })
  const maxCommandBytes = (): number => connection.maxCommandBytes
  const outbox: Outbox<PageState> = new Outbox({
    execute,
    journal,
    replica$: page$,
    hasAppliedBatch: hasBatch,
    rootReducer,
    scheduler,
    maxPending,
    maxCommandBytes,
    tooLong: () => connection.tooLong,
  })
  const reader = createStateReader({ ...page, store$: queries?.page$ ?? page$, received$: page$, stopped$, outbox })
  const status = statusOf({ page$, outbox, builtFor, unsaved$: journal?.unsaved$ })
  const ready$: Observable<unknown> = journal?.ready$ ?? of(null)
  ready$
    .pipe(
      concatMap(() => merge(connection.run$, outbox.run$)),
      takeUntil(stopped$),
    )
    .subscribe()
  const readIndex = () => merge(stopped$.pipe(map(refuseRead)), connection.catchUp())
  return {
    ...reader,
    ...linearizableReads({ readIndex, state: reader.getState, scheduler, maxReads }),
    ...(queries?.createApi(reader, outbox) ?? withoutQueries),
    connection$: untilStopped(connection$, stopped$),
    connection: externalStore<Connection>(connection$, () => connection$.value, { _tag: 'Connecting', url: resolved.urls[0]! }),
    status$: untilStopped(status.status$, stopped$),
    status: status.store,
    restored$: untilStopped(journal?.restored$ ?? EMPTY, stopped$),
    handedBack$: untilStopped(journal?.handedBack$ ?? EMPTY, stopped$),
    renewToken: () => firstValueFrom(connection.renewToken().pipe(takeUntil(stopped$)), { defaultValue: closed }),
    dispatch: (command: Command, how?: WaitOptions) => {
      connection.onCommand()
      const valid = validateAtPage(rootReducer, command, maxCommandBytes())
      return outbox.add(valid, signalAtPage(how), undefined, builtFor).madeAt(origin) as Dispatched<never, never>
    },
    close: () => awaitableClose(from(close()).pipe(ignoreElements()), scheduler),
    ...disposing(close),
  }
}

const maxReads = 10_000

const closed = { _tag: 'Waiting', reason: 'The page was closed.' } as const

const refuseRead = (): never => {
  throw new ReadError({ _tag: 'Stopped', message: closed.reason })
}

/** A page with `offline` has one user for all its life. */
const otherUserError = (user: string | null, offline: OfflineStorage): ConnectionLost =>
  new ConnectionLost(`The token is that of the user ${JSON.stringify(user)}, and \`offline\` names ${JSON.stringify(offline.user)}.`, true)

/** A page without the option has none of these methods in its type. */
type QueryingIf<Q extends Queries> = [Q] extends [never] ? unknown : Querying<Q>

const lacksQueries = (): never => {
  throw new InvalidOption('queries', 'must be given to `connectStore`: write `queries: remoteQueries()`')
}

const withoutQueries: Querying<Queries> = { query$: lacksQueries, queryStore: lacksQueries, query: lacksQueries }

const signalAtPage = (options: WaitOptions | undefined): Signal | undefined =>
  signalIn(options, onlySignal, {
    advice: {
      idempotencyKey: 'a page repeats its commands by itself, and each applies once, so leave it out',
      user: "a page's server takes the user from the token",
      version: 'at a page, give it to `connectStore`',
    },
  })
