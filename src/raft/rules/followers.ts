import type { Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import type { NodeId } from '../ids.js'
import { Follower } from '../state/role.js'
import { leaderOf, leads, type ServerDraft } from '../state/server.js'
import { armElectionTimer } from './shared.js'

/**
 * Rules for Servers, "Followers (§5.2)": "respond to RPCs from candidates and leaders" (requestVote.ts,
 * appendEntries.ts); "if election timeout elapses …: convert to candidate" (candidates.ts).
 */

/**
 * Becomes a follower, of `leader` if that is known. A leader had no election timer and needs one now. A candidate's
 * timer goes on, so a refused rival does not delay its next election.
 */
export const becomeFollower = (server: ServerDraft, leader: NodeId | null): Decisions => {
  const { role } = server
  if (role._tag === 'Follower' && role.leader === leader) return []
  const led = leads(server)
  // If its machine was reverted, the others have different entries of this term at those indexes (otherHistory.ts).
  if (led && server.settings.drawsTerms === true && server.commitIndex < server.log.lastIndex) server.isInDoubt = true
  server.role = new Follower(leader)
  return led ? [armElectionTimer(server)] : []
}

/** A server that does not lead takes no commands. */
export const refuse = (server: ServerDraft, request: RequestId): Decisions => [
  { _tag: 'Refused', request, appended: 0, refusal: { _tag: 'NotLeader', leader: leaderOf(server) } },
]
