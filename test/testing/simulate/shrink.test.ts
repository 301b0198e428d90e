import { describe, expect, it } from '@jest/globals'
import { simulate } from '../../../streams/testing/simulate.js'
import type { Simulated, SimulateOptions } from '../../../streams/testing/simulate/options.js'
import type { PlannedFault, PlannedRound } from '../../../streams/testing/simulate/plan.js'
import { shrinkWith } from '../../../streams/testing/simulate/shrink.js'

const fault = (name: PlannedFault['name'], atMs: number): PlannedFault => ({ name, atMs, forMs: 1_000, seed: 1 })
const quiet = simulate(1, { servers: 5, plan: [] })

/** A simulation that fails at the end of its plan if a server crashes in a round with a slow disk. */
const run = ({ servers, plan = [] }: SimulateOptions): Simulated => {
  const fails = plan.some(({ faults }) => ['crash', 'slowDisk'].every((name) => faults.some((fault) => fault.name === name)))
  const simulatedMs = plan.reduce((sum, { chaosMs }) => sum + chaosMs, 0)
  const lastRoundAt = simulatedMs - (plan.at(-1)?.chaosMs ?? 0)
  const violation = fails ? { name: 'it works', at: simulatedMs, message: 'it does not' } : null
  return { ...quiet, servers: servers!, plan, simulatedMs, lastRoundAt, violation }
}

describe('a failing run is made small', () => {
  const plan: ReadonlyArray<PlannedRound> = [
    { chaosMs: 9_000, faults: [fault('drop', 100), fault('crash', 2_000)] },
    { chaosMs: 8_000, faults: [fault('drop', 200), fault('slowDisk', 5_000), fault('crash', 6_000), fault('isolate', 7_000)] },
    { chaosMs: 7_000, faults: [] },
  ]
  const options = { servers: 5, plan }
  const { options: small, result, runs } = shrinkWith(run, options, run(options))

  it('to the faults that it needs, which begin at once and are short', () => {
    const needed = [
      { ...fault('slowDisk', 0), forMs: 15 },
      { ...fault('crash', 1_000), forMs: 15 },
    ]
    expect(small.plan).toEqual([{ chaosMs: 3_000, faults: needed }])
  })

  it('with the fewest servers, clients and operations', () => {
    expect(small).toMatchObject({ servers: 3, clients: 1, operationsPerSecond: 0 })
  })

  it('and still fails', () => {
    expect(run(small)).toEqual(result)
    expect(result.violation?.name).toBe('it works')
  })

  it('in no more runs than it may take', () => {
    expect(runs).toBeGreaterThan(10)
    expect(shrinkWith(run, options, run(options), 10).runs).toBe(10)
  })
})
