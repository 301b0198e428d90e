import { describe, expect, it } from '@jest/globals'
import { keyValueService } from '../../../../streams/products/kv/simulate/service.js'
import { simulating } from '../../../../streams/testing/simulate/simulating.js'

const { simulate, explain } = simulating(keyValueService)

describe('the key/value service in a simulation', () => {
  it('has the same history with the same seed, and every answer in it is linearizable', () => {
    const first = simulate(3, { servers: 3, forMs: 10_000 })
    expect(simulate(3, { servers: 3, forMs: 10_000 }).hash).toBe(first.hash)
    expect(first.violation).toBeNull()
    expect(first.operations).toBeGreaterThan(50)
    expect(first.linearizable).toEqual({ checked: first.operations, unknown: 0 })
  })

  it('without faults answers every operation: reads anywhere, and writes through the leader', () => {
    const { violation, operations, reads, elections } = simulate(5, { servers: 3, forMs: 10_000, faults: {} })
    expect({ violation, elections }).toEqual({ violation: null, elections: 1 })
    expect(operations).toBeGreaterThan(80)
    expect(reads).toBeGreaterThan(operations / 8)
  })

  it('loses the answers that clients are to miss', () => {
    const { violation, faults } = simulate(2, { servers: 3, forMs: 20_000, faults: { lostAnswer: 1, crash: 1 } })
    expect(violation).toBeNull()
    expect(faults.lostAnswer?.effective).toBeGreaterThan(0)
  })

  it('is logged in lines, as any simulation', () => {
    expect(explain(5, { servers: 3, forMs: 2_000, faults: {} }).split('\n').at(-1)).toBe('nothing is wrong')
  })
})
