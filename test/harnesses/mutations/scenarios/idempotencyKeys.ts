import { scanMachine } from '../../../../streams/index.js'
import { answer, decline } from '../../../../streams/store.js'
import { simulate } from '../../../../streams/testing/simulate.js'
import type { Scenario } from './scenario.js'

const stateMachine = scanMachine((sum: number, n: number) => (n === 0 ? decline(sum) : answer(sum + n, sum + n)), 0)
const workload = () => ({ stateMachine, command: (random: () => number) => Math.floor(4 * random()), idempotencyKeys: true })

/** A scan in the simulator. Its clients repeat commands with idempotency keys, and its servers read `outcomes()`. */
export const idempotencyKeys: Scenario = {
  name: 'idempotency keys',
  checks: ['simulator'],
  run: (seed) => {
    const { violation } = simulate(seed, { servers: 3, forMs: 10_000, operationsPerSecond: 100, workload })
    return violation === null || violation.name.startsWith('a fault that was asked for')
      ? []
      : [{ check: 'simulator', why: `${violation.name}: ${violation.message}` }]
  },
}
