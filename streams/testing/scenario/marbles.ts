import { InvalidOption } from '../../../src/options/invalidOption.js'
import { text as isText } from '../../../src/options/checks.js'
import { checkNames } from '../../../src/options/names.js'
import { isStreams, type Played, playScenario, type Tested } from './check.js'
import { type Scenario, scenariosInTest } from './file.js'
import { checkCluster, clusterNames, type MarbleCluster } from './options.js'
import { playAtOnce, type Runs } from './runs.js'
import type { MarbleStreams } from './streams.js'

/**
 * Plays rows of marbles in a test, at once and in virtual time. If a row differs from what happened, it throws an
 * `Error` that shows both, with a mark at the first difference. The rows describe a cluster of real servers, and
 * marbles/vocabulary.md has their names. The option `rows` adds your own streams to each server. With the option `run`,
 * there is no cluster, but only your streams. Code with promises needs `marblesAsync`.
 *
 * @example
 * marbles(`
 *   cluster     3
 *   n1 timeout  5ms
 *   n1 client   ---------x
 *   time        0....5....10..
 *   n1 role     f----c-L------
 *   n1 answer   -----------x--
 *   n2 loud     ------------X-
 * `, { rows: { loud: ({ apply$ }) => apply$.pipe(map((it) => ('command' in it ? String(it.command).toUpperCase() : 'S'))) } })
 * marbles(`
 *   numbers     --a--b--|
 *   doubled     --b--c--|
 * `, { values: { a: 1, b: 2, c: 4 }, run: ({ hot }) => ({ doubled: hot<number>('numbers').pipe(map((n) => n * 2)) }) })
 */
export function marbles<Rows, C = unknown, R = unknown, S = unknown>(
  text: string,
  options?: MarbleCluster<Rows, C, R, S> | MarbleStreams,
): void
/**
 * Plays a marble diagram, and throws if a row differs. This signature lets a program read `run` from `Parameters<typeof
 * marbles>`.
 */
export function marbles<Rows, C = unknown, R = unknown, S = unknown>(
  text: string,
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- a union of both would have no `run`
  options?: (MarbleCluster<Rows, C, R, S> & ReadableRun) | MarbleStreams,
): void
export function marbles(text: string, options?: object): void {
  playAtOnce(checkMarbles(text, options))
}

/** Unlike an optional field, a pattern of keys may be left out and is still not `undefined` when it is read. */
type ReadableRun = Readonly<Record<`${string}run`, MarbleStreams['run']>>

/** Plays each scenario of a test, and throws at the first that differs. */
export function* checkMarbles(text: string, tested: Tested): Runs<void> {
  isText('text', text)
  if (tested !== undefined && !isStreams(tested)) checkCluster(tested)
  const advice = Object.fromEntries(clusterNames().map((name) => [name, 'it needs a cluster, and with run there is none: leave one out']))
  if (isStreams(tested)) checkNames(tested, ['run', 'values'], { advice })
  for (const scenario of scenariosInTest(text)) {
    const played = yield* playScenario(scenario, () => tested)
    if (played.difference !== null) throw errorOf(played)
  }
}

/** The error for a scenario with a difference. */
export const errorOf = ({ scenario: { title }, difference, isBroken, cause }: Played): Error => {
  const subject = title === '' ? 'The marbles' : `The marbles of "${title}"`
  const message = difference!.replace(/^.*/, () => `${subject} ${isBroken ? 'cannot be run' : 'differ'}:`)
  return new Error(message, cause === undefined ? {} : { cause })
}

/** The scenario of a text that must have exactly one. */
export const onlyScenarioIn = (text: string): Scenario => {
  isText('text', text)
  const scenarios = scenariosInTest(text)
  if (scenarios.length > 1) throw new InvalidOption('text', `must have one scenario, not ${scenarios.length}`)
  return scenarios[0]!
}
