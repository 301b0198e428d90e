import type { Decision, Decisions } from '../decision.js'
import { type Incarnation, maxTerm, maxTermStep, nextTerm, type NodeId, type Term, term } from '../ids.js'
import type { RequestVote, RequestVoteReply } from '../messages.js'
import { Candidate, type Vote } from '../state/role.js'
import type { Run } from '../state/runs.js'
import type { ServerDraft } from '../state/server.js'
import { newestVersion } from '../state/version.js'
import { enterTerm } from './allServers.js'
import { becomeLeader } from './leaders.js'
import { lacksLeader } from './checkQuorum.js'
import { armElectionTimer, armSoon, nextMessage } from './shared.js'
import { isElected, isFirstElection, rivals } from './votes.js'

/** Rules for Servers, "Candidates (§5.2)". */

/**
 * "On conversion to candidate, start election". `transfer`: the leader has asked this server to do so (thesis §3.10).
 */
export const standForElection = (server: ServerDraft, at: number, transfer = false): Decisions => {
  // Increment currentTerm, vote for self,
  enterTerm(server, termToStandIn(server, at), server.id)
  server.role = new Candidate(server.writeProgress.next)
  // reset election timer, send RequestVote RPCs to all other servers. These wait for the disk, as a vote for another
  // server does: after a crash this server must not vote a second time in this term.
  return [
    armElectionTimer(server),
    ...rivals(server).map((to): Decision => ({ _tag: 'Send', message: requestVote(server, to, transfer), after: 'thisWrite' })),
  ]
}

/**
 * Not in the paper: a copy of a directory has forgotten its votes, so the next term may have had a leader already. A
 * term that is drawn has had none, and an index and a term name one log also among copies (§5.3).
 *
 * The chance comes from the inputs of the step. Each run draws the number of its first message, and a machine that is
 * reverted with that number stands at another time.
 */
const termToStandIn = ({ currentTerm, settings, counters }: ServerDraft, at: number): Term => {
  if (settings.drawsTerms !== true) return nextTerm(currentTerm)
  const chance = scrambled(scrambled(counters.messages) ^ at)
  return term(Math.min(maxTerm, currentTerm + 1 + (chance % maxTermStep)))
}

/** The last step of MurmurHash3: each of the lowest 32 bits of `n` changes half of the result's bits. */
const scrambled = (n: number): number => {
  const a = Math.imul(n ^ (n >>> 16), 0x85ebca6b)
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35)
  return (b ^ (b >>> 16)) >>> 0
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
  run: Run | null,
  at: number,
): Decisions => {
  const current = term === server.currentTerm
  // The votes may be shared. After a leader whose process has ended, the next attempt does not wait long.
  if (current && !voteGranted) return server.role._tag === 'Candidate' && lacksLeader(server, at) ? [armSoon(server)] : []
  const version = run?.version ?? newestVersion
  return current && voteGranted ? countVote(server, { id: from, incarnation, ...(version < newestVersion && { version }) }, at) : []
}

/** The server's own vote counts when it is on disk, even in a cluster of one. */
export const countOwnVote = (server: ServerDraft, at: number): Decisions => {
  const { role, writeProgress } = server
  const voted = role._tag === 'Candidate' && writeProgress.acknowledged >= role.ownVote
  return voted ? countVote(server, { id: server.id, incarnation: server.incarnation }, at) : []
}

/** "If votes received from majority of servers: become leader." */
const countVote = (server: ServerDraft, vote: Vote, at: number): Decisions => {
  const { role } = server
  if (role._tag !== 'Candidate' || role.hasVoteOf(vote.id)) return []
  const isFirst = isFirstElection(server)
  if (isFirst && vote.incarnation === null) return []
  const candidate = new Candidate(role.ownVote, [...role.votes, vote])
  server.role = candidate
  return isElected(server, candidate.votes) ? becomeLeader(server, isFirst ? candidate.votes : null, at) : []
}
