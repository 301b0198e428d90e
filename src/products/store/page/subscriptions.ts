import { atOnce } from '../../../timeSlices.js'
import type { Transition } from '../../../transition.js'
import type { State } from '../../../values/state.js'
import { minJsonLength } from '../../../values/plain.js'
import { hashPart } from './hash.js'
import type { Ask, QueryLimits, Ready } from './messages.js'
import {
  hasValue,
  type PackedResult,
  parseQueryKey,
  type QueryRefused,
  refuseQuery,
  uncheckedKey,
  type WireResult,
} from '../query/results.js'

/*
 * The query subscriptions of a page, its cached results, and the `Ask` messages that keep its server in step.
 * Guarantees:
 *
 *  1. a server is asked for each result that the page keeps, or whether the user may see it, and a refusal replaces
 *     it. A result that the server cannot check is dropped;
 *  2. a result is live only if the present connection has sent it, as a part of the page's state;
 *  3. no result outlives its user, its history or its version;
 *  4. the page stays within the limits of its server;
 *  5. while commands are pending, no result leaves the page's tables, because their reducers may need its rows;
 *  6. nor does one leave while a shown query waits for its result, because the screen may show those rows meanwhile.
 *
 *   Offline → Asking → Following      and from each of them to Offline
 */

export interface SubscriptionsState<Page extends ReceivedState = ReceivedState> {
  /**
   * By query key, oldest first. `Shown`: it has a subscriber. `Lingering`: the last one has left a moment ago. `Left`:
   * only pending commands or a waiting query hold it.
   */
  readonly subscriptions: ReadonlyMap<string, 'Shown' | 'Lingering' | 'Left'>
  readonly hasPending: boolean
  /** The last result of each query, oldest first. Those that are only cached for offline use come before the others. */
  readonly results: ReadonlyMap<string, WireResult>
  /** The keys of the results, in the order in which they were last live. Showing one offline makes it no newer. */
  readonly byAge: ReadonlyArray<string>
  /** How many results are cached without a subscription. */
  readonly maxStored: number
  /** The version that the page was built for, if it names one. */
  readonly builtFor: number | undefined
  readonly page: Page | null
  readonly connection: ConnectionPhase
}

/** The page's state, whose parts include the results that its last server has sent. */
export interface ReceivedState {
  /** `Restored`: it comes from offline storage, and no server has sent one since. */
  readonly phase?: 'Unidentified' | 'Loading' | 'Restored' | 'Received'
  readonly user: string | null
  readonly history: string | null
  readonly version: number
  readonly state: State
}

type ConnectionPhase =
  | { readonly _tag: 'Offline' }
  /** Waits for the snapshot. That may omit the results in `held`, whose hashes the page has sent. */
  | ({ readonly _tag: 'Asking'; readonly held: State } & ServerSubscriptions)
  | ({ readonly _tag: 'Following' } & ServerSubscriptions)

/** What the connected server allows, and what the page has requested from it. */
interface ServerSubscriptions {
  /** Undefined: it has no queries. */
  readonly limits: QueryLimits | undefined
  readonly requested: ReadonlyMap<string, Ask['wants']>
  /** The results that were restored after the welcome. The snapshot does not show whether the user may see them. */
  readonly late: ReadonlyArray<WireResult>
}

export type SubscriptionsEvent<Page extends ReceivedState = ReceivedState> =
  | { readonly _tag: 'Shown' | 'Lingering' | 'Left'; readonly key: string }
  | { readonly _tag: 'Restored'; readonly results: ReadonlyMap<string, PackedResult> }
  | { readonly _tag: 'Welcomed'; readonly limits: QueryLimits | undefined }
  | { readonly _tag: 'Received'; readonly page: Page }
  | { readonly _tag: 'Pending'; readonly hasPending: boolean }
  | { readonly _tag: 'Lost' }

/** The limit for the JSON of all results that are cached without a subscription. */
const maxStoredLength = 8 << 20

export const noSubscriptions = (maxStored: number, builtFor?: number): SubscriptionsState<never> => ({
  subscriptions: new Map(),
  hasPending: false,
  results: new Map(),
  byAge: [],
  maxStored,
  builtFor,
  page: null,
  connection: { _tag: 'Offline' },
})

export const stepSubscriptions = <Page extends ReceivedState>(
  state: SubscriptionsState<Page>,
  event: SubscriptionsEvent<Page>,
): Transition<SubscriptionsState<Page>, Ask | Ready> => {
  const { connection, results, page } = state
  switch (event._tag) {
    case 'Shown':
    case 'Lingering':
    case 'Left': {
      const others = [...state.subscriptions].filter(([key]) => key !== event.key)
      return reconcile({ ...state, subscriptions: new Map([...others, [event.key, event._tag]]) })
    }
    case 'Restored': {
      // They are evicted last, and replace none.
      const all = new Map([...results, ...event.results, ...results])
      // Their stored order is their age, also for a query that was shown before they came.
      const byAge = [...[...event.results.keys()].filter((key) => !results.has(key)), ...state.byAge]
      if (connection._tag === 'Offline') return reconcile({ ...state, results: all, byAge })
      const late = [...results.values()].filter((result) => connection.late.includes(result))
      return reconcile({ ...state, results: all, byAge, connection: { ...connection, late: [...late, ...event.results.values()] } })
    }
    case 'Welcomed': {
      const { limits } = event
      const held = Object.fromEntries([...results].filter(([, result]) => hasValue(result)))
      const [next, asks] = reconcile({ ...state, connection: { _tag: 'Asking', held, limits, requested: new Map(), late: [] } })
      const withHash = (ask: Ask): Ask =>
        ask.wants !== 'Right' && ask.query in held ? { ...ask, hash: atOnce(hashPart(held[ask.query])) } : ask
      return [next, limits === undefined ? [] : [...asks.map(withHash), { _tag: 'Ready' }]]
    }
    case 'Received': {
      const { user, history, version } = event.page
      const isSame = page?.user === user && page.history === history && page.version === version
      // After a welcome, only a snapshot changes the state.
      const isSnapshot = connection._tag === 'Asking' && event.page.state !== page?.state
      const next: ConnectionPhase = isSnapshot
        ? { _tag: 'Following', limits: connection.limits, requested: connection.requested, late: connection.late }
        : connection
      const kept = [...results].filter(([key]) => isSame && !isWithdrawn(state, key, event.page))
      return reconcile({ ...state, page: event.page, connection: next, results: new Map(kept) })
    }
    case 'Pending':
      return reconcile({ ...state, hasPending: event.hasPending })
    case 'Lost':
      return reconcile({ ...state, connection: { _tag: 'Offline' } })
  }
}

/** True if the server has just removed this result, and no longer checks whether the user may see it. */
const isWithdrawn = (state: SubscriptionsState, key: string, { state: parts }: ReceivedState): boolean =>
  liveResult(state, key) !== undefined && !(key in parts) && [parts[uncheckedKey]].flat().includes(key)

/** The result that the present connection has sent. */
export const liveResult = (state: SubscriptionsState, key: string): WireResult | undefined =>
  state.connection._tag === 'Following' && !isOtherVersion(state) ? (state.page!.state[key] as WireResult | undefined) : undefined

/** The live result, or the last one. A connected page hides a result that its server may not have checked. */
export const lastResult = ({ results, connection }: SubscriptionsState, key: string): WireResult | undefined => {
  const result = results.get(key)
  return connection._tag !== 'Offline' && connection.late.includes(result!) ? undefined : result
}

/** The live result, or a refusal that holds now. One of a former connection may be over. */
export const currentResult = (state: SubscriptionsState, key: string): WireResult | undefined =>
  localRefusal(state, key, keysWithinLimits(state)) ?? liveResult(state, key)

/** Such a page ignores what its server sends. */
const isOtherVersion = ({ page, builtFor }: SubscriptionsState): boolean =>
  builtFor !== undefined && ![0, builtFor].includes(page?.version ?? 0)

/**
 * The results that are shown, and whose rows join the page's tables. While a server is followed, those are live.
 * The newest comes last, so its rows count. After a reload, the result that was live last stands in for a query that
 * has none yet. Older cached results do not, because they may have rows that the page has seen deleted.
 */
export const shownResults = (state: SubscriptionsState): ReadonlyArray<PackedResult> => {
  const standIn = state.page?.phase === 'Restored' && hasWaitingQuery(state) ? state.byAge.at(-1) : undefined
  return state.byAge.flatMap((key) => {
    const result = key === standIn || state.subscriptions.has(key) ? lastResult(state, key) : undefined
    const isJoined = state.connection._tag !== 'Following' || result === liveResult(state, key)
    return result !== undefined && hasValue(result) && isJoined ? [result] : []
  })
}

/** True if a shown query has no result whose rows could join the tables, and only a server can change that. */
const hasWaitingQuery = (state: SubscriptionsState): boolean => {
  const admitted = keysWithinLimits(state)
  const resultOf = state.connection._tag === 'Following' ? liveResult : lastResult
  return [...state.subscriptions].some(
    ([key, interest]) => interest === 'Shown' && (localRefusal(state, key, admitted) ?? resultOf(state, key)) === undefined,
  )
}

/** Updates the cached results, and emits an `Ask` for each query whose subscription at the server must change. */
const reconcile = <Page extends ReceivedState>(given: SubscriptionsState<Page>): Transition<SubscriptionsState<Page>, Ask> => {
  const state = { ...given, subscriptions: neededSubscriptions(given) }
  const { subscriptions, connection } = state
  const admitted = keysWithinLimits(state)
  const latest = (keys: Iterable<string>): ReadonlyArray<readonly [string, WireResult]> =>
    [...keys].flatMap((key) => {
      const result = localRefusal(state, key, admitted) ?? liveResult(state, key) ?? state.results.get(key)
      return result === undefined ? [] : [[key, result] as const]
    })
  const isSubscribed = (key: string): boolean => admitted.has(key) || subscriptions.get(key) === 'Shown'
  const stored = evictOldest(latest([...state.results.keys()].filter((key) => !isSubscribed(key))), state.maxStored)
  const results = new Map([...stored, ...latest([...subscriptions.keys()].filter(isSubscribed))])
  const rankOf = (key: string): number => (liveResult(state, key) ? state.byAge.length : state.byAge.indexOf(key))
  const byAge = [...results.keys()].sort((a, b) => rankOf(a) - rankOf(b))
  if (connection._tag === 'Offline' || connection.limits === undefined) return [{ ...state, results, byAge }, []]
  const requested = new Map<string, Ask['wants']>([
    ...stored.map(([key]) => [key, 'Right'] as const),
    ...[...admitted].map((key) => [key, subscriptions.get(key) === 'Shown' ? 'Result' : 'Spare'] as const),
  ])
  // The server checks its limit after each message, so unsubscribe before subscribing.
  const asks = [...[...connection.requested.keys()].filter((key) => !requested.has(key)), ...requested.keys()]
    .filter((key) => requested.get(key) !== connection.requested.get(key))
    .map((query): Ask => ({ _tag: 'Ask', query, wants: requested.get(query) ?? 'Nothing' }))
  return [{ ...state, results, byAge, connection: { ...connection, requested } }, asks]
}

/** Offline, the pending commands may be those of a closed page, so they hold all results that it has stored. */
const neededSubscriptions = (state: SubscriptionsState): SubscriptionsState['subscriptions'] => {
  const { subscriptions, results, connection, hasPending } = state
  const isHolding = hasPending || hasWaitingQuery(state)
  const stored = [...results.keys()].filter((key) => hasPending && connection._tag !== 'Following' && !subscriptions.has(key))
  const all = [...stored.map((key) => [key, 'Left'] as const), ...subscriptions]
  return new Map(all.filter(([key, interest]) => interest !== 'Left' || (isHolding && results.has(key))))
}

/** The subscriptions that fit the server's limits. A lingering one makes room for one that is shown. */
const keysWithinLimits = ({ subscriptions, connection }: SubscriptionsState): ReadonlySet<string> => {
  if (connection._tag === 'Offline') return new Set(subscriptions.keys())
  const { maxQueries = 0, maxKeyLength = 0 } = connection.limits ?? {}
  const keys = [...subscriptions.keys()].filter(({ length }) => length <= maxKeyLength)
  const lingering = keys.filter((key) => subscriptions.get(key) !== 'Shown').reverse()
  const room = new Set([...keys.filter((key) => subscriptions.get(key) === 'Shown'), ...lingering].slice(0, maxQueries))
  return new Set(keys.filter((key) => room.has(key)))
}

/** A refusal that the page can determine without asking its server. Null if there is none. */
const localRefusal = (state: SubscriptionsState, key: string, admitted: ReadonlySet<string>): QueryRefused | null => {
  const { connection, subscriptions } = state
  const because = (reason: QueryRefused['reason'], why: string): QueryRefused =>
    refuseQuery(reason, `${parseQueryKey(key)?.name ?? key}: ${why}`)
  if (isOtherVersion(state)) return because('OtherVersion', 'the page was built for another version of the store')
  if (connection._tag === 'Offline') return null
  const { limits } = connection
  if (limits === undefined)
    return because('Unknown', 'the server has no queries. Upgrade rxraft there, and give `serveStore` its `queries`.')
  if (key.length > limits.maxKeyLength) return because('Invalid', `its arguments may have ${limits.maxKeyLength} characters as JSON`)
  if (subscriptions.get(key) !== 'Shown' || admitted.has(key)) return null
  return because('TooMany', `a page may follow ${limits.maxQueries} queries. Unsubscribe from some, or ask for their rows in one.`)
}

/** Keeps the newest results that have a value, within `maxCount` and `maxStoredLength`. */
const evictOldest = (
  results: ReadonlyArray<readonly [string, WireResult]>,
  maxCount: number,
): ReadonlyArray<readonly [string, WireResult]> => {
  let room = maxStoredLength
  const fitting = [...results].reverse().filter(([, result]) => hasValue(result) && (room -= lengthOf(result)) >= 0)
  return fitting.slice(0, maxCount).reverse()
}

const lengths = new WeakMap<WireResult, number>()

const lengthOf = (result: WireResult): number => {
  if (!lengths.has(result)) lengths.set(result, minJsonLength(result, maxStoredLength))
  return lengths.get(result)!
}
