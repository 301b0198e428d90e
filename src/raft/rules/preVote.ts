import type { Decision, Decisions } from '../decision.js'
import { type Incarnation, nextTerm, type NodeId } from '../ids.js'
import type { PreVote, PreVoteReply, RequestVote } from '../messages.js'
import type { Member } from '../state/configuration.js'
import { PreCandidate } from '../state/role.js'
import { leaderOf, type ServerDraft } from '../state/server.js'
import { standForElection } from './candidates.js'
import { hearsLeader, lacksLeader } from './checkQuorum.js'
import { isElectable } from './membership.js'
import { armElectionTimer, armSoon, nextMessage } from './shared.js'
import { isDiskStalled } from './stalledDisk.js'
import { isElected, isEqualLog, isUpToDate, rivals } from './votes.js'

/**
 * Thesis §9.6, "Preventing disruptions when a server rejoins the cluster": "a candidate only increments its term if it
 * first learns from a majority of the cluster that they would be willing to grant the candidate their votes". Question
 * and answer change neither term nor vote, so they wait for no disk.
 */

/**
 * The election timeout has elapsed: this server asks every voter, and stands only if it would be elected. If the
 * leader's process has ended, a follower stays a follower while it asks. That report may be false, and giving up its
 * leader would fail the writes that it has forwarded.
 */
export const askForPreVotes = (server: ServerDraft, at: number): Decisions => {
  const { role } = server
  const hasLeaderEnded = lacksLeader(server, at)
  // If it still hears the leader, it has promised a lease, and must not vote for itself.
  if ((hasLeaderEnded && hearsLeader(server, at)) || letsOthersAskFirst(server, at)) return [armSoon(server)]
  server.role = (hasLeaderEnded && role._tag === 'Follower' ? role : new PreCandidate()).withVotes([])
  const counted = countPreVote(server, { id: server.id, incarnation: server.incarnation }, at)
  if (counted.length > 0) return counted
  return [armElectionTimer(server), ...rivals(server).map((to): Decision => ({ _tag: 'Send', message: preVote(server, to), after: null }))]
}

/**
 * Not in the thesis. If A has missed that B became a voter, A does not ask B for votes, and B does not learn A's terms.
 * If B has longer timeouts, B then stands in a used term each time, though B may be the only one that can win.
 * So a server that has refused such a better log asks before it stands, also without `preVote`.
 */
export const yieldToUnknownVoter = (server: ServerDraft, rpc: RequestVote): void => {
  const { settings, log } = server
  if (settings.preVote || leaderOf(server) !== null || asks(server) || !isElectable(server)) return
  const isBetter = isUpToDate(log, rpc) && !isEqualLog(log, rpc)
  if (isBetter && !rivals(server).includes(rpc.from)) server.role = new PreCandidate()
}

/** A state machine applies so many entries in about the time of an election. */
const maxUnapplied = 1_024

/**
 * A server that has just started or joined has the log long before it has applied it. As the leader it could answer no
 * client until then. So it asks only when it has caught up, or when the others have had time for two attempts.
 */
const letsOthersAskFirst = ({ commitIndex, lastApplied, counters, settings }: ServerDraft, at: number): boolean =>
  commitIndex - lastApplied > maxUnapplied && at - (counters.heardLeaderAt ?? -Infinity) < 2 * settings.electionTimeoutMs.max

const preVote = (server: ServerDraft, to: NodeId): PreVote => ({
  _tag: 'PreVote',
  from: server.id,
  to,
  seq: nextMessage(server),
  term: nextTerm(server.currentTerm),
  candidateId: server.id,
  lastLogIndex: server.log.lastIndex,
  lastLogTerm: server.log.lastTerm,
})

/**
 * Answers whether this server would grant that vote. It has not entered the term in question, so its vote there is
 * free. If it heard its leader, guards.ts has refused already. A server that asks too may withdraw or advance its own
 * question.
 */
export const receivePreVote = (server: ServerDraft, rpc: PreVote, incarnation: Incarnation | null, at: number): Decisions => {
  const { role, log, currentTerm } = server
  const wouldVote = rpc.term > currentTerm && isUpToDate(log, rpc) && !isDiskStalled(server, at) && !isAboutToAsk(server, at)
  if (wouldVote && goesFirst(server, rpc, at)) {
    // The question shows that its sender would vote for an equal log.
    const counted = countPreVote(server, { id: rpc.from, incarnation }, at)
    return [...(counted.length > 0 ? counted : [armSoon(server)]), answerPreVote(server, rpc, false)]
  }
  const answer = answerPreVote(server, rpc, wouldVote)
  if (!wouldVote || role._tag !== 'Follower' || role.votes === undefined) return [answer]
  withdrawQuestion(server)
  // If it has heard its leader since its question, it waits a whole timeout.
  return lacksLeader(server, at) ? [armSoon(server), answer] : [answer]
}

/**
 * Two that ask at the same moment with equal logs would agree to each other, and both would stand and share the votes.
 * The next attempt is only milliseconds away, so it would go the same way. Therefore the first one by name refuses.
 */
const goesFirst = (server: ServerDraft, rpc: PreVote, at: number): boolean => {
  const { id, log, currentTerm } = server
  const isEqual = rpc.term === nextTerm(currentTerm) && isEqualLog(log, rpc)
  return isEqual && id < rpc.from && asks(server) && lacksLeader(server, at)
}

/** A follower that asks, and then supports another server, must not stand against it when its own answers come. */
export const withdrawQuestion = (server: ServerDraft): void => {
  const { role } = server
  if (role._tag === 'Follower' && role.votes !== undefined) server.role = role.withVotes()
}

/**
 * True if this server replaces a leader whose process has ended, and its own vote is on its way to the disk.
 * Its requests for the others' votes follow. It refuses pre-votes until then, so that no rival overtakes them.
 */
const isAboutToAsk = (server: ServerDraft, at: number): boolean => {
  const { role, writeProgress } = server
  return role._tag === 'Candidate' && writeProgress.acknowledged < role.ownVote && lacksLeader(server, at)
}

/**
 * A refusal carries the server's own term. The sender adopts it if it is newer. Otherwise two servers with different
 * terms and logs could refuse each other forever.
 */
export const answerPreVote = ({ id: from, currentTerm }: ServerDraft, rpc: PreVote, voteGranted: boolean): Decision => ({
  _tag: 'Send',
  message: { _tag: 'PreVoteReply', from, to: rpc.from, re: rpc.seq, term: voteGranted ? rpc.term : currentTerm, voteGranted },
  after: null,
})

export const receivePreVoteReply = (
  server: ServerDraft,
  { from, term, voteGranted }: PreVoteReply,
  incarnation: Incarnation | null,
  at: number,
): Decisions => {
  // The other one may not know yet that the leader's process has ended.
  if (!voteGranted) return mayAskAgain(server) && lacksLeader(server, at) ? [armSoon(server)] : []
  return term === nextTerm(server.currentTerm) ? countPreVote(server, { id: from, incarnation }, at) : []
}

/** A follower that has voted, and asks no more, leaves its candidate the time of an election. */
const mayAskAgain = (server: ServerDraft): boolean => asks(server) || (server.role._tag === 'Follower' && server.votedFor === null)

const asks = ({ role }: ServerDraft): boolean => role._tag === 'PreCandidate' || (role._tag === 'Follower' && role.votes !== undefined)

const countPreVote = (server: ServerDraft, vote: Member, at: number): Decisions => {
  const { role, counters } = server
  const isAsking = role._tag === 'PreCandidate' || (role._tag === 'Follower' && counters.leaderEndedAt !== null)
  if (!isAsking || role.votes === undefined || role.votes.some(({ id }) => id === vote.id)) return []
  const votes = [...role.votes, vote]
  server.role = role.withVotes(votes)
  return isElected(server, votes) ? standForElection(server, at) : []
}
