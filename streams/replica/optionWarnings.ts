import { fixedVotersAmong } from '../../src/raft/autopilot/healing.js'
import { namesText } from '../../src/raft/autopilot/status.js'
import type { ResolvedReplica } from './options.js'

/** Warnings about options that work today, and can cost the majority later. */
export const optionWarnings = ({ peers, heals }: Pick<ResolvedReplica, 'peers' | 'heals'>): ReadonlyArray<string> => {
  const names = [...peers.keys()]
  const fixedVoters = fixedVotersAmong(names)
  const isOutOfOrder = names.slice(0, 3).some((name) => !fixedVoters.includes(name))
  const order = `The first three names of \`peers\` in alphabetical order are ${namesText(fixedVoters)}, and not those that stand first. They always vote: keep them when you shrink the cluster.`
  return isOutOfOrder && heals !== false ? [order] : []
}
