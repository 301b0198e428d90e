import { count, tool } from '../../../bench/tool.js'
import { compare } from './compare.js'

const { seeds, firstSeed, steps, kills } = tool(
  'shards-compare',
  'Compares a store with shards to one without. Exits with 1 at a difference.',
)
  .option('--seeds <N>', 'the number of runs; those with an even seed have users', count, 20)
  .option('--first-seed <N>', 'the first seed', count, 1)
  .option('--steps <N>', 'the least number of operations in a run', count, 600)
  .option('--kills <N>', 'the machines that are killed in a run', count, 6)
  .parse()
  .opts<{ seeds: number; firstSeed: number; steps: number; kills: number }>()

let failed = 0
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  const { faults, counts } = await compare({ seed, steps, kills, hasUsers: seed % 2 === 0 })
  console.log(`seed ${seed}: ${JSON.stringify(counts)}`)
  for (const fault of faults) console.log(`seed ${seed}: ${fault}`)
  if (faults.length > 0) failed++
}
console.log(`${seeds} seeds, ${failed} failed.`)
process.exitCode = failed === 0 ? 0 : 1
