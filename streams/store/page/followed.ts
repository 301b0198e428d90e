import { freeze } from 'immer'
import type { SessionId } from '../../../src/service/ids.js'
import { applyPatches } from '../patched.js'
import type { State } from '../reducing.js'
import { type PlacedTable, withTables } from '../table/inside.js'
import { valueOf } from '../text.js'
import type { BatchName, Change, LogPosition, ServerMessage } from './messages.js'

/** The state as a page knows it. */
export interface Followed {
  /** The source of the state: see `PageStatus`. */
  readonly phase: 'Loading' | 'Restored' | 'Received'
  /** The id of the page's user; null if it has none. Undefined until that is known. */
  readonly user: string | null | undefined
  /** Names the log: a cluster that was made anew has another one. Null before the first snapshot. */
  readonly history: string | null
  /** The state has every command up to this index. */
  readonly appliedIndex: number
  readonly version: number
  readonly state: State
  readonly place: LogPosition | null
  /** The last batch of the page's session that the state has. */
  readonly reduced: BatchName | null
}

export const notYet = (initial: State, user?: string | null): Followed => ({
  phase: 'Loading',
  user,
  history: null,
  appliedIndex: 0,
  version: 0,
  state: initial,
  place: null,
  reduced: null,
})

/** After a snapshot, which replaces all. */
export const received = (
  { user }: Followed,
  { history, appliedIndex, version, place, reduced }: Extract<ServerMessage, { readonly _tag: 'Snapshot' }>,
  text: string,
  tables: ReadonlyArray<PlacedTable> = [],
): Followed => {
  const state = withTables(freeze(valueOf(text) as State, true), tables)
  return { phase: 'Received', user, history, appliedIndex, version, place, reduced, state }
}

/** After some changes, which become one new state. */
export const changed = (
  before: Followed,
  changes: ReadonlyArray<Change>,
  session: number | null,
  tables: ReadonlyArray<PlacedTable> = [],
): Followed => {
  const place = changes.at(-1)?.place ?? before.place
  const patches = changes.flatMap((change) => change.patches)
  const own = changes.findLast(({ batch }) => batch.session === session)
  return {
    ...before,
    state: withTables(applyPatches(before.state, patches), tables),
    place,
    appliedIndex: Math.max(before.appliedIndex, place?.index ?? 0),
    reduced: own?.batch ?? before.reduced,
  }
}

/** True if the state has the batch that begins with this serial. */
export const hasBatch = ({ reduced }: Followed, session: SessionId, first: number): boolean =>
  reduced !== null && reduced.session === session && reduced.serial >= first
