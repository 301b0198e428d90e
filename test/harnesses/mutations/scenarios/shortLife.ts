import * as fc from 'fast-check'
import { AssertionError } from 'node:assert'
import { seededRandom, Lives } from '../../../storage/lives.js'
import { aScript, manySnapshots } from '../../../storage/scripts.js'
import { tagOf } from '../../../storage/use.js'
import { findings, type Scenario, spread } from './scenario.js'

const bits = 8

/**
 * A log with many snapshots, in segments of one write each. Its server is killed twice. At the end everything is marked
 * durable, and single bits are flipped before the log is opened again: it must detect each one, or it makes no
 * difference.
 */
export const shortLife: Scenario = {
  name: 'short life',
  checks: ['read after a snapshot', 'marked durable'],
  run: async (seed) => {
    const { say, violations } = findings()
    const [script] = await fc.sample(aScript(6, 6, manySnapshots), { numRuns: 1, seed: spread(seed) })
    const random = seededRandom(seed)
    const lives = await Lives.of(script!, { segmentBytes: seed % 2 === 0 ? 1 : 900 })
    try {
      for (let kills = 0; kills < 2; kills++)
        await lives.suffer({ calls: 20 + Math.floor(random() * 100), power: false, seed, failSync: null, full: null })
      await lives.live(new Promise(() => undefined))
    } catch (error) {
      say('read after a snapshot', (error as Error).message)
      return violations()
    }
    for (let n = 0; n < bits; n++)
      await lives.expectAll(lives.disk.aged(random)).catch((error: unknown) => {
        if (error instanceof AssertionError) say('marked durable', `${tagOf(error)}: ${error.message}`)
      })
    return violations()
  },
}
