import { count, tool } from '../../bench/tool.js'
import { playByHand } from '../raft/autopilot/byHand.js'
import { foundingUnderFaults } from '../raft/autopilot/founding.js'
import { growingUnderFaults } from '../raft/autopilot/growing.js'

const { seeds, firstSeed, growing, explain } = tool(
  'replicas',
  'Simulates clusters that found and heal themselves. Exits with 1 at a violation.',
)
  .option('--seeds <N>', 'the number of clusters', count, 1_000)
  .option('--first-seed <N>', 'the first seed', count, 1)
  .option('--growing', 'let one voter grow to three instead, and check their readiness')
  .option('--explain', 'print the events of a seed that fails')
  .parse()
  .opts<{ seeds: number; firstSeed: number; growing?: true; explain?: true }>()

const history = growing ? growingUnderFaults : foundingUnderFaults
const total: Record<string, number> = {}
let failed = 0
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  let events: ReadonlyArray<{ readonly _tag: string; readonly message: string }> = []
  const failure = await playByHand(seed, (cluster) => (({ events } = cluster), history(cluster)))
  for (const { _tag } of events) total[_tag] = (total[_tag] ?? 0) + 1
  if (failure === null) continue
  failed++
  if (explain) for (const { message } of events) console.log(message)
  console.log(`seed ${seed}: ${failure}`)
}
console.log(`${seeds} seeds, ${failed} failed. ${JSON.stringify(total)}`)
process.exitCode = failed === 0 ? 0 : 1
