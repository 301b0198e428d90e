import { hasValue, parseQueryKey, queryKey, type QueryRefused, type QueryResult, refuseQuery, type WireResult } from '../query/results.js'
import { toJson } from '../../../values/json.js'
import { lastResult, liveResult, type SubscriptionsState } from './subscriptions.js'

/*
 * A list that grows. It is one query with a rising `limit`, so all its rows are of one log position, and it has no
 * seams at which a row could be lost or doubled. The limit grows by a factor, so the traffic is linear in the rows.
 * The former result stays on the screen until the larger one can replace it. If both do not fit the limits of
 * the page, the former one gives up its room.
 *
 *   Settled → Growing → (Replacing) → Settled or Refused      and from Refused to Growing
 */

export interface ListState<Value> {
  readonly pageSize: number
  /** How many rows the list shows, if there are as many. */
  readonly count: number
  readonly shown: LoadedRows<Value>
  /** For a row of the shown result: the equal row that the list had before it grew. */
  readonly formerRows: ReadonlyMap<unknown, unknown>
  readonly growth: Growth
}

type Growth = { readonly _tag: 'Settled' } | Loading | QueryRefused

interface Loading {
  readonly _tag: 'Growing' | 'Replacing'
  readonly limit: number
}

/** The result of the query with one limit. */
export interface LoadedRows<Value> {
  readonly _tag: 'Loaded'
  readonly limit: number
  readonly result: QueryResult<Value>
  readonly rows: ReadonlyArray<unknown>
  /** Null if the rows are an array, and not a selection. */
  readonly keys: ReadonlyArray<string> | null
  /** True if the server may have more rows. */
  readonly isCut: boolean
}

export type ListEvent<Value> = LoadedRows<Value> | { readonly _tag: 'MoreWanted' }

const settled = { _tag: 'Settled' } as const

export const firstPage = <Value>(shown: LoadedRows<Value>): ListState<Value> => ({
  pageSize: shown.limit,
  count: shown.limit,
  shown,
  formerRows: new Map(),
  growth: settled,
})

export const stepList = <Value>(state: ListState<Value>, event: ListEvent<Value>): ListState<Value> => {
  const { shown, growth } = state
  if (event._tag === 'MoreWanted') return addPage(state)
  if (isLoading(growth) && event.limit === growth.limit) return takeLarger(state, event)
  if (event.limit !== shown.limit || event.result === shown.result) return state
  if (event.result._tag === 'Live' || event.result._tag === 'Stored') return { ...state, shown: event }
  const { value } = shown.result
  const hasYielded = growth._tag !== 'Settled' && event.result._tag === 'Refused' && ['TooLarge', 'TooMany'].includes(event.result.reason)
  if (hasYielded && value !== undefined) return { ...state, shown: { ...shown, result: { _tag: 'Stored', value } } }
  return { ...stopGrowing(state, settled), shown: event, formerRows: new Map() }
}

/** The limits with which the query must be followed, in the order in which a server gives them room. */
export const limitsOf = ({ shown, growth }: ListState<unknown>): ReadonlyArray<number> => {
  if (!isLoading(growth)) return [shown.limit]
  return growth._tag === 'Growing' ? [shown.limit, growth.limit] : [growth.limit, shown.limit]
}

export const isLoading = (growth: Growth): growth is Loading => 'limit' in growth

export const hasMoreRows = ({ shown, count }: ListState<unknown>): boolean => shown.isCut || shown.rows.length > count

/** The rows on the screen. Those of a selection come with their keys. */
export const visibleRows = (state: ListState<unknown>): ReadonlyArray<unknown> => {
  const { keys } = state.shown
  const rows = stableRows(state)
  return keys === null ? rows : rows.map((row, i) => [keys[i], row])
}

const stableRows = ({ shown, count, formerRows }: ListState<unknown>): ReadonlyArray<unknown> =>
  shown.rows.slice(0, count).map((row) => formerRows.get(row) ?? row)

const addPage = <Value>(state: ListState<Value>): ListState<Value> => {
  if (isLoading(state.growth) || !hasMoreRows(state)) return state
  const { limit } = state.shown
  const count = state.count + state.pageSize
  return { ...state, count, growth: count <= limit ? settled : { _tag: 'Growing', limit: Math.max(count, raiseLimit(limit)) } }
}

/** A short list doubles. A long one loads less ahead, because other queries share `maxQueryRows`. */
const raiseLimit = (limit: number): number => (limit < 500 ? 2 * limit : Math.ceil(1.25 * limit))

const takeLarger = <Value>(state: ListState<Value>, larger: LoadedRows<Value>): ListState<Value> => {
  const { shown } = state
  const { result } = larger
  if (result._tag === 'Refused') return retry(state, larger.limit, result)
  if (result._tag === 'Loading' || (result._tag === 'Stored' && (shown.result._tag === 'Live' || !continues(larger, shown)))) return state
  if (result._tag === 'Live' && larger.isCut && larger.rows.length <= shown.rows.length)
    return stopGrowing(state, refuseQuery('Invalid', 'A higher `limit` gives no more rows: pass that argument to the search of the query.'))
  const known = new Map(stableRows(state).map((row) => [toJson(row), row]))
  return { ...state, shown: larger, formerRows: new Map(larger.rows.map((row) => [row, known.get(toJson(row))])), growth: settled }
}

/** A stored result that begins with other rows is older than the shown one, and would take back edits. */
const continues = (larger: LoadedRows<unknown>, { rows, keys }: LoadedRows<unknown>): boolean =>
  rows.slice(0, larger.limit).every((row, i) => keys?.[i] === larger.keys?.[i] && toJson(row) === toJson(larger.rows[i]))

/** A refused query may still fit with half of the pages that it loads ahead, or in the room of the shown result. */
const retry = <Value>(state: ListState<Value>, refusedLimit: number, refusal: QueryRefused): ListState<Value> => {
  const { count, pageSize, growth } = state
  const _tag = refusal.reason === 'TooLarge' || growth._tag === 'Replacing' ? 'Replacing' : 'Growing'
  const pagesAhead = Math.floor((refusedLimit - count) / pageSize / 2)
  if (refusedLimit > count) return { ...state, growth: { _tag, limit: count + pagesAhead * pageSize } }
  // The page remembers the refusal of this limit, so only another one gets a new answer.
  if (_tag === 'Replacing' && growth._tag === 'Growing') return { ...state, growth: { _tag, limit: count + 1 } }
  return stopGrowing(state, refusal)
}

const stopGrowing = <Value>(state: ListState<Value>, growth: Growth): ListState<Value> => ({
  ...state,
  count: Math.min(state.count, state.shown.limit),
  growth,
})

/**
 * The last result of a list with at least the limit in `key`. A page stores a result for each limit, and follows only
 * the one that the list has grown to. So the result of the first limit lacks all that has happened since.
 */
export const newestListResult = (state: SubscriptionsState, key: string): WireResult | undefined => {
  const own = lastResult(state, key)
  if (liveResult(state, key) !== undefined || (own !== undefined && !hasValue(own))) return own
  const { name, args } = parseQueryKey(key)!
  const coversOwn = (other: string): boolean => {
    const limit = limitIn(parseQueryKey(other)?.args)
    return limit >= limitIn(args) && other === queryKey(name, { ...(args as object), limit })
  }
  return state.byAge
    .filter(coversOwn)
    .map((other) => lastResult(state, other))
    .filter((result) => result !== undefined && hasValue(result))
    .at(-1)
}

const limitIn = (args: unknown): number => Number((args as { readonly limit?: unknown } | null | undefined)?.limit)
