import { writeFileSync } from 'node:fs'
import { InvalidArgumentError } from 'commander'
import { type Line, labelOf, measure, type Measured, preVotes, randomness, timeouts } from './figure16/lines.js'
import { cumulative, type Curve } from './figure16/svg.js'
import { figuresOf, tableOf } from './figure16/table.js'
import { count, tool } from './tool.js'

/*
 * `npm run harness -- figure16`: "the time to detect and replace a crashed
 * leader", Figure 16 of the extended paper, from the real streams in virtual time. Prints the table beside the paper's
 * figures, and draws three charts into docs/inside/. One of them has pre-vote, which the paper does not have. With
 * another delay it only prints.
 */

const delayOf = (text: string): { readonly min: number; readonly max: number } => {
  const [, min, max] = /^(\d{1,3})-(\d{1,3})$/.exec(text) ?? []
  if (min === undefined || Number(min) > Number(max)) throw new InvalidArgumentError('It is two numbers of milliseconds such as 5-10.')
  return { min: Number(min), max: Number(max) }
}

interface Asked {
  readonly trials: number
  readonly seed: number
  readonly delay?: ReturnType<typeof delayOf>
  readonly json?: true
}
const { json, delay, ...given } = tool(
  'figure16',
  'Times how long a cluster is without a leader, and draws Figure 16 of the extended paper into docs/inside/.',
)
  .option('--trials <N>', 'elections for each line', count, 1_000)
  .option('--seed <N>', 'decides all chance', count, 1)
  .option('--delay <MIN-MAX>', 'milliseconds that a message takes; then it only prints', delayOf)
  .option('--json', 'the figures as one line of JSON, last, on stdout')
  .parse()
  .opts<Asked>()
const options = { ...given, ...(delay !== undefined && { delayMs: delay }) }

const startMs = performance.now()
const measured = new Map<Line, Measured>()
for (const line of new Set([...randomness, ...timeouts, ...preVotes])) {
  console.error(`${labelOf(line)} …`)
  measured.set(line, measure(line, options))
}

const figures = [...measured.values()].map(figuresOf)
console.error(
  `\nmilliseconds without a leader; seed ${options.seed}, ${Math.round((performance.now() - startMs) / 1_000)} s\n${tableOf(figures)}`,
)

const curve = (line: Line): Curve => {
  const { withoutLeaderMs, endMs } = measured.get(line)!
  return { label: labelOf(line), values: withoutLeaderMs, endAt: endMs }
}
const draw = (name: string, svg: string): void => writeFileSync(`docs/inside/${name}`, svg)

if (delay === undefined) {
  const xLabel = 'time without leader (ms)'
  const slowest = Math.max(...timeouts.flatMap((line) => measured.get(line)!.withoutLeaderMs.map((ms) => ms ?? 0)))
  const ticks = Array.from({ length: Math.ceil(slowest / 100) + 1 }, (_, i) => i * 100)
  draw(
    'figure-16-randomness.svg',
    cumulative({
      title: 'Crashes after which there is a leader again: more randomness',
      xLabel: `${xLabel}, logarithmic`,
      x: { scale: 'log', min: 100, max: 100_000, ticks: [100, 1_000, 10_000, 100_000] },
      curves: randomness.map(curve),
    }),
  )
  draw(
    'figure-16-timeouts.svg',
    cumulative({
      title: 'Crashes after which there is a leader again: longer timeouts',
      xLabel,
      x: { scale: 'linear', min: 0, max: ticks.at(-1)!, ticks },
      curves: timeouts.map(curve),
    }),
  )
  draw(
    'figure-16-pre-vote.svg',
    cumulative({
      title: 'Crashes after which there is a leader again: without and with pre-vote',
      xLabel: `${xLabel}, logarithmic`,
      x: { scale: 'log', min: 100, max: 10_000, ticks: [100, 1_000, 10_000] },
      curves: preVotes.map(curve),
    }),
  )
}
if (json === true) console.log(JSON.stringify(figures))
