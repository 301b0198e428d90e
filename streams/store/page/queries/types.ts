import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { PageMessage, QueryLimits } from '../../../../src/store/page/messages.js'
import type { QueryResult, Selected } from '../../../../src/store/query/results.js'
import type { Asked, Queries, QueryValue } from '../../../../src/store/query/query.js'
import type { Reducing } from '../../../../src/store/reduce/rootReducer.js'
import type { State } from '../../../../src/store/values/state.js'
import type { WaitOptions } from '../../../base/abort.js'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import type { ExternalStore, Reading } from '../../read/stateReader.js'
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
  attach(page: QueryingPage): PageQueries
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
   * Follows a query while it is subscribed to, and for a second after that. Emits its present result at once, and then
   * each other one, with the effects of the page's pending commands. It never fails, and completes with the page.
   */
  query$<Name extends keyof Q & string>(name: Name, ...args: Asked<Q[Name]>): IterableObservable<QueryResult<QueryValue<Q[Name]>>>
  /** The same for React. */
  queryStore<Name extends keyof Q & string>(name: Name, ...args: Asked<Q[Name]>): ExternalStore<QueryResult<QueryValue<Q[Name]>>>
  /** Resolves with the first value that is live. It waits while the page is offline. Rejects with a `QueryError`. */
  query<Name extends keyof Q & string>(name: Name, ...args: Asked<Q[Name], [options: WaitOptions]>): Promise<QueryValue<Q[Name]>>
}

export interface QueryingPage {
  readonly page$: BehaviorSubject<PageState>
  readonly reducing: Reducing
  readonly scheduler: SchedulerLike
  readonly builtFor: number | undefined
  readonly stopped$: Observable<unknown>
  /** True if the page keeps results for offline use. */
  readonly isStoring: boolean
}

export interface PageQueries extends AskingConnection, KeptResults {
  /** The page's state without the results, and with their rows in its tables. */
  readonly page$: BehaviorSubject<PageState>
  querying(reading: Reading<State>): Querying<Queries>
}

/** The queries, as the page's connection sees them. */
export interface AskingConnection {
  readonly message$: Observable<PageMessage>
  welcomed(limits: QueryLimits | undefined): void
  /** The results whose hashes the page has shown. */
  held(): State
  lost(): void
}

/** The queries, as the page's journal sees them. */
export interface KeptResults {
  /** The results to store, by their keys. */
  readonly kept$: BehaviorSubject<ReadonlyMap<string, Selected>>
  /** How many of them a server has refused so far. */
  readonly refusals: number
  /** The keys of the results that a server keeps up to date now. */
  live(): ReadonlyArray<string>
  restore(results: ReadonlyMap<string, Selected>): void
}
