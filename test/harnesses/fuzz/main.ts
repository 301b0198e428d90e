import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { say } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { hostileMessage, meetHostile, serversInEveryRole } from '../../raft/hostileMessages.js'
import { codecs } from './codecs.js'
import { startOurs } from '../etcdCompare/servers.js'
import { attackPort } from './etcdPort.js'
import { fuzz } from './fuzz.js'

/*
 * `npm run harness -- fuzz`: hostile bytes for every codec and for the port of etcd's clients, and hostile messages for
 * a server (docs/reliability.md).
 */

interface Asked {
  readonly inputs: number
  readonly messages: number
  readonly connections: number
  readonly seed: number
  readonly json: boolean
}
const { inputs, messages, connections, seed, json } = tool('fuzz', 'Gives hostile bytes to every codec, and hostile messages to a server.')
  .option('--inputs <N>', 'inputs for each codec', count, 2_000_000)
  .option('--messages <N>', 'valid messages for servers', count, 100_000)
  .option('--connections <N>', "connections to the port of etcd's clients", count, 10_000)
  .option('--seed <N>', 'makes the same bytes and messages again', count, Date.now())
  .option('--json', 'the result as one line of JSON, last, on stdout', false)
  .parse()
  .opts<Asked>()
say(`seed ${seed}`)

const results = await Array.fromAsync(codecs, async (codec) => {
  const result = await fuzz(codec, inputs, seed, () => performance.now())
  const { finding, slowestMs } = result
  say(`${codec.name}: ${result.inputs} inputs, the slowest took ${slowestMs.toFixed(1)} ms`)
  if (finding !== null) say(`  ${finding.why}\n  ${finding.hex}`)
  return { codec: codec.name, ...result }
})

let met = 0
let broken: string | null = null
const history = fc.tuple(fc.constantFrom(...serversInEveryRole), fc.array(hostileMessage, { maxLength: 12 }))
for (let round = 0; met < messages && broken === null; round++) {
  const keepsInvariants = fc.property(history, ([server, them]) => void (met += meetHostile(server, them)))
  broken = await fc.assert(keepsInvariants, { seed: seed + round, numRuns: 1_000 }).then(() => null, inspect)
}
say(broken ?? `a server: ${met} messages, and no invariant broke`)

// An error that is thrown while the server answers ends this process, as it would end a server.
const { port, stop } = await startOurs({ maxConnections: connections + 1, maxConnectionsPerAddress: connections + 1 })
await attackPort(port, connections, seed)
const { ok: answers } = await fetch(`http://127.0.0.1:${port}/health`)
say(`the port of etcd's clients: ${connections} connections, and ${answers ? 'it still answers' : 'it answers no more'}`)
await stop()

if (json) console.log(JSON.stringify({ seed, codecs: results, messages: met, broken, connections, answers }))
process.exit(broken === null && answers && results.every(({ finding }) => finding === null) ? 0 : 1)
