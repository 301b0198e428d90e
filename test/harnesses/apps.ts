import { randomInt } from 'node:crypto'
import { amount, count, tool } from '../../bench/tool.js'
import { resolvedOptions } from '../../streams/products/store/simulate/checkOptions.js'
import { SimulationError } from '../../streams/products/store/simulate/result.js'
import { runOnce } from '../../streams/products/store/simulate/run.js'
import { simulateStore } from '../../streams/products/store/simulate/simulateStore.js'
import { archivedOf } from '../products/store/simulate/archived.js'
import { bankOf, options } from '../products/store/simulate/bank.js'
import { chatOf } from '../products/store/simulate/chat.js'
import { restartingOf } from '../products/store/simulate/restarting.js'
import { tillOf } from '../products/store/simulate/till.js'

const { minutes, seeds, firstSeed, explain, versions, queries, archive, restarts } = tool(
  'apps',
  'Runs an application under faults, with fresh seeds. Exits with 1 at a failure.',
)
  .option('--minutes <N>', 'how long it begins further seeds', amount, 1)
  .option('--seeds <N>', 'the most seeds', count, 1_000_000)
  .option('--first-seed <N>', 'the first seed', count, randomInt(1e9))
  .option('--explain', 'shrink each failure, and print its story')
  .option('--versions', 'an application whose next version changes its state and its commands')
  .option('--queries', 'an application whose pages follow queries')
  .option('--archive', 'applications with an archive, whose sink fails')
  .option('--restarts', 'an application whose replicas take restart snapshots')
  .parse()
  .opts<{
    minutes: number
    seeds: number
    firstSeed: number
    explain?: true
    versions?: true
    queries?: true
    archive?: true
    restarts?: true
  }>()

const total = { seeds: 0, failed: 0, commands: 0, simulatedMs: 0 }
const effects: Record<string, number> = {}
while (total.seeds < seeds && performance.now() < minutes * 60_000) {
  const seed = firstSeed + total.seeds++
  const app = ((versions && tillOf) ?? (queries && chatOf) ?? (archive && archivedOf) ?? (restarts && restartingOf) ?? bankOf)(
    seed,
  ) as never
  try {
    const { result, failure } = await runOnce(seed, app, resolvedOptions(options))
    // Only some seeds are repeated, so that more are tried.
    if (failure !== null || seed % 20 === 0) await simulateStore(seed, app, { ...options, maxShrinkRuns: explain ? 30 : 0 })
    if (failure !== null) throw new Error(`Seed ${seed} has failed only once: ${failure.message}`)
    const { commands, simulatedMs, faults } = result
    total.commands += commands
    total.simulatedMs += simulatedMs
    for (const [name, times] of Object.entries(faults)) effects[name] = (effects[name] ?? 0) + times
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error
    total.failed++
    console.log(...(explain ? [error.story.join('\n'), '\n', error] : [error.message.split('\n')[0]]))
  }
}
console.log(`From seed ${firstSeed}: ${JSON.stringify(total)}\nFaults with an effect: ${JSON.stringify(effects)}`)
process.exitCode = total.failed === 0 ? 0 : 1
