import { obeyed } from '../../streams/base/text/printable.js'
import { cellsOf, cutTo } from './width.js'

/*
 * A line is a list of pieces, each with one paint. So its width is known without parsing escape sequences, and a line
 * without colours has the same text.
 */

export type Paint = 'plain' | 'bold' | 'dim' | 'green' | 'yellow' | 'red' | 'cyan'

export interface Piece {
  readonly text: string
  readonly paint: Paint
}

export type Line = ReadonlyArray<Piece>

const codes: Readonly<Record<Paint, string>> = { plain: '', bold: '1', dim: '2', green: '32;1', yellow: '33', red: '31;1', cyan: '36' }

export const piece = (text: string, paint: Paint = 'plain'): Piece => ({ text, paint })

/** Makes a server's text safe: it cannot steer the terminal. */
export const harmless = (text: string): string => text.replace(obeyed, '·')

export const widthOf = (line: Line): number => line.reduce((width, { text }) => width + cellsOf(text), 0)

/** At most `columns` wide. A line that is cut ends in `…`. */
export const fit = (line: Line, columns: number): Line => {
  if (widthOf(line) <= columns) return line
  const fitted: Piece[] = []
  let left = columns
  for (const { text, paint } of line) {
    const whole = cellsOf(text) < left
    fitted.push({ text: whole ? text : `${cutTo(text, Math.max(0, left - 1))}…`, paint })
    left -= cellsOf(text)
    if (!whole) break
  }
  return fitted
}

/** `left` and `right` at the two ends of a line. If both do not fit, only `left`. */
export const spread = (left: Line, right: Line, columns: number): Line => {
  const gap = columns - widthOf(left) - widthOf(right)
  return gap < 2 ? left : [...left, piece(' '.repeat(gap)), ...right]
}

export const printLine = (line: Line, colour: boolean): string =>
  line.map(({ text, paint }) => (colour && codes[paint] !== '' ? `\u001b[${codes[paint]}m${text}\u001b[0m` : text)).join('')
