import type { Decisions } from '../decision.js'
import type { TimeoutNow } from '../messages.js'
import type { ServerDraft } from '../state/server.js'
import { standForElection } from './candidates.js'
import { mayStand } from './electionTimeout.js'

/**
 * Thesis §3.10: the TimeoutNow request "has the same effect as the target server's election timer firing: the target
 * server starts a new election". It skips the pre-vote (§9.6): all servers still hear their leader and would refuse. A
 * voter refuses a candidate while it hears a leader (§4.2.3), and the flag in RequestVote says that this leader wants
 * the election.
 *
 * Only the leader of this term may ask for it. A message of an older term is late, and its sender may no longer lead.
 */
export const receiveTimeoutNow = (server: ServerDraft, { term, leaderId }: TimeoutNow, at: number): Decisions => {
  const { role, currentTerm } = server
  const isOfLeader = role._tag === 'Follower' && role.leader === leaderId && term === currentTerm
  return isOfLeader && mayStand(server, at) ? standForElection(server, at, true) : []
}
