import { rules } from '../../raft/autopilot/rules.js'
import { checks, simulateReplicas } from '../../raft/autopilot/simulation.js'
import { World } from '../../raft/autopilot/world.js'
import { type Scenario, spread } from './scenario.js'

const histories = Object.entries(rules)

/** Each seed plays one of the rules of replicas. */
export const autopilotRules: Scenario = {
  name: 'rules of replicas',
  checks: ['rule of replicas'],
  run: (seed) => {
    const [name, play] = histories[seed % histories.length]!
    try {
      play(new World(spread(seed)))
      return []
    } catch (error) {
      return [{ check: 'rule of replicas', why: `${name}: ${(error as Error).message}` }]
    }
  },
}

export const replicas: Scenario = { name: 'replicas', checks, run: (seed) => simulateReplicas(seed).violations }
