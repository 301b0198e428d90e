import { anchorsAmong } from '../../src/raft/autopilot/healing.js'
import { namesText } from '../../src/raft/autopilot/status.js'
import type { TunedReplica } from './options.js'

/** Warnings about options that work today, and can cost the majority later. */
export const trapsIn = ({ peers, heals }: Pick<TunedReplica, 'peers' | 'heals'>): ReadonlyArray<string> => {
  const names = [...peers.keys()]
  const anchors = anchorsAmong(names)
  const isOutOfOrder = names.slice(0, 3).some((name) => !anchors.includes(name))
  const order = `The first three names of \`peers\` in alphabetical order are ${namesText(anchors)}, and not those that stand first. They always vote: keep them when you shrink the cluster.`
  return isOutOfOrder && heals !== false ? [order] : []
}
