import { Option } from 'commander'
import { checkBounds, defaultBounds } from '../streams/testing/search/bounds.js'
import { type SearchBounds, searching, type SearchProgress } from '../streams/testing/search.js'
import { walk } from '../test/testing/search/walk/walk.js'
import { amount, count as whole, tool } from './tool.js'

/*
 * `npm run harness -- search --servers 3 --terms 1 --entries 2`: looks at every state within the bounds
 * (docs/api/testing.md#searchbounds). With `--walks 1000` it takes random walks, which also check liveness.
 */

interface Asked extends SearchBounds {
  readonly seconds: number
  readonly noop: boolean
  readonly preVote: boolean
  readonly symmetry: boolean
  readonly longTurns: boolean
  readonly json: boolean
  readonly walks?: number
  readonly firstSeed: number
}
const program = tool('search', 'Looks at every state within the bounds. Exits with 1 if a property does not hold.')
for (const [name, bound] of Object.entries(defaultBounds))
  program.option(`--${name} <N>`, 'see docs/api/testing.md#searchbounds', Number, bound)
const {
  seconds: maxSeconds,
  noop: leaderNoop,
  preVote,
  symmetry,
  longTurns,
  json,
  walks,
  firstSeed,
  ...bounds
} = program
  .option('--seconds <S>', 'time limit', amount, Number.POSITIVE_INFINITY)
  .option('--no-noop', 'a leader opens its term without an entry')
  .option('--pre-vote', 'with pre-vote', false)
  .option('--no-symmetry', 'servers that could change names count as different states')
  .option('--long-turns', 'several steps in a turn', false)
  .addOption(
    new Option('--walks <N>', 'random walks instead, which check that a majority gets a leader. The seed decides servers and settings')
      .argParser(whole)
      .conflicts([...Object.keys(defaultBounds), 'noop', 'preVote', 'symmetry', 'longTurns']),
  )
  .option('--first-seed <N>', 'the seed of the first walk', whole, 1)
  .option('--json', 'the result as one line of JSON, last, on stdout', false)
  .parse()
  .opts<Asked>()

const startMs = performance.now()
const seconds = (): number => Math.round((performance.now() - startMs) / 100) / 10
const count = (n: number): string => n.toLocaleString('en')
const told = ({ states, depth, frontier }: SearchProgress): string =>
  `${count(states)} states, depth ${depth}, ${count(frontier)} to look at, ${seconds()} s`

const searchAll = (): void => {
  if (program.getOptionValueSource('firstSeed') === 'cli') program.error('Only walks have seeds: add --walks <N>.')
  try {
    checkBounds(bounds)
  } catch (error) {
    program.error((error as Error).message)
  }
  console.error(
    [...Object.entries(bounds), ['no-op', leaderNoop ? 'on' : 'off'], ['pre-vote', preVote ? 'on' : 'off']]
      .map(([name, value]) => `${name} ${value}`)
      .join(', '),
  )

  const searches = searching({ ...bounds, settings: { leaderNoop, preVote }, symmetry, longTurns })
  let nextMs = 0
  for (;;) {
    const { done, value } = searches.next()
    const { states, depth, frontier } = value
    if (done === true) {
      const { exhausted, counterexample } = value
      console.error(told(value))
      console.error(
        counterexample === null ? (exhausted ? 'exhausted: every property holds' : 'not exhausted') : `\n${counterexample.transcript}`,
      )
      if (json) console.log(JSON.stringify({ states, depth, frontier, exhausted, seconds: seconds(), bounds }))
      process.exitCode = counterexample === null ? 0 : 1
      break
    }
    if (seconds() >= maxSeconds) {
      console.error(`${told(value)}: not exhausted, the time is up`)
      if (json) console.log(JSON.stringify({ states, depth, frontier, exhausted: false, seconds: seconds(), bounds }))
      break
    }
    if (performance.now() >= nextMs) {
      nextMs = performance.now() + 5_000
      console.error(told(value))
    }
  }
}

const takeWalks = (asked: number): void => {
  const done = { walks: 0, majorities: 0, waited: 0 }
  let failedSeed: number | null = null
  while (done.walks < asked && seconds() < maxSeconds && failedSeed === null) {
    const seed = firstSeed + done.walks++
    const { majorities, waited, counterexample } = walk(seed)
    done.majorities += majorities
    done.waited += waited
    if (counterexample === null) continue
    failedSeed = seed
    console.error(`${counterexample.transcript}\n`)
  }
  const verdict = failedSeed === null ? 'no counterexample' : `repeat the last one with --walks 1 --first-seed ${failedSeed}`
  console.error(
    `${count(done.walks)} of ${count(asked)} walks, ${count(done.majorities)} majorities, ${count(done.waited)} waits, ${seconds()} s: ${verdict}`,
  )
  if (json) console.log(JSON.stringify({ ...done, firstSeed, failedSeed, seconds: seconds() }))
  process.exitCode = failedSeed === null ? 0 : 1
}

if (walks === undefined) searchAll()
else takeWalks(walks)
