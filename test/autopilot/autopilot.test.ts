import { describe, expect, it } from '@jest/globals'
import { rules } from './rules.js'
import { simulateReplicas } from './simulation.js'
import { World } from './world.js'

describe('replicas that look after themselves', () => {
  it.each(Object.keys(rules))('%s', (name) => {
    expect(() => rules[name]!(new World(1))).not.toThrow()
  })

  it('found one cluster, lose no write, claim no tick twice and heal, under faults', () => {
    const reports = Array.from({ length: 15 }, (_, i) => simulateReplicas(201 + i))
    expect(reports.flatMap(({ violations }) => violations)).toEqual([])
    const happened = reports.flatMap(({ counts }) => Object.keys(counts))
    expect(happened).toEqual(expect.arrayContaining(['wipe', 'twin', 'wrongName', 'Readmitted', 'Promoted', 'Demoted']))
  })
})
