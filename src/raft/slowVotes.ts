import type { RaftEvent } from './event.js'
import type { NodeId, Term, WriteSeq } from './ids.js'
import type { RequestVoteReply } from './messages.js'
import { rivals } from './rules/votes.js'
import { leaderOf, type Server } from './state/server.js'

/*
 * Not in the paper, which requires broadcastTime ≪ electionTimeout (§5.6). An election needs two writes in a row: the
 * candidate's vote, and then a voter's. If they take longer than a timeout, each election is cut short by the next one.
 *
 * So a server waits longer, but only on evidence: its own vote is slow to be stored, or a vote was granted too late.
 * Silence never counts as evidence, so a crash or a partition delays no election. A known leader erases the evidence.
 */

/** This server's vote in the present term. */
type Ballot =
  | { readonly _tag: 'None' }
  | { readonly _tag: 'Writing'; readonly castAt: number; readonly write: WriteSeq }
  | { readonly _tag: 'Stored'; readonly castAt: number; readonly storedAt: number; readonly unanswered: ReadonlyArray<NodeId> }

/** The evidence that a server has gathered since it last knew a leader. */
export interface SlowVotes {
  readonly ballot: Ballot
  /** The last terms in which this server stood, and for which no vote has come too late yet. */
  readonly candidacies: ReadonlyArray<{ readonly term: Term; readonly at: number }>
  /** The estimated time that a vote takes, going by those that came too late. */
  readonly lateMs: number
  /** The number of elections for which a vote came too late. */
  readonly lateElections: number
}

/** A step of Raft. */
export interface RaftStep {
  readonly at: number
  readonly event: RaftEvent
  readonly before: Server
  readonly after: Server
}

export const noSlowVotes: SlowVotes = { ballot: { _tag: 'None' }, candidacies: [], lateMs: 0, lateElections: 0 }

const maxCandidacies = 64

export const stepSlowVotes = (votes: SlowVotes, step: RaftStep): SlowVotes => {
  const { at, event, before, after } = step
  if (leaderOf(after) !== null) return noSlowVotes
  const hasStood = after.currentTerm !== before.currentTerm && after.votedFor === after.id
  const candidacies = hasStood ? [...votes.candidacies, { term: after.currentTerm, at }].slice(-maxCandidacies) : votes.candidacies
  const next = { ...votes, candidacies, ballot: nextBallot(votes.ballot, step) }
  return event._tag === 'Received' && event.message._tag === 'RequestVoteReply' ? withVote(next, event.message, step) : next
}

const nextBallot = (ballot: Ballot, { at, event, before, after }: RaftStep): Ballot => {
  const { currentTerm, votedFor, writeProgress } = after
  if (votedFor === null) return noSlowVotes.ballot
  if (currentTerm !== before.currentTerm || votedFor !== before.votedFor)
    return { _tag: 'Writing', castAt: at, write: writeProgress.written }
  if (ballot._tag === 'Writing' && writeProgress.acknowledged >= ballot.write)
    return { _tag: 'Stored', castAt: ballot.castAt, storedAt: at, unanswered: rivals(after) }
  if (ballot._tag !== 'Stored') return ballot
  return { ...ballot, unanswered: ballot.unanswered.filter((voter) => !endsWaitFor(event, voter, currentTerm)) }
}

/** True if the voter has answered in this term, or if the network says that it will not. */
const endsWaitFor = (event: RaftEvent, voter: NodeId, term: Term): boolean => {
  if (event._tag === 'Unreachable' || event._tag === 'Ended') return event.peer === voter
  return (
    event._tag === 'Received' && event.message._tag === 'RequestVoteReply' && event.message.from === voter && event.message.term === term
  )
}

/** A partition that heals may deliver a very old vote. So one election at most doubles the estimate. */
const withVote = (votes: SlowVotes, { term, voteGranted }: RequestVoteReply, { at, after }: RaftStep): SlowVotes => {
  const candidacy = votes.candidacies.find((one) => one.term === term)
  const isInTime = term === after.currentTerm && after.role._tag === 'Candidate'
  if (!voteGranted || isInTime || candidacy === undefined) return votes
  const credibleMs = Math.max(2 * votes.lateMs, after.settings.electionTimeoutMs.max)
  return {
    ballot: votes.ballot,
    candidacies: votes.candidacies.filter((one) => one !== candidacy),
    lateMs: Math.max(votes.lateMs, Math.min(at - candidacy.at, credibleMs)),
    lateElections: votes.lateElections + 1,
  }
}

/** True while the server must neither start a new election, nor support one. `diskStallMs` bounds each wait. */
export const awaitsVotes = ({ ballot, lateMs }: SlowVotes, { id, role, votedFor, settings }: Server, now: number): boolean => {
  const { tolerateSlowness, preVote, electionTimeoutMs, diskStallMs } = settings
  // Without pre-votes, the next candidate raises the term anyway.
  if (tolerateSlowness !== true || !preVote || ballot._tag === 'None') return false
  const voteMs = Math.max(lateMs, (ballot._tag === 'Stored' ? ballot.storedAt : now) - ballot.castAt)
  if (2 * voteMs <= electionTimeoutMs.min) return false
  if (ballot._tag === 'Writing') return now - ballot.castAt <= diskStallMs
  // A voter leaves its candidate the time for a first heartbeat.
  if (votedFor !== id) return now - ballot.storedAt < electionTimeoutMs.min
  // A candidate allows for two writes, because the disk of a voter may still be storing the new term.
  const answersMs = Math.min(2 * voteMs, diskStallMs) + electionTimeoutMs.min
  return role._tag === 'Candidate' && ballot.unanswered.length > 0 && now - ballot.storedAt < answersMs
}
