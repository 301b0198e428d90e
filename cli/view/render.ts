import type { Severity, Note } from '../../streams/products/kv/dashboard/event.js'
import { clock, count, duration, sparkline } from './format.js'
import type { View } from './model.js'
import { fit, harmless, type Line, type Paint, piece, printLine, spread } from './paint.js'
import { table } from './table.js'

export interface Canvas {
  readonly columns: number
  readonly rows: number
  readonly colour: boolean
}

/**
 * The view as lines: at most `rows`, none wider than `columns`. The servers come first, and the event log gets the
 * other lines.
 */
export const render = (view: View, { columns, rows, colour }: Canvas): ReadonlyArray<string> => {
  const head = [heading(view, columns), blank, ...table(view.rows, columns), blank]
  const foot = [blank, ...invitation(view, columns), footer(view, columns)]
  const freeRows = Math.max(0, rows - head.length - foot.length - 1)
  const events = freeRows === 0 ? [] : [rate(view, columns), ...history(view.notes, freeRows)]
  const all = [...head, ...events, ...Array.from({ length: freeRows + 1 - events.length }, () => blank), ...foot]
  // The terminal is too low for everything: show the servers, and as much of the event log as fits.
  const shown = all.length <= rows ? all : [...table(view.rows, columns), blank, ...history(view.notes, rows)].slice(0, rows)
  return shown.map((line) => printLine(fit(line, columns), colour))
}

const blank: Line = []

const heading = ({ title, startedAt, now }: View, columns: number): Line =>
  spread([piece('rxraft', 'bold'), piece(`  ${title}`)], [piece(`up ${duration(now - startedAt)}`, 'dim')], columns)

/** Each server has the dashboard, so another one stands in for a server that has stopped. */
const dashboardOf = ({ dashboard, rows }: View): string | undefined => {
  const isStopped = rows.some(({ endpoint, role }) => endpoint === dashboard && role === 'Stopped')
  return isStopped ? rows.find(({ role }) => role !== 'Stopped')?.endpoint : dashboard
}

const invitation = (view: View, columns: number): ReadonlyArray<Line> => {
  const { keys = 0 } = view
  const dashboard = dashboardOf(view)
  const left = dashboard === undefined ? [] : [piece('dashboard  ', 'dim'), piece(dashboard, 'cyan')]
  const right = keys === 0 ? [] : [piece(`press ${keys === 1 ? 1 : `1–${keys}`} to stop or start a server`, 'bold')]
  return left.length + right.length === 0 ? [] : [spread(left, right, columns)]
}

const footer = ({ hint }: View, columns: number): Line =>
  spread([piece('try  ', 'dim'), piece(hint, 'cyan')], [piece('Ctrl-C stops', 'dim')], columns)

const rate = ({ commits }: View, columns: number): Line => {
  const perSecond = commits.slice(1).map((to, i) => Math.max(0, to - (commits[i] ?? to)))
  return [
    piece('commits/s ', 'dim'),
    piece(count(perSecond.at(-1) ?? 0).padStart(7)),
    piece(`  ${sparkline(perSecond.slice(-Math.max(0, Math.min(60, columns - 20))))}`, 'cyan'),
  ]
}

const severityPaints: Readonly<Record<Severity, Paint>> = { Plain: 'plain', Good: 'green', Bad: 'red' }

const history = (notes: ReadonlyArray<Note>, freeRows: number): ReadonlyArray<Line> => {
  const latest = notes.slice(-freeRows).reverse()
  const width = Math.max(0, ...latest.map(({ server }) => Math.min(16, server.length)))
  return latest.map(({ at, server, mood, text, times }) => [
    piece(`${clock(at)}  `, 'dim'),
    piece(`${server.slice(0, 16).padEnd(width)}  `, 'bold'),
    piece(harmless(text), severityPaints[mood]),
    piece(times > 1 ? `  (${count(times)} times)` : '', 'dim'),
  ])
}
