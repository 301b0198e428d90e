import { freeze } from 'immer'
import { atOnce } from '../../../../src/timeSlices.js'
import { hashPart } from '../../../../src/products/store/page/hash.js'
import { slicesIn } from '../../../../src/products/store/query/results.js'
import type { SessionId } from '../../../../src/products/service/ids.js'
import { applyPatches } from '../../../../src/values/applyPatches.js'
import { type PlacedTable, type State, withTables } from '../../../../src/values/state.js'
import { fromJson } from '../../../../src/values/json.js'
import type { WholeSnapshot } from '../../../../src/products/store/page/client.js'
import type { BatchName, BatchPatches, Hello, LogPosition } from '../../../../src/products/store/page/messages.js'

/** The state as a page knows it. */
export interface PageState {
  /** The source of the state: see `PageStatus`. `Unidentified` is `Loading` before the user is known. */
  readonly phase: 'Unidentified' | 'Loading' | 'Restored' | 'Received'
  /** The id of the page's user; null if it has none. */
  readonly user: string | null
  /** Names the log: a cluster that was made anew has another one. Null before the first snapshot. */
  readonly history: string | null
  /** The state has every command up to this index. */
  readonly appliedIndex: number
  /** The active version. The state of a page that was built for another one stays as it was. */
  readonly version: number
  /** The slices, and the results of queries under their keys. */
  readonly state: State
  readonly place: LogPosition | null
  /** The last batch of the page's session that the state has. Serial -1: it has none. */
  readonly reduced: BatchName | null
  /** All batches of the page's user that the state has after an index. Only a page that inherits needs them. */
  readonly recent: { readonly after: number; readonly batches: ReadonlyArray<BatchName & { readonly index: number }> }
}

const maxRecent = 128

export const loadingState = (initial: State, user?: string | null): PageState => ({
  phase: user === undefined ? 'Unidentified' : 'Loading',
  user: user ?? null,
  history: null,
  appliedIndex: 0,
  version: 0,
  state: initial,
  place: null,
  reduced: null,
  recent: { after: 0, batches: [] },
})

/** After a snapshot, which replaces all. The parts that the server has left out stay as they are. */
export const receiveSnapshot = (
  { user, state: held }: PageState,
  { history, appliedIndex, version, place, text, kept = [], ...snapshot }: WholeSnapshot,
  session: number | null,
  tables: ReadonlyArray<PlacedTable> = [],
  shareRows = (parts: State): State => parts,
): PageState => {
  if (!kept.every((name) => Object.hasOwn(held, name))) throw new Error('A snapshot does not fit the state.')
  const parts = { ...Object.fromEntries(kept.map((name) => [name, held[name]])), ...shareRows(freeze(fromJson(text) as State, true)) }
  const state = withTables(Object.freeze(parts), tables)
  const reduced = snapshot.reduced ?? (session === null ? null : { session, serial: -1 })
  return { phase: 'Received', user, history, appliedIndex, version, place, reduced, state, recent: { after: appliedIndex, batches: [] } }
}

/** After some changes, which become one new state. */
export const receiveChanges = (
  before: PageState,
  changes: ReadonlyArray<BatchPatches>,
  session: number | null,
  tables: ReadonlyArray<PlacedTable> = [],
): PageState => {
  const place = changes.at(-1)?.place ?? before.place
  const patches = changes.flatMap((change) => change.patches)
  const own = changes.findLast(({ batch }) => batch.session === session)
  const batches = [...before.recent.batches, ...changes.map((change) => ({ ...change.batch, index: change.place.index }))]
  return {
    ...before,
    state: withTables(applyPatches(before.state, patches), tables),
    place,
    appliedIndex: Math.max(before.appliedIndex, place?.index ?? 0),
    reduced: own?.batch ?? before.reduced,
    recent: { after: batches.at(-maxRecent - 1)?.index ?? before.recent.after, batches: batches.slice(-maxRecent) },
  }
}

/** The hashes of the slices that a server has sent. A server without a view goes on from the place, and needs none. */
export const hashSlices = ({ history, place, user, state }: PageState): Hello['holds'] => {
  if (history === null || (place !== null && place.term > 0)) return undefined
  return { user, hashes: Object.fromEntries(Object.entries(slicesIn(state)).map(([name, slice]) => [name, atOnce(hashPart(slice))])) }
}

/** True unless the page was built for another version than this one. */
export const matchesVersion = (version: number, builtFor = version): boolean => version === builtFor

/** True if the state has the batch that begins with this serial. */
export const hasBatch = ({ reduced }: PageState, session: SessionId, first: number): boolean =>
  reduced !== null && reduced.session === session && reduced.serial >= first
