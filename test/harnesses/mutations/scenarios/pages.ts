import { seeded } from '../../../../streams/testing/random.js'
import { bansInCrowd } from '../../../products/store/serve/faults/bans.js'
import { connectionStories } from '../../../products/store/serve/faults/connections.js'
import { crowdStories } from '../../../products/store/serve/faults/crowds.js'
import { databaseStories } from '../../../products/store/serve/faults/databases.js'
import { properties } from '../../../products/store/serve/faults/orders.js'
import { play, type Story } from '../../../products/store/serve/faults/site.js'
import { findings, type Scenario, spread, type Violation } from './scenario.js'

/** The pure steps of the outbox and of pages get their events in a random order. */
export const pageSteps: Scenario = {
  name: 'steps of pages',
  checks: ['pages'],
  run: (seed) => {
    const { say, violations } = findings()
    for (const [title, property] of Object.entries(properties))
      try {
        property(seeded(spread(seed)))
      } catch (error) {
        say('pages', `${title}: ${String(error)}`)
      }
    return violations()
  },
}

const violationsOf = (title: string, story: Story): Promise<ReadonlyArray<Violation>> =>
  play(story).then(
    () => [],
    (error: unknown) => [{ check: 'pages', why: `${title}: ${String(error)}` }],
  )

/** The seed picks a story. */
const scenarioOf = (name: string, stories: ReadonlyArray<readonly [string, Story]>): Scenario => ({
  name,
  checks: ['pages'],
  run: (seed) => violationsOf(...stories[seed % stories.length]!),
})

export const pageConnections = scenarioOf('connections of pages', Object.entries(connectionStories))
export const pageDatabases = scenarioOf('databases of pages', Object.entries(databaseStories))
export const pageCrowds = scenarioOf('crowds of pages', Object.entries(crowdStories))

export const pageBans: Scenario = {
  name: 'bans in a crowd',
  checks: ['pages'],
  run: (seed) => violationsOf('200 users', bansInCrowd(seeded(spread(seed)))),
}
