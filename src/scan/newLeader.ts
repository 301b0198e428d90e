import { either } from 'fp-ts'
import type { NodeId } from '../raft/ids.js'
import { answers } from '../raft/rules/checkQuorum.js'
import { voterSets } from '../raft/state/configuration.js'
import { leads, type Server } from '../raft/state/server.js'
import type { Replica } from './replica.js'

/**
 * A leader's finding about its own state. `Unreadable`: its codec fails. `UpkeepDue`: servers with other code may show
 * another state, until the leader appends its own. It tries that once, because its codec may refuse to encode it.
 */
export type Finding = 'Unseen' | 'Unreadable' | 'Readable' | 'UpkeepDue' | 'UpkeepTried'

export const nextFinding = (finding: Finding, { value, origin, fields }: Replica, hasUpkeep: boolean): Finding => {
  if (either.isLeft(value)) return 'Unreadable'
  if (finding === 'UpkeepDue' || finding === 'UpkeepTried') return 'UpkeepTried'
  return hasUpkeep && (origin === 'Reducer' || fields.added.length > 0) ? 'UpkeepDue' : 'Readable'
}

/**
 * The voter after the leader, among those that answer. Leaders that cannot decode the state pass the lead around this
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
