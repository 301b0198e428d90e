import { either } from 'fp-ts'
import type { ChangedRow } from '../../src/store/archive/changedRows.js'
import { toJson } from '../../src/store/values/json.js'
import { printable } from '../../streams/base/text/printable.js'
import type { ArchivedChange } from '../../streams/open/archive/changes.js'
import { textOption, wholeOption } from '../client/values.js'
import type { Command } from '../command.js'
import { done, usage } from '../outcome.js'
import { print } from '../print.js'
import { count, counted, timeWithZone } from '../view/format.js'
import { timeOption, withArchive } from './place.js'

type Change = ArchivedChange<unknown>

/** `rxraft archive log`: the commands that took effect or were declined, with their rows before and after. */
export const log: Command = async (call) => {
  const { io, json } = call
  const limit = wholeOption(call, 'limit', Infinity, { min: 1 })
  if (either.isLeft(limit)) return limit.left
  const [after, user, type] = ['after', 'user', 'type'].map((name) => textOption(call, name) ?? undefined)
  const [since, until] = ['since', 'until'].map((name) => timeOption(call, name))
  if (since === undefined && after === undefined)
    return usage('Usage', 'Say where to begin, as in --since 1h. The search replays each command from there on.')
  if ((since ?? -Infinity) > (until ?? Infinity)) return usage('Usage', '--until must not be earlier than --since.')
  const keys: unknown = call.options['row']
  const row = Array.isArray(keys) ? keys.map(String) : undefined
  return withArchive(call, async (archive) => {
    let commands = 0
    for await (const change of archive.changes({ after, since, until, user, type, row })) {
      await print(io.stdout, `${json ? jsonOf(change) : textOf(change)}\n`)
      if (change._tag === 'Command' && ++commands === limit.right) break
    }
    const end = archive.ranges.at(-1)?.last.timeMs ?? 0
    await print(io.stderr, `rxraft: found ${counted(commands, 'command')}. The archive ends at ${timeWithZone(end)}.\n`)
    return done({ commands })
  })
}

const jsonOf = (change: Change): string => {
  const { position, now, isApproximate, rows, isGap, migration } = change
  const common = { position, now, time: timeWithZone(now), isApproximate }
  if (change._tag === 'State') return toJson({ ...common, outcome: 'Replaced', isGap, migration })
  return toJson({ ...common, outcome: change.outcome, ...change.command, user: change.user, rows })
}

const maxRows = 20
const maxValueLength = 500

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
  if (change._tag === 'Command') return [change.outcome, change.command.type, change.user ?? '–', show(change.command.payload)]
  const gap = change.isGap ? [`The archive lacks the commands that led to entry ${change.index}.`] : []
  if (change.migration !== null) return ['Migrated', ...gap]
  return change.isGap ? ['Skipped', ...gap] : ['Replaced', 'A release has added slices or fields.']
}

const rowFieldsOf = ({ path, before, after }: ChangedRow): ReadonlyArray<string> => ['', path.join(' '), `${show(before)} → ${show(after)}`]

const show = (value: unknown): string => {
  const text = value === undefined ? '–' : toJson(value)
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text
}
