import { useMemo, useRef, useSyncExternalStore } from 'react'
import type { QueryResult } from '../../../../src/products/store/query/results.js'
import type { Queries, QueryCallArgs, QueryValue } from '../../../../src/products/store/query/query.js'
import { checkNames } from '../../../../src/options/names.js'
import {
  type AnyList,
  type InfiniteArgs,
  InfiniteList,
  type InfiniteOptions,
  type InfiniteResult,
  listSource,
} from '../page/queries/infiniteQuery.js'
import type { Querying } from '../page/queries/types.js'
import { validQueryKey } from '../read/queryError.js'
import type { ExternalStore } from '../read/stateReader.js'
import { shallow } from '../read/shallow.js'
import { type UseQueryOptions, useResult } from './useResult.js'

/**
 * Follows a query while the component is mounted. Equal arguments are the same query, so they need no `useMemo`.
 * Unchanged rows keep their identity, so `memo` works. On a server it renders as `Loading`.
 *
 * The hook needs no provider, and works in `StrictMode`. It does not use Suspense, and a refusal reaches no error
 * boundary, so check `_tag`. No option skips the query, so render the component only when its arguments are known.
 *
 * @example
 * import type { Query, Querying } from 'rxraft/store'
 *
 * const useTitle = (page: Querying<{ title: Query<unknown, unknown, string, string> }>, id: string) =>
 *   useQuery(page, 'title', id).value ?? 'Loading…'
 */
export function useQuery<Q extends Queries, Name extends keyof Q & string>(
  page: Querying<Q>,
  name: Name,
  ...args: QueryCallArgs<Q[Name], [options: UseQueryOptions]>
): QueryResult<QueryValue<Q[Name]>>
export function useQuery(page: Querying<Queries>, name: string, args?: unknown, options: UseQueryOptions = {}): QueryResult<unknown> {
  checkNames(options, ['keepPrevious'])
  const query = useMemo(() => ({ page, name, store: page.queryStore(name, args) }), [page, validQueryKey(name, args)])
  return useResult(query, options)
}

/**
 * Follows a list for infinite scrolling, which grows with `loadMore`. The query must pass its argument `limit` to its
 * search. New arguments begin a new list, but a new function in the option `rows` does not.
 *
 * @example
 * import type { Query, Querying, Selection } from 'rxraft/store'
 *
 * type Page = Querying<{ board: Query<unknown, unknown, { team: string; limit: number }, Selection<string>> }>
 * const useBoard = (page: Page, team: string) => useInfiniteQuery(page, 'board', { team }, { pageSize: 20 })
 */
export function useInfiniteQuery<Q extends Queries, Name extends keyof Q & string, Rows = QueryValue<Q[Name]>>(
  page: Querying<Q>,
  name: Name,
  args: InfiniteArgs<Q[Name]>,
  options?: InfiniteOptions<QueryValue<Q[Name]>, Rows> & UseQueryOptions,
): InfiniteResult<QueryValue<Q[Name]>, Rows>
export function useInfiniteQuery(
  page: Querying<Queries>,
  name: string,
  args: unknown,
  options: InfiniteOptions<unknown> & UseQueryOptions = {},
): AnyList {
  checkNames(options, ['pageSize', 'rows', 'keepPrevious'])
  const source = listSource(page, name, args, { pageSize: options.pageSize, rows: options.rows })
  const query = useMemo(() => ({ page, name, store: new InfiniteList(source) }), [page, validQueryKey(name, args), options.pageSize])
  return useResult(query, options)
}

/**
 * Subscribes a component to `page`, `page.optimistic`, `page.status` or `page.connection`, and returns the selected
 * part, or by default the whole value. The component renders again when that part changes, by `isEqual`, which defaults
 * to `shallow`. Server-side rendering gets the initial value.
 *
 * @example
 * import type { ConnectedStore } from 'rxraft/store'
 *
 * const useSum = (page: ConnectedStore<{ counter: number }>) => useSelect(page.optimistic, ({ counter }) => counter)
 */
export const useSelect = <S, T = S>(
  { subscribe, getState, getInitialState }: ExternalStore<S>,
  part: (state: S) => T = all as (state: S) => T,
  isEqual: (a: T, b: T) => boolean = shallow,
): T => {
  const last = useRef<{ readonly state: S; readonly part: (state: S) => T; readonly value: T } | null>(null)
  const partOf = (state: S): T => {
    const known = last.current
    if (known !== null && known.state === state && known.part === part) return known.value
    const value = part(state)
    last.current = { state, part, value: known !== null && isEqual(known.value, value) ? known.value : value }
    return last.current.value
  }
  return useSyncExternalStore(
    subscribe,
    () => partOf(getState()),
    () => partOf(getInitialState()),
  )
}

const all = (state: unknown): unknown => state
