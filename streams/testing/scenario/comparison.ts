import { describeThrown } from '../../base/text/thrown.js'
import type { Row } from './file.js'
import { Legend, type Marbles } from './legend.js'
import { type Lists, listsIn } from './lists.js'
import type { Result } from './results.js'
import { extended, lengthOf, mislabelledAt, momentsOf, type Moments, type Ruler, rulerText, rowText } from './row.js'

/** Compares the rows of a scenario with what happened, and collects the differences. */
export class Comparison {
  readonly lists: Lists
  readonly legend: Legend
  readonly differences: string[] = []
  /** The errors of the streams whose rows differ. */
  readonly errors: unknown[] = []

  constructor(
    rows: ReadonlyArray<Row>,
    private readonly ruler: Ruler,
    values: Readonly<Record<string, unknown>> = {},
  ) {
    this.lists = listsIn(rows)
    this.legend = new Legend(values, rows)
  }

  /** Returns the text of the row as it happened. A row that is given has no result. */
  compare({ name, text }: Row, result: Result | null): string {
    if (name === 'time') return this.compareRuler(text)
    if (result === null) return text
    if (typeof result !== 'string') return this.compareMarbles(name, text, result)
    if (text !== result) this.differences.push(mismatch(name, text, result, ''))
    return result
  }

  private compareRuler(text: string): string {
    const written = rulerText(this.ruler)
    const at = mislabelledAt(text, this.ruler.columnMs)
    if (at !== null) this.differences.push(mismatch('time', text, written, ` ${at} ms`))
    return written
  }

  private compareMarbles(name: string, text: string, all: Marbles): string {
    const { lists, legend } = this
    const { columnMs } = this.ruler
    // A row speaks of the time of the ruler, and of its own if that is longer.
    const ruler = extended(this.ruler, lengthOf(text, columnMs))
    const marbles = all.filter(({ at }) => at < ruler.lengthMs)
    const expected: Moments = new Map([...momentsOf(text, columnMs)].map(([at, sign]) => [at, lists.signs(sign)]))
    const actual = legend.signsOf(marbles, columnMs, expected)
    const written = rowText(ruler, actual, lists.letter)
    const first = [...expected.keys(), ...actual.keys()].sort((a, b) => a - b).find((at) => expected.get(at) !== actual.get(at))
    if (first === undefined) return written

    const errors = marbles.flatMap(({ marble }) => (typeof marble === 'object' && 'error' in marble ? [marble.error] : []))
    const hasValues = marbles.some(({ marble }) => typeof marble === 'object')
    const letters = hasValues ? [...new Set([expected.get(first), ...actual.values()].join(''))] : []
    this.errors.push(...errors)
    this.differences.push(
      mismatch(name, rowText(ruler, expected, lists.letter), written, ` ${first} ms`),
      ...letters
        .filter((letter) => legend.meaningOf(letter) !== undefined)
        .map((letter) => `    value ${letter}   ${legend.meaningOf(letter)!}`),
      ...errors.map((error) => `    error #   ${describeThrown(error)}`),
    )
    return written
  }
}

/** Both rows one below the other, with a mark below the first difference. */
const mismatch = (name: string, expected: string, happened: string, at: string): string => {
  const signs = Array.from(expected)
  const column = Array.from(happened).findIndex((sign, i) => sign !== signs[i])
  const mark = ' '.repeat(column < 0 ? happened.length : column)
  return `  ${name}\n    expected  ${expected}\n    actual    ${happened}\n              ${mark}▲${at}`
}
