import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { PageMessage, QueryLimits } from '../../../../../src/products/store/page/messages.js'
import type { lastResult } from '../../../../../src/products/store/page/subscriptions.js'
import type { PackedResult, QueryResult } from '../../../../../src/products/store/query/results.js'
import type { Queries, QueryCallArgs, QueryValue } from '../../../../../src/products/store/query/query.js'
import type { RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../../src/values/state.js'
import type { WaitOptions } from '../../../../base/abort.js'
import type { IterableObservable } from '../../../../base/rx/iterable.js'
import type { Outbox } from '../../dispatch/outbox.js'
import type { ExternalStore, StateReader } from '../../read/stateReader.js'
import type { PageState } from '../pageState.js'

/*
 * The seam between `connectStore` and `remoteQueries`. It has only types, so a page without the option loads none of
 * it.
 */

/** The queries of a server, as a page knows them: by their types. `remoteQueries` makes it. */
export interface RemoteQueries<Q extends Queries = Queries> {
  /** Only for the compiler. */
  readonly '~queries'?: Q
  /** @internal */
  attach(page: QueryHost): PageQueries
}

/**
 * The queries of a page (docs/queries.md). Each method throws `InvalidOption` unless the arguments are JSON.
 *
 * @example
 * import { type Observable, switchMap } from 'rxjs'
 * import type { Query } from 'rxraft/store'
 *
 * type Page = Querying<{ title: Query<unknown, unknown, string, string> }>
 * const titleOf = (page: Page, id$: Observable<string>) => id$.pipe(switchMap((id) => page.query$('title', id)))
 */
export interface Querying<Q extends Queries> {
  /** Only for the compiler. */
  readonly '~queries'?: Q
  /**
   * Follows a live query. It emits the current result at once and then at each change, with the predicted effects of
   * the page's pending commands. A new query becomes `Live` only when its result includes the page's earlier commands.
   * The page keeps the query for a second after you unsubscribe, and while a command is pending. The stream never
   * fails, and completes when the page is closed.
   */
  query$<Name extends keyof Q & string>(name: Name, ...args: QueryCallArgs<Q[Name]>): IterableObservable<QueryResult<QueryValue<Q[Name]>>>
  /** Follows a live query in the form that React's `useSyncExternalStore` takes. `useQuery` does that for you. */
  queryStore<Name extends keyof Q & string>(name: Name, ...args: QueryCallArgs<Q[Name]>): ExternalStore<QueryResult<QueryValue<Q[Name]>>>
  /**
   * Resolves with one value of a query, which includes this page's earlier commands. It waits while the page is
   * offline. Rejects with a `QueryError` if the server refuses the query, the page or its token.
   */
  query<Name extends keyof Q & string>(
    name: Name,
    ...args: QueryCallArgs<Q[Name], [options: PageQueryOptions]>
  ): Promise<QueryValue<Q[Name]>>
}

/** The last argument with which an infinite list calls `query$` and `queryStore`. No program gives it. */
export interface ResultChoice {
  readonly resultIn: typeof lastResult
}

/** The options of `page.query`. */
export interface PageQueryOptions extends WaitOptions {
  /** If true, the value has every command that was acknowledged anywhere before the call. Default false. */
  readonly linearizable?: boolean | undefined
}

export interface QueryHost {
  readonly page$: BehaviorSubject<PageState>
  readonly rootReducer: RootReducer
  readonly scheduler: SchedulerLike
  readonly builtFor: number | undefined
  readonly stopped$: Observable<unknown>
  /** True if the page keeps results for offline use. */
  readonly isStoring: boolean
}

export interface PageQueries extends QueryConnectionHooks, KeptResults {
  /** The page's state without the results, and with their rows in its tables. */
  readonly page$: BehaviorSubject<PageState>
  createApi(reader: StateReader<State>, outbox: Outbox<PageState>): Querying<Queries>
}

/** The queries, as the page's connection sees them. */
export interface QueryConnectionHooks {
  readonly message$: Observable<PageMessage>
  onWelcome(limits: QueryLimits | undefined): void
  /** The results whose hashes the page has shown. */
  held(): State
  /** Gives the parts of a snapshot the rows that the page has already, so that they keep their identity. */
  readonly shareRows: (parts: State) => State
  onDisconnect(error?: unknown): void
}

/** The queries, as the page's journal sees them. */
export interface KeptResults {
  /** The results to store, by their keys. */
  readonly kept$: BehaviorSubject<ReadonlyMap<string, PackedResult>>
  /** How many of them a server has refused so far. */
  readonly refusals: number
  /** The keys of the results that a server keeps up to date now. */
  live(): ReadonlyArray<string>
  restore(results: ReadonlyMap<string, PackedResult>): void
}
