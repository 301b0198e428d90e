import { seededRandom } from '../../../virtualTime.js'
import { findDifference, inPureStore } from '../../reducers/oracle.js'
import { randomProgram } from '../../reducers/program.js'
import type { Scenario } from './scenario.js'

/** Random reducers, beside the same on plain objects and a `Map`. */
export const reducers: Scenario = {
  name: 'reducers',
  checks: ['plain JavaScript'],
  run: (seed) => {
    const why = findDifference(randomProgram(seededRandom(seed)), inPureStore)
    return why === null ? [] : [{ check: 'plain JavaScript', why }]
  },
}
