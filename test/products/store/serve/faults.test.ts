import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { seeded } from '../../../../streams/testing/random.js'
import { bansInCrowd } from './faults/bans.js'
import { connectionStories } from './faults/connections.js'
import { crowdStories } from './faults/crowds.js'
import { databaseStories } from './faults/databases.js'
import { loginStories } from './faults/logins.js'
import { properties } from './faults/orders.js'
import { play } from './faults/site.js'

/* The known mistakes run the same stories and properties, so these assert without jest. */

it.each(Object.entries({ ...connectionStories, ...crowdStories, ...databaseStories, ...loginStories }))('%s', (_, story) =>
  expect(play(story)).resolves.toBeUndefined(),
)

it('of 200 users who are banned at random, none gets the result of another, or a value after the ban', () =>
  expect(play(bansInCrowd(seeded(1)))).resolves.toBeUndefined())

it.each(Object.entries(properties))('in any order of events, %s', async (_, property) => {
  await fc.assert(
    fc.property(fc.noShrink(fc.integer()), (seed) => property(seeded(seed))),
    { numRuns: 200 },
  )
})
