import { expect, it } from '@jest/globals'
import { compare } from './compare.js'
import { ignoreStalls } from '../../stalls.js'

ignoreStalls()

it('a store answers as one without shards at every door, during divides, moves and kills', async () => {
  const { faults, counts } = await compare({ seed: 2, steps: 200, kills: 2, hasUsers: true })
  expect(faults).toEqual([])
  expect(counts).toMatchObject({ divides: 3, kills: 2 })
  expect(Math.min(counts['client']!, counts['http']!, counts['command']!)).toBeGreaterThan(30)
}, 180_000)
