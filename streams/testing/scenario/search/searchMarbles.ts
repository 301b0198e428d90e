import { fn, list, oneOf, whole } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { describeThrown } from '../../../base/text/thrown.js'
import { isScanMachine } from '../../../stateMachine/scanDefinition.js'
import { seeded } from '../../random.js'
import type { Row } from '../file.js'
import { onlyScenarioIn } from '../marbles.js'
import { checkCluster, type MarbleCluster } from '../options.js'
import { resultOf } from '../results.js'
import { rulerIn } from '../row.js'
import { playAtOnce, type Runs } from '../runs.js'
import { isGiven, setupOf } from '../setup.js'
import { answeredCommand, checkInputs, gotCommand, noAnswer, playWith, printFailure, type UserRun } from '../userRun.js'
import { checkWaitsUnderRule, hangsAmong, printWait, rowOf, type Wait } from '../waits.js'
import { printCounterexample } from './counterexample.js'
import { drawPlan, type MarbleFault, marbleFaults, type Plan, rowsOfPlan, type Space } from './plan.js'
import { shrinkPlan } from './shrink.js'

/** The options of `searchMarbles`. `marbles` takes the same object. */
export type MarbleSearch<Rows = Record<string, unknown>, C = unknown, R = unknown, S = unknown> = Omit<
  MarbleCluster<Rows, C, R, S>,
  'never'
> & {
  /** The rule, as a stream of its violations. */
  readonly never: NonNullable<MarbleCluster<Rows>['never']>
  /** The same seed gives the same runs. Default 1. */
  readonly seed?: number
  /** How many random runs the search tries. Default 200. */
  readonly runs?: number
  /** The kinds of faults that the search injects. Default: partitions and crashes. */
  readonly faults?: ReadonlyArray<MarbleFault>
}

/** The length of a run without the row `time`. With the names of five servers, that makes 80 characters. */
const defaultColumns = 60
const maxColumns = 2_000

/**
 * Tries to break the rule `never` with seeded election timeouts, partitions, crashes and commands. If a run breaks it,
 * or a row or a state machine fails, it shrinks that run and throws it as a diagram for `marbles`. Otherwise it returns
 * the number of runs. It also throws if the rule reads a row that had no value in any run, or if a row hangs at a
 * promise, which needs `searchMarblesAsync`. `text` has the rows that all runs share.
 *
 * A run lasts 60 columns, and the row `time` can extend it to 2,000. Its last quarter has no faults, so the cluster can
 * recover. Then the streams of the rule complete, which lets a rule check the final values. The search proposes
 * `commands` at each server that has no row `client`, and fails if your state machine applies no command.
 *
 * @example
 * // No server votes in term 0.
 * searchMarbles('cluster  3', {
 *   rows: { votedIn: ({ state$ }) => state$.pipe(filter(({ votedFor }) => votedFor !== null), map(({ currentTerm }) => currentTerm)) },
 *   never: ({ votedIn }) => votedIn.pipe(filter(({ value }) => value === 0)),
 *   runs: 10,
 * })
 */
export const searchMarbles = <Rows, C = unknown, R = unknown, S = unknown>(
  text: string,
  options: MarbleSearch<Rows, C, R, S>,
): { readonly runs: number } => playAtOnce(search(text, options as unknown as MarbleSearch, { isAwaited: false }))

/** The runs of a search. */
export function* search(text: string, options: MarbleSearch, { isAwaited }: Pick<UserRun, 'isAwaited'>): Runs<{ readonly runs: number }> {
  const { rows } = onlyScenarioIn(text)
  checkCluster(options)
  const { never, seed = 1, runs = 200 } = options
  fn('never', never)
  whole(0)('seed', seed)
  whole()('runs', runs)
  const space = spaceOf(rows, options)
  const { lengthMs } = space.setup
  const { watched, checkReducer } = watchReducer(options)
  const run = (plan: Plan, untilMs = lengthMs): Runs<UserRun> =>
    playWith(setupOf({ rows: [...rows, ...rowsOfPlan(plan, lengthMs / space.columnMs)] }, untilMs), watched)
  const random = seeded(seed)
  const silent = new Set(Object.keys(options.rows ?? {}))
  /** The rows that must emit: the rule reads them, or their promises cannot resolve. Any other may only run a job. */
  const needed = new Set<string>()
  const takenInputs = new Set<string>()
  const waits = new Map<string, Wait>() // It keeps one wait of each kind.
  let hadLeader = false
  let hadCommand = false
  let hadAnswer = false

  for (let count = 1; count <= runs; count++) {
    const plan = drawPlan(random, space).filter(({ row }) => !rows.some(({ name }) => name === row))
    const { failures, emitted, read, taken, happenings, waits: allWaits, waitsUnderRule } = yield* run(plan)
    for (const wait of waitsUnderRule) waits.set(`${wait.stream} ${wait.depth} ${wait.status}`, wait)
    for (const row of emitted) silent.delete(row)
    for (const row of [...read, ...(isAwaited ? [] : hangsAmong(allWaits).map(rowOf))]) needed.add(row)
    for (const input of taken) takenInputs.add(input)
    hadLeader ||= happenings.some((h) => h._tag === 'Stepped' && h.step.after.role._tag === 'Leader')
    hadCommand ||= gotCommand(happenings)
    hadAnswer ||= hadCommand && answeredCommand(happenings)
    if (failures[0] === undefined) continue
    const shrunk = yield* shrinkPlan({ plan, failure: failures[0] }, space, run)
    const { cause, at } = shrunk.failure
    const advice = (yield* run(shrunk.plan)).failures[0]?.at === at ? 'This test repeats it:' : notRepeatable
    const call = isAwaited ? 'await marblesAsync' : 'marbles'
    const message = `${printFailure(shrunk.failure)}\nFound in run ${count} of seed ${seed}, and shrunk. ${advice}`
    throw new Error(`${message}\n\n${yield* printCounterexample(rows, shrunk, space, options, call)}`, cause === undefined ? {} : { cause })
  }
  checkInputs(space.setup, takenInputs)
  const unchecked = `in ${runs} runs of ${lengthMs} ms, so the rule was not checked. Give the runs more time, with a row such as \`column  50ms\`.`
  if (!hadLeader) throw new Error(`No server led ${unchecked}`)
  if (hadCommand && !hadAnswer) throw new Error(noAnswer)
  if (!hadCommand && (options.stateMachine ?? options.snapshotMachine) !== undefined)
    throw new Error('The state machine got no command, so the rule was not checked: give the option `commands`.')
  checkReducer()
  // An awaited run may end during any rare wait, so there only a whole row can count as hung.
  const hang = isAwaited ? hangsAmong([...waits.values()], rowOf)[0] : checkWaitsUnderRule([...waits.values()])
  if (hang !== undefined && !isAwaited) throw new Error(printWait(hang))
  if (hang !== undefined)
    throw new Error(`No promise of the row ${rowOf(hang)} settled ${unchecked} Replace work that began outside the row with a fake.`)
  const mute = [...silent].find((row) => needed.has(row))
  if (mute !== undefined) throw new Error(`The row ${mute} never emitted ${unchecked} Code with promises needs searchMarblesAsync.`)
  return { runs }
}

/** A `scanMachine` may throw to refuse a command. `checkReducer` throws if it has refused them all. */
const watchReducer = (options: MarbleSearch): { readonly watched: MarbleSearch; readonly checkReducer: () => void } => {
  const { stateMachine } = options
  if (!isScanMachine(stateMachine)) return { watched: options, checkReducer: () => undefined }
  let hasReduced = false
  let cause: unknown
  const reduce: typeof stateMachine.reduce = (...args) => {
    try {
      const reduced = stateMachine.reduce(...args)
      hasReduced = true
      return reduced
    } catch (error) {
      cause = error
      throw error
    }
  }
  const checkReducer = (): void => {
    if (!hasReduced)
      throw new Error(
        `The reducer ${(cause as Error | undefined)?.name === 'Declination' ? 'declined' : 'threw for'} every command, so the rule was not checked. ${describeThrown(cause)}`,
        { cause },
      )
  }
  return { watched: { ...options, stateMachine: { ...stateMachine, reduce } }, checkReducer }
}

const notRepeatable = 'It does not repeat:\nyour code keeps state between runs, or uses the real clock or Math.random.'

const spaceOf = (rows: ReadonlyArray<Row>, { faults = marbleFaults, commands = {}, rows: added = {} }: MarbleSearch): Space => {
  list(oneOf(...marbleFaults))('faults', faults)
  const { columnMs, lengthMs } = rulerIn(rows)
  if (lengthMs > maxColumns * columnMs)
    throw new InvalidOption('time', `must have at most ${maxColumns} columns in a search: make them wider, as with \`column  50ms\``)
  const hasTime = rows.some(({ name }) => name === 'time')
  const setup = setupOf({ rows }, hasTime ? lengthMs : Math.max(lengthMs, defaultColumns * columnMs))
  const fixed = setup.servers.find(({ timesOutAtMs }) => timesOutAtMs !== null)
  if (fixed !== undefined)
    throw new InvalidOption(`${fixed.id} times out`, `depends on the faults: write ${fixed.id} timeout, or leave it out`)
  for (const { name, text } of rows.filter((row) => !isGiven(row))) {
    resultOf(name, [], Object.keys(added)) // Throws for an unknown name.
    if (text !== '') throw new InvalidOption(name, 'differs from run to run: write only its name, to see it in a counterexample')
  }
  return {
    setup,
    columnMs,
    faults: faults.filter((fault) => fault !== 'partition' || setup.servers.length > 1),
    letters: Object.keys(commands),
  }
}
