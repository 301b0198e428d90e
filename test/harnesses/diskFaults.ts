import { Argument } from 'commander'
import * as fc from 'fast-check'
import { say } from '../../bench/report.js'
import { count, tool } from '../../bench/tool.js'
import { directoryAfter, flipEveryBit, writesOf } from '../storage/disk/everyBit.js'
import { endAtEveryCall, type Ending } from '../storage/disk/everyCall.js'
import { aScript } from '../storage/scripts.js'
import { faultAtEveryCall } from '../products/kv/disk/crashes/everyCall.js'
import { hasStrace } from '../products/kv/disk/crashes/traced.js'

/*
 * `npm run harness -- disk-faults`: everything that may happen to a data directory, at every place
 * (docs/reliability.md).
 */

const endings = {
  kill: 'is killed',
  power: 'loses power',
  sync: 'cannot sync, and loses power',
} as const satisfies Record<string, Ending>
const parts = [...Object.keys(endings), 'state', 'bits'] as ReadonlyArray<keyof typeof endings | 'state' | 'bits'>

interface Asked {
  readonly writes: number
  readonly times: number
  readonly logBytes: number
  readonly seed: number
  readonly json: boolean
}
const program = tool('disk-faults', 'Kills a server at every call to its disk, and flips every bit. Exits with 1 if something is lost.')
  .addArgument(new Argument('[parts...]', 'what happens to the disk').choices(parts).default(parts, 'all'))
  .option('--writes <N>', 'writes of the server that is killed', count, 120)
  .option('--times <N>', 'power losses at each call: each keeps other parts of what was not synced', count, 5)
  .option('--log-bytes <N>', 'length of the log whose bits are flipped', count, 64 << 10)
  .option('--seed <N>', 'decides what is written', count, 1)
  .option('--json', 'the result as one line of JSON, last, on stdout', false)
  .parse()
const { writes, times, logBytes, seed, json } = program.opts<Asked>()
const asked = program.processedArgs[0] as typeof parts

const [script] = await fc.sample(aScript(writes, writes), { numRuns: 1, seed })
const results: Record<string, unknown> = {}
let lost = false

for (const part of asked) {
  if (part === 'bits') {
    const directory = await directoryAfter(writesOf(logBytes, 4_096), logBytes >> 2)
    for (const { file, outcomes } of flipEveryBit(directory)) {
      say(`bits of ${file}: ${JSON.stringify(outcomes)}`)
      results[file] = outcomes
      lost ||= 'ANOTHER STATE' in outcomes
    }
  } else if (part === 'state') {
    const found = hasStrace() ? await faultAtEveryCall(times, seed).catch(String) : 'it is not tried, because there is no `strace`'
    say(`A store on the disk: ${typeof found === 'string' ? found : `${JSON.stringify(found)}, and everything durable is there`}`)
    results[part] = found
    lost ||= typeof found === 'string'
  } else {
    for (const dsync of [false, true]) {
      const name = `${endings[part]}${dsync ? ' (O_DSYNC)' : ''}`
      const found = await endAtEveryCall(script!, endings[part], { dsync, times: part === 'power' ? times : 1 }).catch(String)
      say(`A server ${name}: ${typeof found === 'number' ? `${found} times, and everything acknowledged is there` : found}`)
      results[name] = found
      lost ||= typeof found === 'string'
    }
  }
}
if (json) console.log(JSON.stringify({ seed, writes, logBytes, lost, results }))
process.exitCode = lost ? 1 : 0
