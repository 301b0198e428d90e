import { plainText } from '../../base/text/plain.js'
import { Comparison } from './comparison.js'
import { type Row, type Scenario, scenariosIn, withRows } from './file.js'
import type { Happening } from './happening.js'
import type { Lists } from './lists.js'
import { inRow, type Mistake, mistakeOf } from './mistake.js'
import type { MarbleCluster } from './options.js'
import { play } from './play.js'
import { type Result, resultOf as clusterResult } from './results.js'
import { habitsIn, lengthOf, momentsOf, type Ruler, rulerIn, valueRow } from './row.js'
import { playAtOnce, type Runs, withoutPauses } from './runs.js'
import { isGiven, isInput, setupOf } from './setup.js'
import { type MarbleStreams, runStreams } from './streams.js'
import type { ProgramFailure } from './userProgram.js'
import { answeredCommand, checkInputs, gotCommand, noAnswer, playWith, printFailure } from './userRun.js'
import { checkWaitsUnderRule, hangsAmong, printWait, type Wait } from './waits.js'

/** A scenario that was played. */
export interface Played {
  readonly scenario: Scenario
  readonly happenings: ReadonlyArray<Happening>
  /** The differences between its rows and what happened, for a reader; null if there are none. */
  readonly difference: string | null
  /** The same in short, with the lines of the rows. */
  readonly mistakes: ReadonlyArray<Mistake>
  /** True if the scenario could not be played, or broke a property of Raft: `difference` says why. */
  readonly isBroken: boolean
  /** The exception behind the difference, if there is one. */
  readonly cause: unknown
  /** The same scenario with the rows that happened. */
  readonly written: Scenario
}

/** Plays all scenarios of a file. `text` is the file with the rows that happened. */
export const playFile = (read: string, operators: Operators = {}): { readonly played: ReadonlyArray<Played>; readonly text: string } => {
  const text = plainText(read)
  const played = scenariosIn(text).map((scenario) => playAtOnce(playScenario(scenario, () => operatorOf(scenario, operators))))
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

const operatorOf = ({ rows }: Scenario, operators: Operators): MarbleStreams | undefined => {
  const name = rows.find(({ name }) => name === 'operator')?.text.split(' ')[0]
  if (name === undefined) return undefined
  if (!Object.hasOwn(operators, name)) throw new Error(`there is no operator ${name}: there are ${Object.keys(operators).join(', ')}`)
  return operators[name]
}

/** What a scenario is about: streams, a cluster with the code of a test, or a plain cluster. */
export type Tested = MarbleStreams | MarbleCluster | undefined

export const isStreams = (tested: Tested): tested is MarbleStreams => 'run' in Object(tested)

/** The results of a scenario. */
interface ScenarioOutcome {
  readonly happenings: ReadonlyArray<Happening>
  /** What is wrong, though no row shows it. */
  readonly problem?: { readonly message: string; readonly cause?: unknown }
  /** The result for a row; null if the row is given. */
  readonly resultOf: (row: Row) => Result | null
}

/** A run lasts as long as the ruler, or the longest of these rows. */
const runMs = (ruler: Ruler, rows: ReadonlyArray<Row>): number =>
  Math.max(ruler.lengthMs, ...rows.map((row) => inRow(row, ({ text }) => lengthOf(text, ruler.columnMs))))

const noResult = 'no row is checked: write one such as `n1 role`, and the failure shows what happened'
const noTime = 'no time passes, so nothing is checked: write a row such as `time  40ms`'

/** The first wait of a drawn row that hangs. A row that goes on beside a promise shows what its author expects. */
const hangIn = (rows: ReadonlyArray<Row>, ruler: Ruler, waits: ReadonlyArray<Wait>): Wait | undefined =>
  hangsAmong(waits).find(({ stream, at }) => rows.some((row) => row.name === stream && at < runMs(ruler, [row])))

function* clusterOutcome({ rows }: Scenario, cluster: MarbleCluster | undefined, ruler: Ruler, lists: Lists): Runs<ScenarioOutcome> {
  // A rewritten diagram keeps the lists that its inputs use.
  for (const row of rows.filter(isInput)) inRow(row, ({ text }) => momentsOf(text, ruler.columnMs)).forEach((letter) => lists.given(letter))
  const timed = rows.filter((row) => !isGiven(row) && !row.name.endsWith(' log after'))
  const setup = setupOf({ rows }, runMs(ruler, timed))
  if (setup.lengthMs === 0) throw new Error(noTime)
  const run = cluster && (yield* playWith(setup, cluster))
  checkInputs(setup, run?.taken)
  const { happenings, failures } = run ?? { happenings: withoutPauses(play(setup)), failures: [] }
  const wait = run?.isAwaited === false ? (checkWaitsUnderRule(run.waitsUnderRule) ?? hangIn(timed, ruler, run.waits)) : undefined
  const checksNothing = rows.every(isGiven) && cluster?.never === undefined
  const isShown = ({ subject, at }: ProgramFailure): boolean => timed.some((row) => row.name === subject && at < runMs(ruler, [row]))
  const failure = failures.find((failure) => !isShown(failure))
  return {
    happenings,
    ...(checksNothing && { problem: { message: noResult } }),
    ...(wait && { problem: { message: printWait(wait) } }),
    ...(failure && { problem: { message: printFailure(failure), cause: failure.cause } }),
    resultOf: (row) => (isGiven(row) ? null : clusterResult(row.name, happenings, Object.keys(cluster?.rows ?? {}))),
  }
}

function* streamOutcome({ rows }: Scenario, streams: MarbleStreams, ruler: Ruler, lists: Lists): Runs<ScenarioOutcome> {
  const timed = rows.filter(({ name }) => !['operator', 'column', 'time', 'where'].includes(name) && !valueRow.test(name))
  const { results, unresolvable } = yield* runStreams(rows, streams, { lengthMs: runMs(ruler, timed), signs: lists.given })
  if (!rows.some(({ name }) => results.has(name))) throw new Error(`no row is checked: write one of ${[...results.keys()].join(', ')}`)
  if (runMs(ruler, timed) === 0) throw new Error(noTime)
  const wait = hangIn(timed, ruler, unresolvable)
  return { happenings: [], ...(wait && { problem: { message: printWait(wait) } }), resultOf: ({ name }) => results.get(name) ?? null }
}

/** Plays a scenario, and compares its rows. What throws makes it broken. */
export function* playScenario(scenario: Scenario, testedOf: () => Tested): Runs<Played> {
  const { title, line, rows } = scenario
  const head = [`${title} (line ${line})`, ...habitsIn(rows)].join('\n  ')
  try {
    const tested = testedOf()
    const ruler = rulerIn(rows)
    const comparison = new Comparison(rows, ruler, isStreams(tested) ? tested.values : { ...tested?.values, ...tested?.commands })
    const { lists, legend, differences, mistakes, errors } = comparison
    const { happenings, problem, resultOf } = isStreams(tested)
      ? yield* streamOutcome(scenario, tested, ruler, lists)
      : yield* clusterOutcome(scenario, tested, ruler, lists)
    const compare = (row: Row): Row => ({ ...row, text: comparison.compare(row, resultOf(row)) })
    const compared = rows.filter(({ name }) => name !== 'where').map((row) => inRow(row, compare))
    const lines = [
      ...(problem === undefined ? [] : [problem.message.replace(/^/gm, '  ')]),
      ...differences,
      ...(differences.length === 0 || lists.text === '' ? [] : [`  where  ${lists.text}`]),
    ]
    if (differences.length > 0 && problem === undefined && gotCommand(happenings) && !answeredCommand(happenings))
      lines.push(`  ${noAnswer}`)
    return {
      scenario,
      happenings,
      isBroken: false,
      difference: lines.length === 0 ? null : [head, ...lines].join('\n'),
      mistakes: problem === undefined ? mistakes : [{ line: null, why: problem.message }, ...mistakes],
      cause: problem?.cause ?? errors[0],
      written: { ...scenario, rows: [...compared, ...whereRows(rows, lists), ...legend.rows] },
    }
  } catch (cause) {
    const mistake = mistakeOf(cause, rows)
    return {
      scenario,
      happenings: [],
      isBroken: true,
      difference: `${head}\n  ${mistake.why}`,
      mistakes: [mistake],
      cause,
      written: scenario,
    }
  }
}

/** The first row `where` gets all lists, and further ones become empty. */
const whereRows = (rows: ReadonlyArray<Row>, { text }: Lists): ReadonlyArray<Row> => {
  const written = rows.filter(({ name }) => name === 'where').map((row, i) => ({ ...row, text: i === 0 ? text : '' }))
  return written.length === 0 && text !== '' ? [{ name: 'where', text, line: 0 }] : written
}
