import { checks, runDivision } from '../../../products/kv/divisionModel.js'
import { findings, type Scenario } from './scenario.js'

/** The two logs of a division, whose commands are lost, repeated and late while clients write. */
export const divisions: Scenario = {
  name: 'divisions',
  checks: [...checks],
  run: async (seed) => {
    const { say, violations } = findings()
    await runDivision(seed, say)
    return violations()
  },
}
