import { style } from '../streams/testing/picture/style.js'
import { escaped, rounded, text } from '../streams/testing/picture/svg.js'
import type { Row, Scenario } from '../streams/testing/scenario/file.js'
import { momentsOf, rulerIn, spansOf } from '../streams/testing/scenario/row.js'

/* A scenario of an operator as a marble diagram of RxJS: a line for each stream, and a box for the operator. */

const [width, margin, left, top, rowHeight, radius] = [840, 20, 170, 68, 42, 11]
const right = width - margin

const roles: Readonly<Record<string, string>> = { f: 'Follower', c: 'Candidate', L: 'Leader' }

const ownStyle = [
  `.axis { stroke: var(--faint); stroke-width: 1.5; fill: none } .end { stroke: var(--ink); stroke-width: 2 }`,
  `.box { fill: var(--grid) } .code { font-family: ui-monospace, 'DejaVu Sans Mono', monospace }`,
].join('\n')

/** A sign of a row at its place. The values of `role$` have the colours of their roles. */
const signAt = (x: number, y: number, sign: string, row: string): string => {
  if (sign === '|') return `<path class="end" d="M${x} ${y - radius}v${2 * radius}"/>`
  if (sign === '^') return text(x, y + 13, 'middle', '▲')
  const role = row === 'role$' ? roles[sign] : undefined
  const marble = `<rect class="${role ?? 'pill'}" x="${rounded(x - radius)}" y="${y - radius}" width="${2 * radius}" height="${2 * radius}" rx="${radius}"/>`
  return marble + text(x, y + 4, 'middle', sign, role === undefined ? 'sign' : `in ${role}`)
}

/** The row `operator` has a name, and then the code for its box. */
const boxAt = (y: number, row: Row): ReadonlyArray<string> => [
  `<rect class="box" x="${left}" y="${y - 15}" width="${right - left}" height="30" rx="6"/>`,
  text((left + right) / 2, y + 4, 'middle', row.text.replace(/^\S+ /, ''), 'code'),
]

const laneAt = (y: number, { name, text: signs }: Row, xOf: (ms: number) => number): ReadonlyArray<string> => [
  text(margin, y + 4, 'start', name, 'name'),
  `<path class="axis" d="M${left} ${y}H${right}m-7 -4l7 4l-7 4"/>`,
  ...(name.endsWith(' subscribed')
    ? spansOf(signs, 1).map(
        ({ fromMs, untilMs }) =>
          `<rect class="Leader" x="${xOf(fromMs)}" y="${y - 4}" width="${rounded(xOf(untilMs) - xOf(fromMs))}" height="8" rx="4"/>`,
      )
    : [...momentsOf(signs, 1)].map(([ms, sign]) => signAt(xOf(ms), y, sign, name))),
]

/** The diagram has the rows in their order, and the description as its key. */
export const diagramOf = ({ title, description, rows }: Scenario): string => {
  const { lengthMs } = rulerIn(rows)
  const xOf = (ms: number): number => rounded(left + ((right - left) * (ms + 0.5)) / (lengthMs + 0.5))
  const yOf = (position: number): number => top + position * rowHeight
  const height = yOf(rows.length) + 16
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-labelledby="title description">`,
    `<title id="title">${escaped(title)}</title>`,
    `<desc id="description">${escaped(description)}</desc>`,
    `<style>\n${style}\n${ownStyle}\n</style>`,
    `<rect class="paper" width="${width}" height="${height}"/>`,
    text(margin, 30, 'start', title, 'title'),
    ...rows.flatMap((row, i) => (row.name === 'operator' ? boxAt(yOf(i), row) : laneAt(yOf(i), row, xOf))),
    text(margin, height - 18, 'start', description, 'small'),
    '</svg>\n',
  ].join('\n')
}
