import { useEffect, useRef, useMemo, useSyncExternalStore } from 'react'
import { flag, optional } from '../../../../src/options/checks.js'
import type { QueryResult } from '../../../../src/products/store/query/results.js'
import { warn } from '../../../base/warn.js'
import type { ExternalStore } from '../read/stateReader.js'

/** The options of the hooks that follow a query. */
export interface UseQueryOptions {
  /**
   * If true, the hook keeps the previous value as `Stored` while new arguments load. Default false: it returns
   * `Loading`.
   */
  readonly keepPrevious?: boolean | undefined
}

/** A query with its arguments. It stays the same object while they are equal. */
export interface FollowedQuery<Result> {
  readonly page: unknown
  readonly name: string
  readonly store: ExternalStore<Result>
}

/** The result of a query. A former one is followed while it is shown, so edits and refusals reach it. */
export const useResult = <Result extends QueryResult<unknown>>(query: FollowedQuery<Result>, options: UseQueryOptions): Result => {
  optional(flag)('keepPrevious', options.keepPrevious)
  const result = useStore(query.store)
  const isLoading = result._tag === 'Loading'
  const last = useRef(query)
  useEffect(() => {
    if (!isLoading) last.current = query
  }, [query, isLoading])
  useUnsettledWarning(query, isLoading)
  const { page, name, store } = last.current
  const hasOtherArgs = page === query.page && name === query.name && store !== query.store
  const former = useStore<Result | null>(options.keepPrevious === true && isLoading && hasOtherArgs ? store : nothing)
  return useMemo(() => (former?.value === undefined ? result : { ...former, _tag: 'Stored' }), [former, result])
}

const useStore = <T>({ subscribe, getState, getInitialState }: ExternalStore<T>): T =>
  useSyncExternalStore(subscribe, getState, getInitialState)

const nothing: ExternalStore<null> = { subscribe: () => () => undefined, getState: () => null, getInitialState: () => null }

/** A user who types changes the arguments less often between two results. */
const maxChanges = 40

const useUnsettledWarning = (query: FollowedQuery<unknown>, isLoading: boolean): void => {
  const changes = useRef(0)
  // React discards a render that goes from `Loading` to `Loading`, with its effects. Another snapshot prevents that.
  const snapshot = (): unknown => changes.current < maxChanges && query
  useSyncExternalStore(nothing.subscribe, snapshot, snapshot)
  useEffect(() => {
    changes.current = isLoading ? changes.current + 1 : 0
    if (changes.current === maxChanges)
      warn(
        `The arguments of the query ${query.name} have changed ${maxChanges} times without a result. If they differ at each render, as \`Date.now()\` does, keep them in state, or read \`now\` in the query.`,
      )
  }, [query, isLoading])
}
