import type { RaftEvent } from './event.js'
import type { NodeId } from './ids.js'
import { voterSets } from './state/configuration.js'
import { leads, type Server } from './state/server.js'
import { step } from './step.js'

/* A trial of the pure step shows what Raft would do with a request now. So a leader prepares no change in vain. */

/** The voter to whom Raft would begin to hand over. Null if it would refuse. */
export const targetOf = (server: Server, to: NodeId | null, at: number): NodeId | null => {
  if (!leads(server) || server.role.transfer !== null) return null
  const after = step(server, { _tag: 'TransferRequested', request: 0, to }, at).server
  return (leads(after) ? after.role.transfer?.to : null) ?? null
}

export const keepsVote = ({ id, log }: Server): boolean => voterSets(log.configuration).every((voters) => voters.includes(id))

/** True if Raft would accept this change of members, and it removes or demotes the leader. */
export const losesVoteBy = (server: Server, event: RaftEvent, at: number): boolean =>
  leads(server) && keepsVote(server) && !keepsVote(step(server, event, at).server)
