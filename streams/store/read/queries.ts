import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import type { QueryResult } from '../../../src/store/query/results.js'
import { type AnyQuery, checkQuery, type Query } from '../../../src/store/query/query.js'
import type { State } from '../../../src/store/values/state.js'
import type { WaitOptions } from '../../base/abort.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { ReadIndex } from '../log/machine.js'
import type { LinearizableReads } from './linearizableReads.js'
import type { ClockCheck } from '../lead/clockCheck.js'
import type { CodeMonitor } from '../codeMonitor.js'

/** For whom a server asks. */
export interface QueryAs<User> {
  /**
   * The user that the functions of the query get. Null and undefined stand for a visitor, for whom `allow` gets null.
   * Only a call without this key skips `allow`.
   */
  readonly user?: User | undefined
}

type Args<Input, Options> = undefined extends Input ? [args?: Input, options?: Options] : [args: Input, options?: Options]

/** The queries of a server (docs/queries.md). It has their code, so it gives the query in place of its name. */
export interface StoreQueries<S> {
  /**
   * Follows a query on the committed state while it is subscribed to. Emits its present result at once, and then each
   * other one. Until the server has caught up after its start, none is `Live`, and a user gets no value. It never
   * fails, and completes when the server stops. Throws `InvalidOption`.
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

export const storeQueries = (store: QueriedStore): StoreQueries<State> => {
  let queries: StoreQueries<State> | undefined
  const engineOf = (query: AnyQuery): StoreQueries<State> => {
    checkQuery('query', query)
    return (queries ??= (query as QueryWithEngine)[queryEngine](store))
  }
  return {
    query$: (query, ...args) => engineOf(query).query$(query, ...args),
    query: async (query, ...args) => engineOf(query).query(query, ...args),
  }
}
