import type { NodeId } from '../raft/ids.js'
import { answers } from '../raft/rules/checkQuorum.js'
import { voterSets } from '../raft/state/configuration.js'
import { leads, type Server } from '../raft/state/server.js'
import type { CodecFit } from './codecFit.js'
import type { Replica } from './replica.js'

/**
 * A leader's finding about its own state. `Unfit`: its codec cannot read it or write it back. `UpkeepDue`: servers with
 * other code may show another state, until the leader appends its own. It tries that once.
 */
export type Finding = 'Unseen' | 'Unfit' | 'Fit' | 'UpkeepDue' | 'UpkeepTried'

export const nextFinding = (finding: Finding, { origin, fields }: Replica, fit: CodecFit, hasUpkeep: boolean): Finding => {
  if (fit._tag !== 'Fits') return 'Unfit'
  if (finding === 'UpkeepDue' || finding === 'UpkeepTried') return 'UpkeepTried'
  return hasUpkeep && (origin === 'Reducer' || fields.added.length > 0) ? 'UpkeepDue' : 'Fit'
}

/**
 * The voter after the leader, among those that answer. Leaders whose codec is unfit pass the lead around this
 * ring, so it reaches a voter that can. Null if there is no other.
 */
export const nextVoter = (server: Server): NodeId | null => {
  if (!leads(server)) return null
  const others = voterSets(server.log.configuration)
    .flat()
    .filter((id) => id !== server.id && answers(server, id))
    .sort()
  return others.find((id) => id > server.id) ?? others[0] ?? null
}
