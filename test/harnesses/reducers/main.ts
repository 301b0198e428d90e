import { randomInt } from 'node:crypto'
import { amount, count, tool } from '../../../bench/tool.js'
import { checkSeed, inCluster, inPureStore } from './oracle.js'

const maxFailures = 10

const { seconds, seed: first = randomInt(1, 2 ** 30) } = tool('reducers', 'Compares random reducers with plain objects and a Map.')
  .option('--seconds <S>', 'how long it runs', amount, 60)
  .option('--seed <N>', 'the first seed (default: a random one)', count)
  .parse()
  .opts<{ seconds: number; seed?: number }>()

const deadline = Date.now() + 1_000 * seconds
let seed = first
let failures = 0
for (; Date.now() < deadline && failures < maxFailures; seed++) {
  const failure = checkSeed(seed, inPureStore) ?? (seed % 10 === 0 ? checkSeed(seed, inCluster) : null)
  if (failure === null) continue
  failures++
  console.log(`${failure}\n`)
}
console.log(`${seed - first} programs from seed ${first}, every tenth also in a cluster: ${failures} failed`)
process.exitCode = failures === 0 ? 0 : 1
