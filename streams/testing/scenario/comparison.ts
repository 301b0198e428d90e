import { describeThrown } from '../../base/text/thrown.js'
import type { Row } from './file.js'
import { Legend, type Marbles } from './legend.js'
import { type Lists, listsIn } from './lists.js'
import type { Mistake } from './mistake.js'
import type { Result } from './results.js'
import { extended, lengthOf, mislabelledAt, momentsOf, type Moments, type Ruler, rulerText, rowText } from './row.js'

/** Compares the rows of a scenario with what happened, and collects the differences. */
export class Comparison {
  readonly lists: Lists
  readonly legend: Legend
  readonly differences: string[] = []
  /** A sentence for each row that differs. */
  readonly mistakes: Mistake[] = []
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
  compare(row: Row, result: Result | null): string {
    const { name, text, line } = row
    if (name === 'time') return this.compareRuler(row)
    if (result === null) return text
    if (typeof result !== 'string') return this.compareMarbles(row, result)
    if (text === result) return result
    this.differences.push(mismatch(name, text, result, ''))
    this.mistakes.push({ line, why: `${name} is ${result || 'empty'} in the run` })
    return result
  }

  private compareRuler({ text, line }: Row): string {
    const written = rulerText(this.ruler)
    const at = mislabelledAt(text, this.ruler.columnMs)
    if (at === null) return written
    this.differences.push(mismatch('time', text, written, ` ${at} ms`))
    this.mistakes.push({ line, why: `time has a wrong number at ${at} ms` })
    return written
  }

  private compareMarbles({ name, text, line }: Row, all: Marbles): string {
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
    this.mistakes.push({
      line,
      why: `${name} has ${expected.get(first) ?? '-'} at ${first} ms, but the run has ${actual.get(first) ?? '-'}`,
    })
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
