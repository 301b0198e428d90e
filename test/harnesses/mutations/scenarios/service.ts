import { keyValueService } from '../../../../streams/products/kv/simulate/service.js'
import type { SimulateOptions } from '../../../../streams/testing/simulate/options.js'
import { simulating } from '../../../../streams/testing/simulate/simulating.js'
import type { Scenario } from './scenario.js'

const simulated = (name: string, options: Omit<SimulateOptions, 'workload'>): Scenario => ({
  name,
  checks: [name],
  run: (seed) => {
    const { violation } = simulating(keyValueService).simulate(seed, { forMs: 10_000, ...options })
    return violation === null ? [] : [{ check: name, why: `${violation.name}: ${violation.message}` }]
  },
})

/** Ten seconds of the key/value service in the simulator: servers, gateways and clients, with all faults and checks. */
export const service = simulated('service', { operationsPerSecond: 40 })

/** The same where leaders are cut off from the others, and lead on for their clients. */
export const formerLeaders = simulated('former leaders', {
  servers: 3,
  operationsPerSecond: 5,
  faults: { isolate: 1 },
  tuning: { checkQuorum: false, leases: null },
})
