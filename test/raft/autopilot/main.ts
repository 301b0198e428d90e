import { count, tool } from '../../../bench/tool.js'
import { simulateReplicas } from './simulation.js'

const { seeds, firstSeed, explain } = tool('replicas', 'Simulates clusters that found and heal themselves. Exits with 1 at a violation.')
  .option('--seeds <N>', 'the number of clusters', count, 1_000)
  .option('--first-seed <N>', 'the first seed', count, 1)
  .option('--explain', 'print the events of a seed that fails')
  .parse()
  .opts<{ seeds: number; firstSeed: number; explain?: true }>()

const total: Record<string, number> = {}
let failed = 0
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  const { violations, counts, world } = simulateReplicas(seed)
  for (const [kind, n] of Object.entries(counts)) total[kind] = (total[kind] ?? 0) + n
  if (violations.length === 0) continue
  failed++
  if (explain) for (const { at, machine, message } of world.events) console.log(at, machine.id, machine.ip, message)
  for (const { check, why } of violations) console.log(`seed ${seed}: ${check}: ${why}`)
}
console.log(`${seeds} seeds, ${failed} failed. ${JSON.stringify(total)}`)
process.exitCode = failed === 0 ? 0 : 1
