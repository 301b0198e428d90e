import { seeded } from '../../../../streams/testing/random.js'
import { connectionStories } from '../../../store/serve/faults/connections.js'
import { databaseStories } from '../../../store/serve/faults/databases.js'
import { properties } from '../../../store/serve/faults/orders.js'
import { play, type Story } from '../../../store/serve/faults/site.js'
import { findings, type Scenario, spread } from './scenario.js'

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

/** The seed picks a story. */
const scenarioOf = (name: string, stories: ReadonlyArray<readonly [string, Story]>): Scenario => ({
  name,
  checks: ['pages'],
  run: (seed) => {
    const [title, story] = stories[seed % stories.length]!
    return play(story).then(
      () => [],
      (error: unknown) => [{ check: 'pages', why: `${title}: ${String(error)}` }],
    )
  },
})

export const pageConnections = scenarioOf('connections of pages', Object.entries(connectionStories))
export const pageDatabases = scenarioOf('databases of pages', Object.entries(databaseStories))
