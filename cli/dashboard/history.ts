import type { ArchiveError } from '../../src/products/store/archive/archiveError.js'
import type { ChangedRow } from '../../src/products/store/archive/changedRows.js'
import { type Inventory, lastIndexOf } from '../../src/products/store/archive/ranges.js'
import { childOf } from '../../src/values/childOf.js'
import { isRecord } from '../../src/values/state.js'
import type { PastCommand, Path, Remark, SearchEvent } from '../../streams/replica/admin/dashboard.js'
import type { SinkAccess } from '../../streams/products/store/archive/access.js'
import { type ArchivedChange, parseSelection, replayChanges } from '../../streams/products/store/archive/changes.js'
import { ArchiveReader, isArchiveFault } from '../../streams/products/store/archive/reader.js'
import { positionIn, statePosition } from '../../streams/server/changes/position.js'
import { showBoth, showValue } from '../archive/values.js'
import { count } from '../view/format.js'

/*
 * A log can only be replayed forwards. So the search takes the chain of entries after the latest base first, then the
 * chain between that base and the one before it, and so on.
 */

const maxFields = 40

export interface Search {
  readonly path: Path
  /** The position at which an earlier search has stopped. */
  readonly before: string | null
  readonly maxFinds: number
  readonly showsPayloads: boolean
}

type Find = (PastCommand | Remark) & { readonly position: string }

/** Reports the changes of a part of the state, and returns the last event. Rejects if the sink fails. */
export const searchHistory = async (
  access: SinkAccess,
  inventory: Inventory,
  search: Search,
  report: (event: SearchEvent) => void,
): Promise<SearchEvent> => {
  const { bases, segments } = inventory
  const [oldest] = bases
  if (oldest === undefined) return { _tag: 'Failed', message: 'The archive has no base yet: search again later.' }
  const lastIndex = lastIndexOf(inventory)
  const untilMs = Math.max(segments.at(-1)?.timeMs ?? 0, bases.at(-1)?.timeMs ?? 0)
  let end = search.before === null ? lastIndex : Math.min(lastIndex, positionIn(search.before).index)
  let room = search.maxFinds
  for (const { index: start, timeMs } of [...bases].reverse()) {
    if (start > end) continue
    const onProgress = (index: number): void =>
      report({ _tag: 'Progress', part: (lastIndex - end + index - start) / Math.max(1, lastIndex - oldest.index) })
    const reader = new ArchiveReader(chainOf(inventory, start, end), access, onProgress)
    const finds = start === end ? [] : await searchChain(reader, start, end, { ...search, maxFinds: room })
    room -= finds.length
    const stop = room === 0 ? finds.at(-1) : undefined
    report({ _tag: 'Found', finds, sinceMs: stop?.at ?? timeMs, untilMs })
    if (stop !== undefined) return { _tag: 'Ended', before: stop.position }
    end = start
  }
  return { _tag: 'Ended', before: null }
}

const chainOf = (inventory: Inventory, start: number, end: number): Inventory => ({
  ...inventory,
  bases: inventory.bases.filter(({ index }) => index >= start),
  segments: inventory.segments.filter(({ index, after }) => index > start && after < end),
})

/** The last finds in the entries after `start` and up to `end`. A fault of the archive is a find too. */
const searchChain = async (reader: ArchiveReader, start: number, end: number, search: Search): Promise<ReadonlyArray<Find>> => {
  const { path: row, before, maxFinds } = search
  const finds: Find[] = []
  const keep = (find: Find | null): void => {
    if (find !== null && (before === null || find.position < before) && finds.unshift(find) > maxFinds) finds.pop()
  }
  const until = statePosition(end, null)
  const onUnreadable = ({ problem }: ArchiveError): void =>
    keep({ _tag: 'Remark', position: until, at: finds[0]?.at ?? reader.inventory.bases[0]?.timeMs ?? 0, text: problem })
  try {
    for await (const changes of replayChanges(reader, parseSelection({ after: statePosition(start, null), until, row, onUnreadable })))
      for (const change of changes) keep(findOf(change, search))
  } catch (error) {
    if (!isArchiveFault(error)) throw error
    onUnreadable(error)
  }
  return finds
}

const findOf = (change: ArchivedChange<unknown>, { path, showsPayloads }: Search): Find | null => {
  const { position, index, now: at, isApproximate } = change
  if (change._tag === 'State') {
    const sentences = [
      ...(change.migration === null ? [] : ['A migration has run, and may have changed this value.']),
      ...(change.isGap ? [`The archive lacks the commands that led to entry ${count(index)}.`] : []),
    ]
    return sentences.length === 0 ? null : { _tag: 'Remark', position, at, text: sentences.join(' ') }
  }
  const { command, user, origin, rows } = change
  const fields = rows.flatMap((row) => fieldsOf(row, path))
  return {
    _tag: 'Command',
    position,
    at,
    index,
    isApproximate,
    type: command.type,
    user,
    isOperator: origin === 'operator',
    payload: showsPayloads ? showValue(command.payload) : null,
    fields: fields.length <= maxFields ? fields : fields.filter(({ before, after }) => before !== after).slice(0, maxFields),
    fieldCount: fields.length,
  }
}

/** Compares records field by field, and any other values as a whole. */
const fieldsOf = (row: ChangedRow, within: Path): PastCommand['fields'] => {
  const sides = [row.before, row.after].filter((side) => side !== undefined)
  const keys = sides.every(isRecord) ? [...new Set(sides.flatMap((side) => Object.keys(side)))] : []
  return (keys.length === 0 ? [[]] : keys.map((key) => [key])).map((below: Path) => {
    const [before, after] = showBoth(below.reduce(childOf, row.before), below.reduce(childOf, row.after))
    return { name: [...row.path.slice(within.length), ...below].join(' / ') || 'value', before, after }
  })
}
