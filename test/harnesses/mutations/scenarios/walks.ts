import { walk } from '../../../testing/search/walk/walk.js'
import type { Scenario } from './scenario.js'

/** A random walk over the model of the search. It knows of no particular mistake. */
export const walks: Scenario = {
  name: 'walks',
  checks: ['walks'],
  run: (seed) => {
    const { counterexample } = walk(seed)
    return counterexample === null ? [] : [{ check: 'walks', why: counterexample.violation.message }]
  },
}
