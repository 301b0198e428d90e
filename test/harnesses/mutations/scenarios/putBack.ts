import { type Kind, rules, searchCopies } from '../../copies/search.js'
import type { Scenario } from './scenario.js'

const puttingBack = (name: string, kind: Kind): Scenario => ({
  name,
  checks: Object.values(rules),
  run: (seed) => searchCopies(seed, kind).violations.map(({ rule, why }) => ({ check: rule, why })),
})

export const restoredDisks = puttingBack('restored disks', 'disks')
export const revertedMachines = puttingBack('reverted machines', 'memory')
