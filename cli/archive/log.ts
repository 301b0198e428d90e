import { either } from 'fp-ts'
import type { ArchiveError } from '../../src/products/store/archive/archiveError.js'
import type { ChangedRow } from '../../src/products/store/archive/changedRows.js'
import { toJson } from '../../src/values/json.js'
import { printable } from '../../streams/base/text/printable.js'
import type { ArchiveChangesOptions, ArchivedChange } from '../../streams/products/store/archive/changes.js'
import { textOption, wholeOption } from '../client/values.js'
import type { Command } from '../command.js'
import { done, refused, usage } from '../outcome.js'
import { print } from '../print.js'
import { count, counted, timeWithZone } from '../view/format.js'
import { positionOption, timeOption, withArchive } from './place.js'
import { showDifference, showValue } from './values.js'

type Change = ArchivedChange<unknown>

/** `rxraft archive log`: the commands that took effect or were declined, with their rows before and after. */
export const log: Command = async (call) => {
  const { io, json } = call
  const limit = wholeOption(call, 'limit', Infinity, { min: 1 })
  if (either.isLeft(limit)) return limit.left
  const user = textOption(call, 'user') ?? undefined
  const type = textOption(call, 'type') ?? undefined
  const after = positionOption(call, 'after')
  const since = timeOption(call, 'since')
  const until = textOption(call, 'until')?.includes('@') === true ? positionOption(call, 'until') : timeOption(call, 'until')
  if (since === undefined && after === undefined)
    return usage('Usage', 'Say where to begin, as in --since 1h. The search replays each command from there on.')
  if (typeof until === 'number' && until < (since ?? until)) return usage('Usage', '--until must not be earlier than --since.')
  const keys: unknown = call.options['row']
  const row = Array.isArray(keys) ? keys.map(String) : undefined
  return withArchive(call, async (archive) => {
    let commands = 0
    let gaps = 0
    const problems: string[] = []
    const onUnreadable = ({ problem }: ArchiveError): void => {
      problems.push(problem)
      io.stderr.write(`rxraft: ${printable(problem)}\n`)
    }
    for await (const change of archive.changes({ after, since, until, user, type, row, onUnreadable })) {
      // The state with which a history begins is no change.
      if (!change.isGap && change.index === archive.ranges[0]?.first.index) continue
      await print(io.stdout, `${json ? jsonOf(change) : textOf(change)}\n`)
      if (change.isGap) gaps++
      if (change._tag === 'Command' && ++commands === limit.right) break
    }
    const end = archive.ranges.at(-1)?.last.timeMs ?? 0
    await print(io.stderr, `rxraft: found ${counted(commands, 'command')}. The archive ends at ${timeWithZone(end)}.\n`)
    if (problems.length > 0)
      return refused('Unreadable', 'The search is incomplete, because it has skipped what it could not read.', { commands, gaps, problems })
    if (gaps > 0) await print(io.stderr, 'rxraft: The archive lacks a part of that time. `rxraft archive list` shows what it reaches.\n')
    if (commands === 0) for (const hint of explainFilters({ user, type, row })) await print(io.stderr, `rxraft: ${hint}\n`)
    return done({ commands, gaps })
  })
}

/** A filter in the wrong form finds nothing, which looks as if no command had run. */
function* explainFilters({ user, type, row }: ArchiveChangesOptions): Generator<string, void> {
  if (user !== undefined) yield '--user takes the whole id, and is case-sensitive.'
  if (type !== undefined) yield '--type begins with the name of the slice, as in --type box/cancelled.'
  if (row !== undefined) yield '--row takes the slice, its fields and the key as separate words, as in --row box bookings b17.'
}

const jsonOf = (change: Change): string => {
  const { position, now, isApproximate, rows, isGap, migration } = change
  const common = { position, now, time: timeWithZone(now), isApproximate }
  if (change._tag === 'State') return toJson({ ...common, outcome: 'Replaced', isGap, migration })
  return toJson({ ...common, outcome: change.outcome, ...change.command, user: change.user, origin: change.origin, rows })
}

const maxRows = 20

const textOf = (change: Change): string => {
  const { rows } = change
  const time = (change.isApproximate ? '~' : '') + timeWithZone(change.now)
  const lines = [
    [time, change.migration ?? change.position, ...fieldsOf(change)],
    ...rows.slice(0, maxRows).map(rowFieldsOf),
    ...(rows.length > maxRows ? [['', `and ${count(rows.length - maxRows)} more, which --json prints`]] : []),
  ]
  return lines.map((fields) => fields.map(printable).join('\t')).join('\n')
}

const fieldsOf = (change: Change): ReadonlyArray<string> => {
  if (change._tag === 'Command') {
    const { outcome, command, user, origin } = change
    return [outcome, command.type, user ?? '–', showValue(command.payload), ...(origin === undefined ? [] : [`origin=${origin}`])]
  }
  const gap = change.isGap ? [`The archive lacks the commands that led to entry ${change.index}.`] : []
  if (change.migration !== null) return ['Migrated', ...gap]
  return change.isGap ? ['Skipped', ...gap] : ['Replaced', 'A release has added slices or fields.']
}

const rowFieldsOf = ({ path, before, after }: ChangedRow): ReadonlyArray<string> => ['', path.join(' '), showDifference(before, after)]
