import { quickScenes } from '../../lasting/quick.js'
import { rules } from '../../lasting/rules.js'
import { runScene } from '../../lasting/runScene.js'
import type { Scenario } from './scenario.js'

/** Three replicas with faults that never end. */
export const lastingFaults: Scenario = {
  name: 'lasting faults',
  checks: rules,
  run: async (seed) => {
    const { name } = quickScenes[seed % quickScenes.length]!
    const violations = await runScene(name, { seed })
    return violations.map(({ rule, why }) => ({ check: rule, why: `${name}: ${why}` }))
  },
}
