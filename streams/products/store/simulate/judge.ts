import { fn, whole } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { parseTime } from '../../../../src/options/time.js'
import type { State } from '../../../../src/values/state.js'
import { warn } from '../../../base/warn.js'
import type { AnyApp } from './application.js'
import { differenceText } from './checks/difference.js'
import { resolvedOptions } from './checkOptions.js'
import type { SimulateStoreOptions } from './options.js'
import { type SimulatedStore, SimulationError, type StoreRule } from './result.js'
import { type SimulationOutcome, runOnce } from './run.js'
import { shrink } from './shrink.js'
import { isWarning } from '../../../testing/runtime/story.js'
import type { StoreFailure } from './story.js'

/** A shorter run says no more about these. */
const ofWholeRuns: ReadonlyArray<StoreRule> = ['checked nothing', 'real I/O']

/** Runs a seed twice, and shrinks it if it fails. */
export const judge = async (seed: number, app: () => AnyApp, asked: SimulateStoreOptions): Promise<SimulatedStore<State>> => {
  whole(0)('seed', seed)
  fn('app', app)
  // A failure prints the options as JSON.
  const options = asked?.startsAt === undefined ? asked : { ...asked, startsAt: parseTime('startsAt', asked.startsAt) }
  const run = (given: SimulateStoreOptions, lineBudget?: number): Promise<SimulationOutcome> =>
    runOnce(seed, app, resolvedOptions(given), undefined, lineBudget)
  const first = await run(options)
  const { failure } = first
  if (failure?.cause instanceof InvalidOption && failure.atMs === 0) throw failure.cause
  if (failure !== null && ofWholeRuns.includes(failure.rule)) throw errorOf(seed, options, first.result.story, failure)
  const second = await run(options)
  const isSame = second.hash === first.hash && second.failure?.rule === failure?.rule
  if (!isSame && !differsInIds(first, second)) throw errorOf(seed, options, [], difference(first, second))
  if (!isSame) warnOfIds()
  if (failure === null) return first.result
  const shrunk = await shrink(run, { options, outcome: first }, resolvedOptions(options))
  throw errorOf(seed, shrunk.options, shrunk.outcome.result.story, shrunk.outcome.failure!)
}

const linesOf = ({ result, failure }: SimulationOutcome): ReadonlyArray<string> => [
  ...result.story.filter((line) => !isWarning(line)),
  failure === null ? 'passes' : `fails: ${failure.message}`,
]

/** A text that may be an id, also at the end of a line that was cut. */
const id = /"[\w-]{8,}"|[\w-]{16,}|[\w-]*…$/g

/** True if the same things have happened at the same times, with other ids. */
const differsInIds = (first: SimulationOutcome, second: SimulationOutcome): boolean => {
  const withoutIds = (outcome: SimulationOutcome): string =>
    linesOf(outcome)
      .map((line) => line.replace(id, ''))
      .join('\n')
  return linesOf(first).join('\n') !== linesOf(second).join('\n') && withoutIds(first) === withoutIds(second)
}

const ofIds =
  'A library that keeps a pool of random bytes, such as nanoid, gives other ids in each run. So does a function of `node:crypto` that was imported by name under jest. Ids from `crypto.randomUUID()` repeat.'

let hasWarnedOfIds = false

const warnOfIds = (): void => {
  if (!hasWarnedOfIds) warn(`A seed of simulateStore repeats its run, but not its ids. ${ofIds}`)
  hasWarnedOfIds = true
}

const difference = (first: SimulationOutcome, second: SimulationOutcome): Omit<StoreFailure, 'atMs'> => {
  const a = linesOf(first)
  const b = linesOf(second)
  const at = a.findIndex((line, i) => line !== b[i])
  const message = [
    'The same seed gave another run the second time. Make all variables and fakes inside the function that returns the application, and take time and random numbers from the globals.',
    '`throttle` of `node:util` reads a clock that no simulation can replace: use `throttleTime` of RxJS, or your own timers.',
    ofIds,
    ...(at < 0
      ? ['From the first state to the second:', differenceText(first.result.state, second.result.state)]
      : [`  first:  ${a[at]!.trim()}`, `  second: ${b[at]!.trim()}`]),
  ]
  return { rule: 'repeatable', message: message.join('\n'), cause: first.failure?.cause }
}

const toldLines = 40

const errorOf = (
  seed: number,
  options: SimulateStoreOptions,
  story: ReadonlyArray<string>,
  failure: Omit<StoreFailure, 'atMs'>,
): SimulationError => {
  const { rule, message, cause } = failure
  const earlier = story.length > toldLines ? [`  … ${story.length - toldLines} earlier lines are in the \`story\` of this error`] : []
  const parts = [
    `Seed ${seed} fails (${rule}). ${message}`,
    [...earlier, ...story.slice(-toldLines)].join('\n'),
    `To repeat it: simulateStore(${seed}, app, ${JSON.stringify(options)})`,
  ]
  return new SimulationError(parts.filter((part) => part !== '').join('\n\n'), { rule, seed, options, story, cause })
}
