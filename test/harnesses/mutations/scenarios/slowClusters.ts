import { simulate } from '../../../../streams/testing/simulate.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import type { Scenario } from './scenario.js'

const faults = { slowLink: 6, slowDisk: 3, leaderInMinority: 4, oneWayCut: 2, drop: 1, crash: 1, pause: 1 }

/** The simulator with `tolerateSlowness`. Bytes keep arriving from servers that are cut off or have crashed. */
export const slowClusters: Scenario = {
  name: 'slow clusters',
  checks: ['simulator', 'figure 2'],
  run: (seed) => {
    const check = traceChecker()
    const unexplained: string[] = []
    const leases = seed % 2 === 0 ? { maxClockDrift: 0.2 } : null
    const { violation } = simulate(seed, {
      servers: 3,
      forMs: 15_000,
      clients: 10,
      operationsPerSecond: 40,
      faults,
      tuning: { tolerateSlowness: true, preVote: true, checkQuorum: true, forwardProposals: true, leases },
      inspect: (step) => {
        const why = unexplained.length === 0 ? check(lineOf(step)) : null
        if (why !== null) unexplained.push(why)
      },
    })
    const isSound = violation === null || violation.name.startsWith('a fault that was asked for')
    return [
      ...(isSound ? [] : [{ check: 'simulator', why: `${violation.name}: ${violation.message}` }]),
      ...unexplained.map((why) => ({ check: 'figure 2', why })),
    ]
  },
}
