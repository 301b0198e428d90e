import { expect, it } from '@jest/globals'
import { runFaults } from './faults.js'

// More: SEEDS=3,4,5 npm run jest -- test/products/kv/shards/faults.test.ts
const seeds = (process.env['SEEDS'] ?? '1').split(',').map(Number)

it.each(seeds)(
  'replicas move under faults, and clients see one store: seed %p',
  (seed) => {
    const { wrong, verdict, answered, epoch } = runFaults(seed)
    expect(wrong).toEqual([])
    expect(verdict).toBe('Legal')
    expect(answered).toBeGreaterThan(1_000)
    expect(epoch).toBeGreaterThan(5)
  },
  120_000,
)
