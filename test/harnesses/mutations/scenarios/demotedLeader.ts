import { readFileSync } from 'node:fs'
import { transcript } from '../../../../streams/testing/transcript.js'
import type { Scenario } from './scenario.js'

const check = 'a voter leads after a demoted leader'

/** The demoted n4 is left with the best log. Random walks reach that state too seldom for a short run. */
export const demotedLeader: Scenario = {
  name: 'demoted leader',
  checks: [check],
  run: () => {
    const script = readFileSync('test/raft/transcripts/section-6-demoted-leader.txt', 'utf8')
    try {
      return transcript(script).includes('n4 leads') ? [{ check, why: 'n4 leads on without a vote' }] : []
    } catch (error) {
      return [{ check, why: (error as Error).message }]
    }
  },
}
