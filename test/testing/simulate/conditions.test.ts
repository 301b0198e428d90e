import { expect, it } from '@jest/globals'
import { seeded } from '../../../streams/testing/random.js'
import { drawConditions } from '../../../streams/testing/simulate/conditions.js'

it('clusters are simulated with and without each of the additions to elections', () => {
  const drawn = Array.from({ length: 200 }, (_, seed) => drawConditions(seeded(seed), {}, 10).tuning)
  const ways = new Set(drawn.map(({ preVote, checkQuorum }) => `${preVote} ${checkQuorum}`))
  expect([...ways].sort()).toEqual(['false false', 'false true', 'true false', 'true true'])
})
