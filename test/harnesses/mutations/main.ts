import { join } from 'node:path'
import { amount, count, tool } from '../../../bench/tool.js'
import { changedSince } from './changedSince.js'
import { mutationsIn } from './mutation.js'
import { isGood, runAll } from './runAll.js'

/*
 * `npm run mutations` puts each known mistake back, one by one, and reports which check saw it after how many
 * histories. Then it runs as many of the same histories with no mistake put back: a find there is a false alarm.
 *
 * No scenario sees a vote that is only in the log, a newer vote in its file that is ignored, or a torn end that is not
 * cut off: those bytes are stored twice, or matter only after two failures at once. The tests of storage see them.
 */

const program = tool('mutations', 'Puts known mistakes back, one by one, and reports which check saw each. Exits with 1 if one was missed.')
  .argument('[part...]', 'only mistakes whose names have one of these parts')
  .option('--seconds <S>', 'time limit of each scenario', amount, 40)
  .option('--seeds <N>', 'the most histories of each scenario', count, 20_000)
  .option('--jobs <N>', 'the mistakes that run at a time; each needs a core', count, 1)
  .option('--quick', 'end each mistake at its first find, and run only as many histories without one', false)
  .option('--since <COMMIT>', 'only mistakes that are new since that commit, or that patch a file which has changed since')
  .option('--list', 'only list the mistakes, with their origins and the scenarios in which they show')
  .option('--json', 'the report as one line of JSON, last, on stdout; everything else on stderr')
  .parse()
const { seconds, seeds, jobs, quick, since, list, json } = program.opts<{
  jobs: number
  seconds: number
  seeds: number
  quick: boolean
  since?: string
  list?: true
  json?: true
}>()
const positionals = program.args
const root = process.cwd()
const folder = 'test/harnesses/mutations'
const changed = since === undefined ? null : changedSince(root, since)
const chosen = [...mutationsIn(join(root, folder))]
  .filter(([name]) => positionals.length === 0 || positionals.some((part) => name.includes(part)))
  .filter(([name, { patch }]) => changed === null || changed.has(`${folder}/${name}.json`) || patch.some(({ file }) => changed.has(file)))
if (list === true) {
  for (const [file, { name, source, scenarios }] of chosen) console.log(`${file}: ${name} (${source}). Shows in: ${scenarios.join(', ')}`)
} else if (since !== undefined && chosen.length === 0 && positionals.length === 0) {
  console.error(`No known mistake concerns a file that has changed since ${since}.`)
} else {
  const limits = { root, seconds, seeds, quick, timeoutMs: Math.max(150_000, 4_000 * seconds) }
  const report = await runAll(new Map(chosen), limits, (line) => console.error(line), jobs)
  if (json === true) console.log(JSON.stringify(report))
  process.exitCode = isGood(report) ? 0 : 1
}
