import { fn, list, optional, text } from '../../../../src/options/checks.js'
import { parseTime, type Time } from '../../../../src/options/time.js'
import { ArchiveError } from '../../../../src/products/store/archive/archiveError.js'
import { type ChangedRow, findChangedRows, mayChange } from '../../../../src/products/store/archive/changedRows.js'
import { type Inventory, lastIndexOf } from '../../../../src/products/store/archive/ranges.js'
import { type ArchivedEntry, isBeginning, type Replayed, timeOfChange } from '../../../../src/products/store/archive/replay.js'
import type { ReplicaChange } from '../../../../src/products/store/log/replica.js'
import type { State } from '../../../../src/values/state.js'
import type { WaitOptions } from '../../../base/abort.js'
import { isAfter, type Position, statePosition } from '../../../server/changes/position.js'
import { changesIn, type TimedChange } from '../read/changes.js'
import { checkPosition, gapError, migrationError, parsePosition, positionOf, readBaseFor } from './moments.js'
import { type ArchiveReader, isUnreadable, linkOf } from './reader.js'
import { followUntimed } from './untimed.js'

/** Selects changes of an archive. A change must pass all the given options. */
export interface ArchiveChangesOptions extends WaitOptions {
  /** Begins after the change with this position. Default: the start of the archive. */
  readonly after?: string | undefined
  /** Selects changes from this time on. Default: the start of the archive. */
  readonly since?: Time | undefined
  /**
   * Selects changes up to and including this time or position, and approximate ones that may be that early.
   * Default: the end of the archive.
   */
  readonly until?: Time | string | undefined
  /** Selects the commands of this user. Default: all users. */
  readonly user?: string | undefined
  /** Selects commands whose type begins with this text. Default: all types. */
  readonly type?: string | undefined
  /** Selects commands that changed something at this path: a slice, a field, the key of a row. Default: all paths. */
  readonly row?: ReadonlyArray<string> | undefined
  /**
   * Receives the error of each object that cannot be read. The stream then skips to the next base, and marks the gap.
   * Default: the stream fails.
   */
  readonly onUnreadable?: ((error: ArchiveError) => void) | undefined
}

/** A change as `store.changes` gives it, with its time and its rows. */
export type ArchivedChange<S> = TimedChange<S> & {
  /** The time of the change, in milliseconds since 1970. */
  readonly now: number
  /** True if the change has no time of its own, and `now` is that of a later one, or of its object. */
  readonly isApproximate: boolean
  /** The rows that a command has changed. With the option `row`, it has only those at that path. */
  readonly rows: ReadonlyArray<ChangedRow>
  /** True for a `State` that stands for commands which the archive lacks. */
  readonly isGap: boolean
  /** The position of the migration that led to a `State`, and otherwise null. */
  readonly migration: string | null
}

type Change = ArchivedChange<State>

interface Selection extends Pick<ArchiveChangesOptions, 'user' | 'type' | 'row' | 'onUnreadable'> {
  readonly after: Position | null
  readonly last: Position | null
  readonly sinceMs: number
  readonly untilMs: number
}

/** Throws `InvalidOption`. */
export const parseSelection = ({ after, since, until, user, type, row, onUnreadable }: ArchiveChangesOptions): Selection => {
  optional(text)('user', user)
  optional(text)('type', type)
  optional(list(text))('row', row)
  optional(fn)('onUnreadable', onUnreadable)
  return {
    after: after === undefined ? null : parsePosition('after', after),
    last: typeof until === 'string' ? parsePosition('until', until) : null,
    sinceMs: since === undefined ? -Infinity : parseTime('since', since),
    untilMs: until === undefined || typeof until === 'string' ? Infinity : parseTime('until', until),
    user,
    type,
    row,
    onUnreadable,
  }
}

/** The selected changes lie after the entry `from`. The replay passes the last of them, so that it notices a gap. */
const findBounds = async (
  reader: ArchiveReader,
  { after, last, sinceMs, untilMs }: Selection,
): Promise<readonly [from: number, to: number]> => {
  const { inventory } = reader
  const spans = [...inventory.segments, ...inventory.bases.map((base) => ({ ...base, after: base.index - 1, fromMs: base.timeMs }))]
  const start = inventory.bases[0]?.index ?? 0
  const end = lastIndexOf(inventory)
  const from = spans.reduce((min, span) => (span.timeMs >= sinceMs ? Math.min(min, span.after) : min), end)
  let to = spans.reduce((max, span) => (span.fromMs <= untilMs ? Math.max(max, span.index + 1) : max), 0)
  for await (const index of followUntimed(reader, Math.max(start, to - 1))) to = index + 1
  return [Math.max(from, (after?.index ?? 0) - 1, start), last?.index ?? Math.min(to, end)]
}

const hasBegun = ({ after, sinceMs }: Selection, position: Position, timeMs: number): boolean =>
  timeMs >= sinceMs && (after === null || isAfter(position, after))

/** A replay begins with the last readable base from `earliest` to `index`. */
interface Start {
  readonly earliest: number
  readonly index: number
  readonly cause: Pick<Change, 'isGap' | 'migration'>
}

const findNextStart = ({ bases }: Inventory, after: number): Start | null => {
  const base = bases.find(({ index }) => index > after)
  return base === undefined ? null : { earliest: base.index, index: base.index, cause: { isGap: true, migration: null } }
}

/** Yields the selected changes, entry by entry. After a gap or a migration it goes on with the next base. */
export async function* replayChanges(reader: ArchiveReader, selection: Selection): AsyncGenerator<ReadonlyArray<Change>, void> {
  const [from, to] = await findBounds(reader, selection)
  const isGap = selection.after !== null || selection.sinceMs > -Infinity
  let start: Start | null = { earliest: 0, index: from, cause: { isGap, migration: null } }
  while (start !== null) start = yield* replayChain(reader, selection, start, to)
}

/** Replays from one base for as long as it can. Returns the next start, or null at the end. */
async function* replayChain(
  reader: ArchiveReader,
  selection: Selection,
  start: Start,
  to: number,
): AsyncGenerator<ReadonlyArray<Change>, Start | null> {
  const { inventory } = reader
  let replayed: Replayed | undefined
  // A change without a time may be as early as the last one that has a time.
  let earliestMs = -Infinity
  try {
    replayed = await readBaseFor(reader, start.index, start.earliest)
    const lacksNothing = selection.after === null && replayed.index === inventory.bases[0]?.index && isBeginning(replayed.replica)
    yield selectBase(selection, replayed, lacksNothing ? { ...start.cause, isGap: false } : start.cause)
    for await (const entry of reader.followLog(linkOf(replayed), to)) {
      const next = await reader.replay(replayed, entry)
      if (next === null) {
        const isPastEnd = entry.index >= to && (timeOfChange(entry) ?? 0) > selection.untilMs
        return isPastEnd ? null : await passMigration(reader, entry)
      }
      if (next.isApproximate === false) earliestMs = next.timeMs
      yield selectChanges(selection, replayed, next, earliestMs)
      replayed = next
    }
  } catch (error) {
    if (!isUnreadable(error) || selection.onUnreadable === undefined) throw error
    const { index } = replayed ?? start
    const next = index < to ? findNextStart(inventory, index) : null
    const skipped = `The search skips the entries after ${index}, up to ${next === null ? 'its end' : `the base at entry ${next.index}`}.`
    selection.onUnreadable(new ArchiveError('Unreadable', `${error.problem} ${skipped}`))
    return next
  }
  if (replayed.index >= to) return null
  const afterGap = findNextStart(inventory, replayed.index)
  if (afterGap === null) throw gapError(inventory, replayed.index)
  return afterGap
}

const passMigration = async (reader: ArchiveReader, migration: ArchivedEntry): Promise<Start> => {
  const start = findNextStart(reader.inventory, migration.index - 1)
  if (start === null) throw migrationError(reader.inventory, migration)
  return { ...start, cause: { isGap: await skipsChanges(reader, migration, start.index), migration: positionOf(migration) } }
}

/** The base of a migration may be some entries later. Returns true if those may have changed the state. */
export const skipsChanges = async (reader: ArchiveReader, migration: ArchivedEntry, baseIndex: number): Promise<boolean> => {
  let { index } = migration
  for await (const entry of reader.followLog(migration, baseIndex)) {
    if (timeOfChange(entry) !== null) return true
    index = entry.index
  }
  return index < baseIndex
}

const checkBounds = ({ after, last }: Selection, replayed: Replayed): void => {
  for (const position of [after, last]) if (position?.index === replayed.index) checkPosition(position, replayed)
}

const selectBase = (selection: Selection, base: Replayed, cause: Start['cause']): ReadonlyArray<Change> => {
  const { index, term, timeMs: now, replica } = base
  checkBounds(selection, base)
  if (!hasBegun(selection, { ...base, part: Infinity }, now)) return []
  return [
    { _tag: 'State', position: statePosition(index, term), index, state: replica.state, now, isApproximate: true, rows: [], ...cause },
  ]
}

const mayMatch = ({ type = '', user, row }: Selection, { command, patches }: ReplicaChange): boolean => {
  if (command === null) return true
  return command.type.startsWith(type) && (user === undefined || command.user === user) && (row === undefined || mayChange(patches(), row))
}

const selectChanges = (selection: Selection, before: Replayed, after: Replayed, earliestMs: number): ReadonlyArray<Change> => {
  const { last, untilMs, row } = selection
  const { replica, timeMs: now } = after
  checkBounds(selection, after)
  const isSelected = replica.changes.map((change) => {
    const isInBounds = hasBegun(selection, change, now) && Math.min(earliestMs, now) <= untilMs && (last === null || !isAfter(change, last))
    return isInBounds && mayMatch(selection, change)
  })
  if (!isSelected.includes(true)) return []
  return [...changesIn(replica, before.replica.state, after.index)].flatMap((change, at, changes): ReadonlyArray<Change> => {
    if (isSelected[at] !== true) return []
    const common = { now, isGap: false, migration: null }
    if (change._tag === 'State') return [{ ...change, ...common, isApproximate: true, rows: [] }]
    const rows = findChangedRows((changes[at - 1] ?? before.replica).state, change.state, change.patches, row ?? [])
    return row !== undefined && rows.length === 0 ? [] : [{ ...change, ...common, isApproximate: change.now === null, rows }]
  })
}
