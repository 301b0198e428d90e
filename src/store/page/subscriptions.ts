import { atOnce } from '../../service/timeSlices.js'
import type { Transition } from '../../transition.js'
import type { State } from '../values/state.js'
import { leastLengthOf } from '../values/plain.js'
import { hashing } from './hash.js'
import type { Ask, QueryLimits, Ready } from './messages.js'
import { askedIn, isSelected, type QueryRefused, refused, type Result, type Selected } from '../query/results.js'

/*
 * The queries of a page: what it wants, what it has, and what it has asked its server for. Guarantees:
 *
 *  1. a server is asked for each result that the page keeps, or for the right to it, and a refusal replaces it. A
 *     result that the server cannot check is dropped;
 *  2. a result is live only if the present connection has sent it, as a part of the page's state;
 *  3. no result outlives its user, its history or its version;
 *  4. the page stays within the limits of its server.
 *
 *   Offline → Asking → Following      and from each of them to Offline
 */

export interface AskingState<Page extends PageSeen = PageSeen> {
  /** `Lingering`: its last subscriber has left a moment ago. The newest is the last. */
  readonly wanted: ReadonlyMap<string, 'Shown' | 'Lingering'>
  /** The last result of each wanted query, and before them the stored ones of others. The oldest is the first. */
  readonly results: ReadonlyMap<string, Result>
  /** The most results that are kept though they are not wanted. */
  readonly maxStored: number
  /** The version that the page was built for, if it names one. */
  readonly builtFor: number | undefined
  readonly page: Page | null
  readonly link: Link
}

/** The page's state, whose parts include the results that its last server has sent. */
export interface PageSeen {
  readonly user: string | null
  readonly history: string | null
  readonly version: number
  readonly state: State
}

type Link =
  | { readonly _tag: 'Offline' }
  /** `held` has the results whose hashes the page has shown, for the snapshot that comes. */
  | ({ readonly _tag: 'Asking'; readonly held: State } & Server)
  | ({ readonly _tag: 'Following' } & Server)

interface Server {
  /** Undefined: it has no queries. */
  readonly limits: QueryLimits | undefined
  readonly asked: ReadonlyMap<string, Ask['wants']>
}

export type AskingEvent<Page extends PageSeen = PageSeen> =
  | { readonly _tag: 'Shown' | 'Lingering' | 'Left'; readonly key: string }
  | { readonly _tag: 'Restored'; readonly results: ReadonlyMap<string, Selected> }
  | { readonly _tag: 'Welcomed'; readonly limits: QueryLimits | undefined }
  | { readonly _tag: 'Received'; readonly page: Page }
  | { readonly _tag: 'Lost' }

/** The results that are not wanted have so many characters at most. */
const maxStoredLength = 8 << 20

export const notAsking = (maxStored: number, builtFor?: number): AskingState<never> => ({
  wanted: new Map(),
  results: new Map(),
  maxStored,
  builtFor,
  page: null,
  link: { _tag: 'Offline' },
})

export const stepAsking = <Page extends PageSeen>(
  state: AskingState<Page>,
  event: AskingEvent<Page>,
): Transition<AskingState<Page>, Ask | Ready> => {
  const { link, results, page } = state
  switch (event._tag) {
    case 'Shown':
    case 'Lingering':
    case 'Left': {
      const others = [...state.wanted].filter(([key]) => key !== event.key)
      return settled({ ...state, wanted: new Map(event._tag === 'Left' ? others : [...others, [event.key, event._tag]]) })
    }
    case 'Restored':
      // They count as the newest, and replace none.
      return settled({ ...state, results: new Map([...results, ...event.results, ...results]) })
    case 'Welcomed': {
      const { limits } = event
      const held = Object.fromEntries([...results].filter(([, result]) => isSelected(result)))
      const [next, asks] = settled({ ...state, link: { _tag: 'Asking', held, limits, asked: new Map() } })
      const withHash = (ask: Ask): Ask =>
        ask.wants !== 'Right' && ask.query in held ? { ...ask, hash: atOnce(hashing(held[ask.query])) } : ask
      return [next, limits === undefined ? [] : [...asks.map(withHash), { _tag: 'Ready' }]]
    }
    case 'Received': {
      const { user, history, version } = event.page
      const isSame = page?.user === user && page.history === history && page.version === version
      // After a welcome, only a snapshot changes the state.
      const isSnapshot = link._tag === 'Asking' && event.page.state !== page?.state
      const next: Link = isSnapshot ? { _tag: 'Following', limits: link.limits, asked: link.asked } : link
      return settled({ ...state, page: event.page, link: next, results: isSame ? results : new Map() })
    }
    case 'Lost':
      return settled({ ...state, link: { _tag: 'Offline' } })
  }
}

/** The result that the present connection has sent. */
export const liveResult = (state: AskingState, key: string): Result | undefined =>
  state.link._tag === 'Following' && !isOtherVersion(state) ? (state.page!.state[key] as Result | undefined) : undefined

/** The live result, or a refusal that holds now. One of a former connection may be over. */
export const presentResult = (state: AskingState, key: string): Result | undefined =>
  refusalOf(state, key, followedBy(state)) ?? liveResult(state, key)

/** Such a page ignores what its server sends. */
const isOtherVersion = ({ page, builtFor }: AskingState): boolean => builtFor !== undefined && ![0, builtFor].includes(page?.version ?? 0)

/** The results that are shown, and whose rows join the page's tables. While a server is followed, those are live. */
export const shownResults = (state: AskingState): ReadonlyArray<Selected> =>
  [...state.wanted.keys()].flatMap((key) => {
    const result = state.results.get(key)
    const isJoined = state.link._tag !== 'Following' || result === liveResult(state, key)
    return result !== undefined && isSelected(result) && isJoined ? [result] : []
  })

/** Brings the results up to date, and tells the server what the page wants now. */
const settled = <Page extends PageSeen>(state: AskingState<Page>): Transition<AskingState<Page>, Ask> => {
  const { wanted, link } = state
  const followed = followedBy(state)
  const latest = (keys: Iterable<string>): ReadonlyArray<readonly [string, Result]> =>
    [...keys].flatMap((key) => {
      const result = refusalOf(state, key, followed) ?? liveResult(state, key) ?? state.results.get(key)
      return result === undefined ? [] : [[key, result] as const]
    })
  const isWanted = (key: string): boolean => followed.has(key) || wanted.get(key) === 'Shown'
  const stored = newest(latest([...state.results.keys()].filter((key) => !isWanted(key))), state.maxStored)
  const results = new Map([...stored, ...latest([...wanted.keys()].filter(isWanted))])
  if (link._tag === 'Offline' || link.limits === undefined) return [{ ...state, results }, []]
  const asked = new Map<string, Ask['wants']>([
    ...stored.map(([key]) => [key, 'Right'] as const),
    ...[...followed].map((key) => [key, wanted.get(key) === 'Shown' ? 'Result' : 'Spare'] as const),
  ])
  // The server counts after each message. So the page first gives up, and then asks for more.
  const asks = [...[...link.asked.keys()].filter((key) => !asked.has(key)), ...asked.keys()]
    .filter((key) => asked.get(key) !== link.asked.get(key))
    .map((query): Ask => ({ _tag: 'Ask', query, wants: asked.get(query) ?? 'Nothing' }))
  return [{ ...state, results, link: { ...link, asked } }, asks]
}

/** At the limit, a query that lingers makes room for one that is shown. */
const followedBy = ({ wanted, link }: AskingState): ReadonlySet<string> => {
  if (link._tag === 'Offline') return new Set(wanted.keys())
  const { maxQueries = 0, maxKeyLength = 0 } = link.limits ?? {}
  const keys = [...wanted.keys()].filter(({ length }) => length <= maxKeyLength)
  const lingering = keys.filter((key) => wanted.get(key) === 'Lingering').reverse()
  const room = new Set([...keys.filter((key) => wanted.get(key) === 'Shown'), ...lingering].slice(0, maxQueries))
  return new Set(keys.filter((key) => room.has(key)))
}

/** Why the page cannot have a result from its server; null if only the server knows. */
const refusalOf = (state: AskingState, key: string, followed: ReadonlySet<string>): QueryRefused | null => {
  const { link, wanted } = state
  const because = (reason: QueryRefused['reason'], why: string): QueryRefused => refused(reason, `${askedIn(key)?.name ?? key}: ${why}`)
  if (isOtherVersion(state)) return because('OtherVersion', 'the page was built for another version of the store')
  if (link._tag === 'Offline') return null
  const { limits } = link
  if (limits === undefined)
    return because('Unknown', 'the server has no queries. Upgrade rxraft there, and give `serveStore` its `queries`.')
  if (key.length > limits.maxKeyLength) return because('Invalid', `its arguments may have ${limits.maxKeyLength} characters as JSON`)
  if (wanted.get(key) !== 'Shown' || followed.has(key)) return null
  return because('TooMany', `a page may follow ${limits.maxQueries} queries. Unsubscribe from some, or ask for their rows in one.`)
}

/** The last results with a value, as far as they are within the bounds. */
const newest = (results: ReadonlyArray<readonly [string, Result]>, maxCount: number): ReadonlyArray<readonly [string, Result]> => {
  let room = maxStoredLength
  const fitting = [...results].reverse().filter(([, result]) => isSelected(result) && (room -= lengthOf(result)) >= 0)
  return fitting.slice(0, maxCount).reverse()
}

const lengths = new WeakMap<Result, number>()

const lengthOf = (result: Result): number => {
  if (!lengths.has(result)) lengths.set(result, leastLengthOf(result, maxStoredLength))
  return lengths.get(result)!
}
