import { playByHand } from '../../../raft/autopilot/byHand.js'
import { foundingUnderFaults } from '../../../raft/autopilot/founding.js'
import { rules } from '../../../raft/autopilot/rules.js'
import type { Scenario } from './scenario.js'

const histories = Object.entries(rules)

/** Each seed plays one of the rules of replicas. */
export const autopilotRules: Scenario = {
  name: 'rules of replicas',
  checks: ['rule of replicas'],
  run: async (seed) => {
    const [name, history] = histories[seed % histories.length]!
    const failure = await playByHand(seed, history)
    return failure === null ? [] : [{ check: 'rule of replicas', why: `${name}: ${failure}` }]
  },
}

export const replicas: Scenario = {
  name: 'replicas',
  checks: ['founding'],
  run: async (seed) => {
    const failure = await playByHand(seed, foundingUnderFaults)
    return failure === null ? [] : [{ check: 'founding', why: failure }]
  },
}
