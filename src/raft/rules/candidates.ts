import type { Member } from '../state/configuration.js'
import type { Decision, Decisions } from '../decision.js'
import { type Incarnation, nextTerm, type NodeId } from '../ids.js'
import type { RequestVote, RequestVoteReply } from '../messages.js'
import { Candidate } from '../state/role.js'
import type { ServerDraft } from '../state/server.js'
import { enterTerm } from './allServers.js'
import { becomeLeader } from './leaders.js'
import { lacksLeader } from './checkQuorum.js'
import { armElectionTimer, armSoon, nextMessage } from './shared.js'
import { isElected, isFirstElection, rivals } from './votes.js'

/** Rules for Servers, "Candidates (§5.2)". */

/**
 * "On conversion to candidate, start election". `transfer`: the leader has asked this server to do so (thesis §3.10).
 */
export const standForElection = (server: ServerDraft, transfer = false): Decisions => {
  // Increment currentTerm, vote for self,
  enterTerm(server, nextTerm(server.currentTerm), server.id)
  server.role = new Candidate(server.writeProgress.next)
  // reset election timer, send RequestVote RPCs to all other servers. These wait for the disk, as a vote for another
  // server does: after a crash this server must not vote a second time in this term.
  return [
    armElectionTimer(server),
    ...rivals(server).map((to): Decision => ({ _tag: 'Send', message: requestVote(server, to, transfer), after: 'thisWrite' })),
  ]
}

const requestVote = (server: ServerDraft, to: NodeId, transfer: boolean): RequestVote => ({
  _tag: 'RequestVote',
  from: server.id,
  to,
  seq: nextMessage(server),
  term: server.currentTerm,
  candidateId: server.id,
  lastLogIndex: server.log.lastIndex,
  lastLogTerm: server.log.lastTerm,
  transfer,
})

export const receiveRequestVoteReply = (
  server: ServerDraft,
  { from, term, voteGranted }: RequestVoteReply,
  incarnation: Incarnation | null,
  at: number,
): Decisions => {
  const current = term === server.currentTerm
  // The votes may be shared. After a leader whose process has ended, the next attempt does not wait long.
  if (current && !voteGranted) return server.role._tag === 'Candidate' && lacksLeader(server, at) ? [armSoon(server)] : []
  return current && voteGranted ? countVote(server, { id: from, incarnation }, at) : []
}

/** The server's own vote counts when it is on disk, even in a cluster of one. */
export const countOwnVote = (server: ServerDraft, at: number): Decisions => {
  const { role, writeProgress } = server
  const voted = role._tag === 'Candidate' && writeProgress.acknowledged >= role.ownVote
  return voted ? countVote(server, { id: server.id, incarnation: server.incarnation }, at) : []
}

/** "If votes received from majority of servers: become leader." */
const countVote = (server: ServerDraft, vote: Member, at: number): Decisions => {
  const { role } = server
  if (role._tag !== 'Candidate' || role.hasVoteOf(vote.id)) return []
  const isFirst = isFirstElection(server)
  if (isFirst && vote.incarnation === null) return []
  const candidate = new Candidate(role.ownVote, [...role.votes, vote])
  server.role = candidate
  return isElected(server, candidate.votes) ? becomeLeader(server, isFirst ? candidate.votes : null, at) : []
}
