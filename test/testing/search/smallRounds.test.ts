import { describe, expect, it } from '@jest/globals'
import { simulate } from '../../../streams/testing/simulate.js'
import type { FaultName } from '../../../streams/testing/simulate/faults/index.js'
import type { PlannedRound } from '../../../streams/testing/simulate/plan.js'

/* Rounds with one kind of fault. Each takes a moment, and shows what a long simulation meets only now and then. */

const round = (name: FaultName, seed: number, ...atMs: ReadonlyArray<number>): ReadonlyArray<PlannedRound> => [
  { chaosMs: 8_000, faults: atMs.map((atMs, i) => ({ name, atMs, forMs: 1_900, seed: seed + i })) },
]

describe('an operator', () => {
  const threeTimes = [1_000, 3_000, 5_000]

  it('removes a server, and none of the last two voters', () => {
    const { faults, violation } = simulate(2, { servers: 3, plan: round('removeServer', 1, ...threeTimes) })
    expect({ faults, violation }).toEqual({ faults: { removeServer: { asked: 1, effective: 1 } }, violation: null })
  })

  it('adds servers while there are machines for them', () => {
    const { faults, violation } = simulate(1, { servers: 3, plan: round('addServer', 1, ...threeTimes) })
    expect({ faults, violation }).toEqual({ faults: { addServer: { asked: 2, effective: 2 } }, violation: null })
  })

  it('asks for no change of several servers that would change fewer than two', () => {
    const { faults, violation } = simulate(1, { servers: 3, plan: round('changeSeveral', 1, 1_000) })
    expect({ faults, violation }).toEqual({ faults: {}, violation: null })
  })

  it('replaces a disk before the first leader gives the disks their names', () => {
    const { faults, violation } = simulate(1, { servers: 3, plan: round('replaceDisk', 2, 1) })
    expect({ faults, violation }).toEqual({ faults: { replaceDisk: { asked: 1, effective: 1 } }, violation: null })
  })
})

it('a server that stands still misses something', () => {
  const { faults, violation } = simulate(1, { servers: 3, plan: round('pause', 1, 1_000) })
  expect({ faults, violation }).toEqual({ faults: { pause: { asked: 1, effective: 1 } }, violation: null })
})

it('after a round, the only server that reaches all others takes the lead and keeps it', () => {
  // The random numbers of the first fault choose how the links are cut afterwards.
  const plan = [{ chaosMs: 1_000, faults: [{ name: 'drop', atMs: 100, forMs: 100, seed: 5 }] }] as const
  const { elections, violation } = simulate(1, { servers: 5, tuning: { preVote: true, checkQuorum: true }, plan })
  expect({ elections, violation }).toEqual({ elections: 2, violation: null })
})

it('a client whose read is refused asks again at once, and does not wait as for a lost answer', () => {
  const tuning = { electionTimeoutMs: { min: 150, max: 300 }, heartbeatMs: 30 }
  const { history, violation } = simulate(2, { servers: 3, forMs: 4_000, faults: {}, history: true, tuning })
  expect(violation).toBeNull()
  expect(Math.max(...history.map((operation) => operation.return! - operation.call))).toBeLessThan(1_000)
})
