/**
 * rxraft/react: hooks for the queries, the state and the status of a page. It needs the package `react` beside this
 * one, of version 18 or later.
 *
 * @module rxraft/react
 */
export { useInfiniteQuery, useQuery, useSelect } from './products/store/react/hooks.js'
export type { UseQueryOptions } from './products/store/react/useResult.js'
