import { describe, expect, it } from '@jest/globals'
import { Events } from '../../../streams/raft/autopilot/events.js'
import { rules } from './rules.js'
import { simulateReplicas } from './simulation.js'
import { World } from './world.js'

describe('replicas that look after themselves', () => {
  it.each(Object.keys(rules))('%s', (name) => {
    expect(() => rules[name]!(new World(1))).not.toThrow()
  })

  it('found one cluster, lose no write, claim no tick twice and heal, under faults', () => {
    const missing = new Set(['wipe', 'twin', 'wrongName', 'dismiss', 'clone', 'hang', 'Readmitted', 'Promoted', 'Demoted'])
    for (let seed = 201; seed <= 215 || (missing.size > 0 && seed <= 300); seed++) {
      const { violations, counts } = simulateReplicas(seed)
      expect({ seed, violations }).toEqual({ seed, violations: [] })
      for (const kind of Object.keys(counts)) missing.delete(kind)
    }
    expect([...missing]).toEqual([])
  }, 60_000)

  it('report a condition only when it has held without a pause', () => {
    const world = new World(1)
    const events = new Events(world.scheduler)
    const reportedAt: number[] = []
    events.event$.subscribe(() => reportedAt.push(world.now))
    for (const ms of [0, 3_000, 1_000, 1_000]) {
      world.run(ms)
      events.holds({ _tag: 'Waiting', level: 'warn', message: 'n1 hears no leader.' }, 2_000)
    }
    expect(reportedAt).toEqual([5_000])
  })
})
