import { describe, expect, it } from '@jest/globals'
import { storeRunner } from '../../../../cli/sim/store.js'

describe('rxraft sim --workload store', () => {
  it('has the same history with the same seed, and nothing is wrong in it', async () => {
    // The load goes on while a fault has its turn alone. This seed has no such fault, so its run is short.
    const first = await storeRunner.run(2, { servers: 3, forMs: 5_000 })
    expect(first.violation).toBeNull()
    expect(Math.min(first.operations, first.commits, first.steps)).toBeGreaterThan(10)
    expect(await storeRunner.run(2, { servers: 3, forMs: 5_000 })).toEqual(first)
  })

  it('takes the names of the faults of `simulate`, and migrates its state at an upgrade', async () => {
    const { violation, faults } = await storeRunner.run(10, { servers: 3, forMs: 5_000, faults: ['upgrade', 'lostAnswer'] })
    expect(violation).toBeNull()
    expect([faults['deploy']?.effective, faults['crashInStep']?.effective]).not.toContain(0)
    expect(Object.keys(faults).sort()).toEqual(['crashInStep', 'deploy'])
  })

  it('explains a run, also one without load', async () => {
    expect(await storeRunner.explain(1, { servers: 3, forMs: 1_000, operationsPerSecond: 0 })).toMatch(/ leads\n[^]*nothing is wrong\n$/)
  })
})
