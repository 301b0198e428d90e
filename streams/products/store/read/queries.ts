import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { QueryResult } from '../../../../src/products/store/query/results.js'
import { type AnyQuery, checkQuery, type Query } from '../../../../src/products/store/query/query.js'
import type { State } from '../../../../src/values/state.js'
import type { WaitOptions } from '../../../base/abort.js'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import type { ReadIndex } from '../log/machine.js'
import type { LinearizableReads } from '../../../server/calls/linearizableReads.js'
import type { ClockCheck } from '../lead/clockCheck.js'
import type { CodeMonitor } from '../codeMonitor.js'

/** The user on whose behalf a server runs a query. */
export interface QueryAs<User> {
  /** The user that `allow` and `select` receive. Default null: no user is logged in. */
  readonly user?: User | undefined
}

type Args<Input, Options> = undefined extends Input ? [args?: Input, options?: Options] : [args: Input, options?: Options]

/** The methods that run queries on a server (docs/queries.md). They take the query itself, and not its name. */
export interface StoreQueries<S> {
  /**
   * Follows a live query on the committed state. It emits the current result at once, and then at each change. Until
   * the server has caught up after its start, no result is `Live`, and a query with `allow` has no value. The stream
   * never fails, and completes when the server stops. Throws `InvalidOption`.
   */
  query$<Input, Value, User>(
    query: Query<S, User, Input, Value>,
    ...args: Args<NoInfer<Input>, QueryAs<NoInfer<User>>>
  ): IterableObservable<QueryResult<Value>>
  /**
   * Resolves with the value of a query, which has every acknowledged command. Rejects with a `QueryError` if the query
   * is refused, and else as `read` does.
   */
  query<Input, Value, User>(
    query: Query<S, User, Input, Value>,
    ...args: Args<NoInfer<Input>, QueryAs<NoInfer<User>> & WaitOptions>
  ): Promise<Value>
}

export interface QueriedStore {
  readonly store$: BehaviorSubject<ReplicaState>
  readonly stopped$: Observable<unknown>
  readonly hasCaughtUp$: BehaviorSubject<boolean>
  readonly readIndex: ReadIndex
  readonly clock: ClockCheck
  readonly codeMonitor: CodeMonitor | undefined
  readonly scheduler: SchedulerLike
  /** The state of `store$`, with all slices of the code. */
  readonly getState: () => State
  readonly read: LinearizableReads<State>['read']
}

/** The key under which a query brings the code that answers it. So a store without queries loads none of that. */
export const queryEngine: unique symbol = Symbol.for('rxraft.query')

type QueryWithEngine = AnyQuery & { readonly [queryEngine]: (store: QueriedStore) => StoreQueries<State> }

export interface LazyQueries {
  /** The methods that answer queries with this store's `read`. The first query makes them. Throws `InvalidOption`. */
  readonly engineOf: (store: Pick<QueriedStore, 'read'>, query: AnyQuery) => StoreQueries<State>
}

export const lazyQueries = (parts: Omit<QueriedStore, 'read'>): LazyQueries => {
  let engine: StoreQueries<State> | undefined
  return {
    engineOf: (store, query) => {
      checkQuery('query', query)
      return (engine ??= (query as QueryWithEngine)[queryEngine]({ ...parts, read: (select, options) => store.read(select, options) }))
    },
  }
}
