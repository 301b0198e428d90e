import { defer, distinctUntilChanged, map, Observable, Subject, type Subscription } from 'rxjs'
import { fn, optional, record, whole } from '../../../../../src/options/checks.js'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import { checkNames } from '../../../../../src/options/names.js'
import {
  firstPage,
  hasMoreRows,
  isLoading,
  limitsOf,
  type ListEvent,
  type ListState,
  type LoadedRows,
  newestListResult,
  stepList,
  visibleRows,
} from '../../../../../src/products/store/page/infiniteList.js'
import type { Queries, QueryArgs, QueryValue } from '../../../../../src/products/store/query/query.js'
import { loadingResult, type QueryRefused, type QueryResult } from '../../../../../src/products/store/query/results.js'
import type { Selection } from '../../../../../src/values/tableTypes.js'
import { inOrder } from '../../../../base/rx/inOrder.js'
import { IterableObservable } from '../../../../base/rx/iterable.js'
import { validQueryKey } from '../../read/queryError.js'
import type { ExternalStore } from '../../read/stateReader.js'
import type { Querying, ResultChoice } from './types.js'

/** The options of an infinite list. */
export interface InfiniteOptions<Value, Rows = Value> {
  /** How many rows the list has at first, and how many each `loadMore` adds. Default 50. */
  readonly pageSize?: number | undefined
  /** Finds the selection or the array in the value of the query. Default: the value itself. */
  readonly rows?: ((value: Value) => Rows) | undefined
}

/** The result of a query, with the rows of an infinite list. Its `value` also has the rows that are loaded ahead. */
export type InfiniteResult<Value, Rows = Value> = QueryResult<Value> & {
  /** The items of the array, or the pairs of key and row of the selection. Empty while there is no value. */
  readonly rows: ReadonlyArray<Rows extends Iterable<infer Row> ? Row : never>
  /** False at the end of the list, and while there is a `refusal`. */
  readonly hasMore: boolean
  /** True while `loadMore` waits for a server. */
  readonly isLoadingMore: boolean
  /** Why the last `loadMore` has failed, or null. The rows stay live, and another call tries again. */
  readonly refusal: QueryRefused | null
  /** Adds `pageSize` rows. It does nothing while rows are loading, or at the end of the list. */
  readonly loadMore: () => void
}

/** The arguments of a query without `limit`, which the list supplies. */
export type InfiniteArgs<Q> = 'limit' extends keyof NonNullable<QueryArgs<Q>>
  ? Omit<NonNullable<QueryArgs<Q>>, 'limit'>
  : 'The query of an infinite list needs the argument `limit`.'

/**
 * Follows a list that grows with `loadMore` (docs/queries.md). The query must pass its argument `limit` to its search.
 * Each subscriber has its own list, which completes with the page. Throws `InvalidOption`.
 *
 * Offline, the list opens with its newest stored result. `loadMore` then waits for a connection, unless the page has
 * stored a longer result that begins with the same rows.
 *
 * @example
 * import type { Query, Querying, Selection } from 'rxraft/store'
 *
 * type Page = Querying<{ board: Query<unknown, unknown, { team: string; limit: number }, Selection<string>> }>
 * const show = (page: Page) => infiniteQuery(page, 'board', { team: 'acme' }).subscribe(({ rows }) => console.log(rows))
 */
export function infiniteQuery<Q extends Queries, Name extends keyof Q & string, Rows = QueryValue<Q[Name]>>(
  page: Querying<Q>,
  name: Name,
  args: InfiniteArgs<Q[Name]>,
  options?: InfiniteOptions<QueryValue<Q[Name]>, Rows>,
): IterableObservable<InfiniteResult<QueryValue<Q[Name]>, Rows>>
export function infiniteQuery(
  page: Querying<Queries>,
  name: string,
  args: unknown,
  options: InfiniteOptions<unknown> = {},
): Observable<AnyList> {
  const source = listSource(page, name, args, options)
  return new IterableObservable(defer(() => new InfiniteList(source).result$.pipe(distinctUntilChanged())))
}

export type AnyList = InfiniteResult<unknown, ReadonlyArray<unknown>>

/** The query of a list. */
interface ListSource {
  readonly first: () => LoadedRows<unknown>
  readonly follow: (limit: number) => Observable<LoadedRows<unknown>>
}

/** Throws `InvalidOption`. */
export const listSource = (page: Querying<Queries>, name: string, args: unknown, options: InfiniteOptions<unknown>): ListSource => {
  record('args', args)
  checkNames(options, ['pageSize', 'rows'])
  const { pageSize = 50, rows } = options
  whole()('pageSize', pageSize)
  optional(fn)('rows', rows)
  validQueryKey(name, args)
  const choice: ResultChoice = { resultIn: newestListResult }
  const argsWith = (limit: number): [object] => [Object.assign({}, args, { limit }), choice] as object[] as [object]
  return {
    first: () => findRows(page.queryStore(name, ...argsWith(pageSize)).getState(), pageSize, rows),
    follow: (limit) => page.query$(name, ...argsWith(limit)).pipe(map((result) => findRows(result, limit, rows))),
  }
}

const findRows = (result: QueryResult<unknown>, limit: number, rowsIn = (value: unknown) => value): LoadedRows<unknown> => {
  const found = result.value === undefined || result.value === null ? [] : rowsIn(result.value)
  const loaded = { _tag: 'Loaded', limit, result } as const
  if (Array.isArray(found)) return { ...loaded, rows: found, keys: null, isCut: found.length >= limit }
  if (isSelectedRows(found)) return { ...loaded, rows: [...found.values()], keys: [...found.keys()], isCut: found.next !== null }
  throw new InvalidOption('rows', 'must find a selection or an array in the value of the query, as in `rows: (value) => value.issues`')
}

const isSelectedRows = (value: unknown): value is Selection<unknown> => value instanceof Map && 'next' in value

interface FollowedLimit {
  readonly rows$: Observable<LoadedRows<unknown>>
  readonly following: Subscription
}

/** Runs `stepList` for one subscriber at a time. The list keeps its length from one to the next, as React needs. */
export class InfiniteList implements ExternalStore<AnyList> {
  private readonly event$ = new Subject<ListEvent<unknown>>()
  private readonly initial: AnyList
  private state: ListState<unknown>
  private result: AnyList

  constructor(private readonly source: ListSource) {
    this.state = firstPage(source.first())
    this.result = this.toResult(this.state)
    this.initial = this.toResult(firstPage(findRows(loadingResult, this.state.pageSize)))
  }

  readonly result$ = new Observable<AnyList>((subscriber) => {
    const followed = new Map<number, FollowedLimit>()
    const observer = {
      next: (event: ListEvent<unknown>) => this.event$.next(event),
      error: (error: unknown) => subscriber.error(error),
      complete: () => subscriber.complete(),
    }
    const followLimits = (): void => {
      const limits = limitsOf(this.state)
      const former = new Map(followed)
      // A new first limit must be the oldest subscription, so the other one subscribes again behind it.
      const kept = followed.has(limits[0]!) ? limits : []
      for (const [limit, { following }] of former) if (!kept.includes(limit) && followed.delete(limit)) following.unsubscribe()
      for (const limit of limits.filter((one) => !followed.has(one))) {
        const rows$ = former.get(limit)?.rows$ ?? this.source.follow(limit)
        const following = rows$.subscribe(observer)
        followed.set(limit, { rows$, following })
        subscriber.add(following)
      }
    }
    const take = (event: ListEvent<unknown>): void => {
      this.step(event)
      followLimits()
      subscriber.next(this.result)
    }
    subscriber.add(this.event$.pipe(inOrder()).subscribe(take))
    this.event$.next(this.state.shown)
  })

  readonly subscribe = (listener: () => void): (() => void) => {
    const following = this.result$.subscribe(() => listener())
    return () => following.unsubscribe()
  }

  readonly getState = (): AnyList => this.result
  readonly getInitialState = (): AnyList => this.initial
  private readonly loadMore = (): void => this.event$.next({ _tag: 'MoreWanted' })

  private step(event: ListEvent<unknown>): void {
    const next = stepList(this.state, event)
    if (next !== this.state) this.result = this.toResult(next)
    this.state = next
  }

  private toResult(state: ListState<unknown>): AnyList {
    const { shown, growth } = state
    const refusal = growth._tag === 'Refused' ? growth : null
    const hasMore = refusal === null && hasMoreRows(state)
    return {
      ...shown.result,
      rows: visibleRows(state),
      hasMore,
      isLoadingMore: isLoading(growth),
      refusal,
      loadMore: this.loadMore,
    }
  }
}
