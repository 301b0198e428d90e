import * as fc from 'fast-check'
import { AssertionError } from 'node:assert'
import { aHistory, seededRandom, type History, Lives } from '../../../storage/lives.js'
import { tagOf } from '../../../storage/use.js'
import { findings, type Scenario, spread } from './scenario.js'

/** A history with many changes, in which a snapshot replaces some segments. */
const history = aHistory.filter(
  ({ script, fates }) =>
    fates.length > 1 &&
    script
      .slice(3)
      .flat()
      .some(({ write }) => write.snapshot !== null),
)

/**
 * A log on a disk that loses unsynced bytes. The log is written, killed, loses power, has syncs that fail, and is
 * opened again, a few times. It must open each time, with all acknowledged writes and at most one more. At the end
 * everything is known to be on disk. Then single bits are flipped: the log must detect each one, or it makes no
 * difference.
 */
export const disk: Scenario = {
  name: 'disk',
  checks: ['reopened', 'kept', 'decay'],
  run: async (seed) => {
    const [{ script, segmentBytes, fates }] = (await fc.sample(history, { numRuns: 1, seed: spread(seed) })) as [History]
    const { say, violations } = findings()
    try {
      const lives = await Lives.of(script, { segmentBytes, dsync: seed % 2 === 1 })
      for (const fate of fates) await lives.suffer(fate)
      await lives.finish()
      const random = seededRandom(seed)
      for (let bits = 0; bits < 4; bits++) {
        await lives.expectAll(lives.disk.aged(random)).catch((error: unknown) => {
          if (error instanceof AssertionError) say('decay', error.message)
        })
      }
    } catch (error) {
      if (error instanceof AssertionError) say('kept', error.message)
      else say('reopened', `${tagOf(error)}: ${(error as Error).message}`)
    }
    return violations()
  },
}
