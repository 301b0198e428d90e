import type { NodeId } from '../../../src/raft/ids.js'
import type { Layout } from './layout.js'
import { text } from './svg.js'

/** The terms in a server's log, at the start and at the end of a picture. */
export interface Logs {
  readonly id: NodeId
  readonly before: ReadonlyArray<number>
  readonly after: ReadonlyArray<number>
}

const box = 12
const widthOf = (logs: ReadonlyArray<ReadonlyArray<number>>): number => {
  const longest = Math.max(0, ...logs.map(({ length }) => length))
  return longest === 0 ? 0 : Math.max(longest * box, 60) + 14
}

/** The margins beside the lanes, with space for these logs. */
export const logMargins = (logs: ReadonlyArray<Logs>): { readonly left: number; readonly right: number } => ({
  left: 52 + widthOf(logs.map(({ before }) => before)),
  right: 20 + widthOf(logs.map(({ after }) => after)),
})

/** Draws the logs as in Figure 7: a box for each entry, with its term and the colour of that term. */
export const drawLogs = (logs: ReadonlyArray<Logs>, { lane, top, right }: Layout): ReadonlyArray<string> => {
  if (logs.length === 0) return []
  const [first, last] = [46, right + 14]
  return [
    text(first, top - 4, 'start', 'log before', 'small'),
    text(last, top - 4, 'start', 'log after', 'small'),
    ...logs.flatMap(({ id, before, after }) => [boxes(before, first, lane(id)), boxes(after, last, lane(id))]),
  ]
}

/** Neighbouring terms have colours that differ. */
export const colourOf = (term: number): string => `hsl(${(term * 67 + 150) % 360} 75% 50%)`

const boxes = (terms: ReadonlyArray<number>, x: number, y: number): string =>
  `<g class="entries">${terms
    .map((term, i) => {
      const left = x + i * box
      return `<rect fill="${colourOf(term)}" x="${left}" y="${y - 8}" width="${box - 1}" height="16" rx="2"/>${text(left + box / 2 - 0.5, y + 4, 'middle', String(term))}`
    })
    .join('')}</g>`
