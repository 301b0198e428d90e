import { plainText } from '../../base/text/plain.js'
import { type Row, type Scenario, scenariosIn, withRows } from './file.js'
import type { Happening } from './happening.js'
import { Lists } from './lists.js'
import { play } from './play.js'
import { type Result, resultOf as clusterResult } from './results.js'
import { extended, lengthOf, mislabelledAt, momentsOf, type Moments, type Ruler, rulerIn, rulerText, rowText } from './row.js'
import { isGiven, mustHaveGap, setupOf } from './setup.js'
import { type MarbleStreams, runStreams } from './streams.js'

/** A scenario that was played. */
export interface Played {
  readonly scenario: Scenario
  readonly happenings: ReadonlyArray<Happening>
  /** The differences between its rows and what happened, for a reader; null if there are none. */
  readonly difference: string | null
  /** True if the scenario could not be played, or broke a property of Raft: `difference` says why. */
  readonly isBroken: boolean
  /** The same scenario with the rows that happened. */
  readonly written: Scenario
}

/** Plays all scenarios of a file. `text` is the file with the rows that happened. */
export const playFile = (read: string, operators: Operators = {}): { readonly played: ReadonlyArray<Played>; readonly text: string } => {
  const text = plainText(read)
  const played = scenariosIn(text).map((scenario) => playScenario(scenario, operators))
  return {
    played,
    text: withRows(
      text,
      played.map(({ written }) => written),
    ),
  }
}

/** The streams of scenarios with the row `operator`, by its first word. */
export type Operators = Readonly<Record<string, MarbleStreams>>

/** What a scenario was about, and its results. */
interface ScenarioOutcome {
  readonly happenings: ReadonlyArray<Happening>
  /** The result for a row; null if the row is given. */
  readonly resultOf: (row: Row) => Result | null
}

/** A run lasts as long as the ruler, or the longest of these rows. */
const runMs = (ruler: Ruler, rows: ReadonlyArray<Row>): number => Math.max(ruler.lengthMs, ...rows.map(({ text }) => lengthOf(text)))

const clusterOutcome = (scenario: Scenario, ruler: Ruler): ScenarioOutcome => {
  scenario.rows.forEach(mustHaveGap)
  const timed = scenario.rows.filter((row) => !isGiven(row) && !row.name.endsWith(' log after'))
  const lengthMs = runMs(ruler, timed)
  const happenings = play(setupOf(scenario, lengthMs))
  if (lengthMs === 0) throw new Error(noTime)
  return { happenings, resultOf: (row) => (isGiven(row) ? null : clusterResult(row.name, happenings)) }
}

const noTime = 'no time passes, so nothing is checked: write a row such as `time  40ms`'

const streamsNamed = (text: string, operators: Operators): MarbleStreams => {
  const [name = ''] = text.split(' ')
  if (!Object.hasOwn(operators, name)) throw new Error(`there is no operator ${name}: there are ${Object.keys(operators).join(', ')}`)
  return operators[name]!
}

const streamOutcome = ({ rows }: Scenario, streams: MarbleStreams, ruler: Ruler, lists: Lists): ScenarioOutcome => {
  const timed = rows.filter(({ name }) => !['operator', 'time', 'where'].includes(name))
  const results = runStreams(rows, streams, { lengthMs: runMs(ruler, timed), signs: lists.given })
  if (!rows.some(({ name }) => results.has(name))) throw new Error(`no row is checked: write one of ${[...results.keys()].join(', ')}`)
  if (runMs(ruler, timed) === 0) throw new Error(noTime)
  return { happenings: [], resultOf: ({ name }) => results.get(name) ?? null }
}

const playScenario = (scenario: Scenario, operators: Operators): Played => {
  const { title, line, rows } = scenario
  try {
    const ruler = rulerIn(rows)
    const where = rows.find(({ name }) => name === 'where') ?? { name: 'where', text: '', line: 0 }
    const lists = new Lists(where.text)
    const operator = rows.find(({ name }) => name === 'operator')
    const { happenings, resultOf } =
      operator === undefined
        ? clusterOutcome(scenario, ruler)
        : streamOutcome(scenario, streamsNamed(operator.text, operators), ruler, lists)
    const differences: string[] = []
    const others = rows
      .filter((row) => row !== where)
      .map((row): Row => {
        if (row.name === 'time') {
          const at = mislabelledAt(row.text)
          if (at !== null) differences.push(mismatch('time', row.text, rulerText(ruler), ` ${at} ms`))
          return { ...row, text: rulerText(ruler) }
        }
        const result = resultOf(row)
        if (result === null) return row
        // A row speaks of the time of the ruler, and of its own if that is longer.
        const own = extended(ruler, lengthOf(row.text))
        const actual = typeof result === 'string' ? result : new Map([...result].filter(([at]) => at < own.lengthMs))
        const difference = differenceOf(row, actual, own, lists)
        if (difference !== null) differences.push(difference)
        return { ...row, text: typeof actual === 'string' ? actual : rowText(own, actual, lists.letter) }
      })
    const head = `${title} (line ${line})`
    return {
      scenario,
      happenings,
      isBroken: false,
      difference:
        differences.length === 0 ? null : [head, ...differences, ...(lists.text === '' ? [] : [`  where ${lists.text}`])].join('\n'),
      written: { ...scenario, rows: where.line === 0 && lists.text === '' ? others : [...others, { ...where, text: lists.text }] },
    }
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    return { scenario, happenings: [], isBroken: true, difference: `${title} (line ${line})\n  ${reason}`, written: scenario }
  }
}

/** Both rows one below the other, with a mark below the first difference. */
const mismatch = (name: string, expected: string, happened: string, at: string): string => {
  const column = Array.from(happened).findIndex((sign, i) => sign !== Array.from(expected)[i])
  const mark = ' '.repeat(column < 0 ? happened.length : column)
  return `  ${name}\n    expected  ${expected}\n    actual    ${happened}\n              ${mark}▲${at}`
}

const differenceOf = ({ name, text }: Row, actual: Result, ruler: Ruler, lists: Lists): string | null => {
  if (typeof actual === 'string') return text === actual ? null : mismatch(name, text, actual, '')
  const expected: Moments = new Map([...momentsOf(text)].map(([at, sign]) => [at, lists.signs(sign)]))
  const times = [...new Set([...expected.keys(), ...actual.keys()])].sort((a, b) => a - b)
  const first = times.find((at) => expected.get(at) !== actual.get(at))
  return first === undefined
    ? null
    : mismatch(name, rowText(ruler, expected, lists.letter), rowText(ruler, actual, lists.letter), ` ${first} ms`)
}
