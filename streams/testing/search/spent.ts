import type { Recovered } from '../../../src/raft/state/server.js'
import { logIndex, minIndex } from '../../../src/raft/ids.js'
import type { AppendEntries, Message, RequestVote } from '../../../src/raft/messages.js'
import type { SearchedHost } from './host.js'

/** What can still happen in the rest of the search. */
export interface Outlook {
  /** The last term of the search. */
  readonly lastTerm: number
  /** True if the number of unanswered heartbeats can still matter. */
  readonly silenceMatters: boolean
  /** True if another server may crash. */
  readonly crashes: boolean
}

/** The state that a server cannot lose: the state on its disk, or its whole state if no server crashes any more. */
type Sure = Pick<Recovered, 'currentTerm' | 'votedFor' | 'log' | 'commitIndex'>
const sureOf = ({ server, disk }: SearchedHost, { crashes }: Outlook): Sure => (crashes ? disk : server)

/**
 * True if a message can change nothing at its receiver, neither now nor later. Such a message need not be remembered,
 * so states that differ only in it are one. These facts hold now and must stay true:
 *
 *  1. A server never goes back behind a term that it is sure of, nor behind its vote and the leader's entries in it. So
 *     it always refuses a message of an older term, and keeps a vote that it has given.
 *  2. No server stands or leads a second time in a term. A server that does not count votes, or answers, in a term
 *     never will.
 *  3. A refusal gives its receiver only a newer term. There is no newer term for a sender that is sure of the last term
 *     of the search: a refusal of its request has no effect.
 *  4. The question before an election changes nothing at its receiver, and an answer counts only in the term before the
 *     one that it is about (thesis §9.6). So neither matters to a server that is sure of that term.
 *  5. A leader looks for the number of an answer among its unanswered requests, and a number that has left these (0)
 *     never comes back. So a late answer matters only if its `matchIndex` is new, and to how long the follower was
 *     silent.
 *
 * tables.ts asks `step` itself, too, whether the message changes nothing *now*: so a mistake in `step` is not hidden.
 * Tests with small bounds check after every move that spent messages stay spent, and that the search reaches the same
 * states of servers and disks with and without them.
 */
export const isSpent = (m: Message, receiver: SearchedHost, sender: SearchedHost, outlook: Outlook): boolean => {
  const sure = sureOf(receiver, outlook)
  const { role, currentTerm } = receiver.server
  const knowsLastTerm = sureOf(sender, outlook).currentTerm >= outlook.lastTerm
  const isOfEarlierTerm = m.term < sure.currentTerm
  const isOfSameTerm = m.term === sure.currentTerm
  const bringsNewTerm = m.term > sure.currentTerm
  switch (m._tag) {
    case 'RequestVote':
      return knowsLastTerm && (isOfEarlierTerm || (isOfSameTerm && isVoteDecided(m, sure, sender)))
    case 'AppendEntries': {
      // The receiver may begin a pre-vote in this term, and the message would then make it a follower again.
      const mayEndPreVote = receiver.server.settings.preVote && m.term < outlook.lastTerm
      return knowsLastTerm && (isOfEarlierTerm || (isOfSameTerm && !mayEndPreVote && bringsNothing(m, sure, sender, outlook)))
    }
    case 'RequestVoteReply': {
      const isNewVote = m.voteGranted && role._tag === 'Candidate' && currentTerm === m.term && !role.hasVoteOf(m.from)
      return !bringsNewTerm && !isNewVote
    }
    case 'AppendEntriesReply': {
      if (bringsNewTerm) return false
      const leadsInItsTerm = role._tag === 'Leader' && currentTerm === m.term
      if (!leadsInItsTerm) return true
      const isAwaited = m.re !== 0
      const raisesMatchIndex = m.success && m.matchIndex > (role.follower(m.from)?.matchIndex ?? 0)
      return !isAwaited && !raisesMatchIndex && !outlook.silenceMatters
    }
    case 'PreVote':
      return knowsLastTerm
    case 'PreVoteReply':
      return !bringsNewTerm
    case 'InstallSnapshot':
    case 'InstallSnapshotReply':
    case 'ReadIndex':
    case 'ReadIndexReply':
    case 'TimeoutNow':
    case 'Propose':
    case 'ProposeReply':
    case 'Ask':
    case 'Answer':
      return false
  }
}

/**
 * True if the search needs only one of several equal messages. That holds for an answer which is spent once it has
 * arrived. Its receiver has then counted the vote, or knows that its request is answered, because no follower of a
 * search is too full to answer. The receiver also knows the answer's term, unless a crash can make it forget that.
 */
export const onceIsEnough = (m: Message, receiver: SearchedHost, outlook: Outlook): boolean => {
  const keepsItsTerm = !outlook.crashes || m.term <= receiver.disk.currentTerm
  switch (m._tag) {
    case 'RequestVoteReply':
    case 'AppendEntriesReply':
      return !outlook.silenceMatters && keepsItsTerm
    case 'PreVoteReply':
      // A granted pre-vote counts again if the server asks again. A refusal only reports its term.
      return !m.voteGranted && keepsItsTerm
    case 'RequestVote':
    case 'PreVote':
    case 'AppendEntries':
    case 'InstallSnapshot':
    case 'InstallSnapshotReply':
    case 'ReadIndex':
    case 'ReadIndexReply':
    case 'TimeoutNow':
    case 'Propose':
    case 'ProposeReply':
    case 'Ask':
    case 'Answer':
      return false
  }
}

/**
 * True if the receiver's vote went to another candidate, or if this candidate has it or cannot use it any more. It does
 * not count that the receiver's log is ahead now, because a crash may take those entries away.
 */
const isVoteDecided = (
  { candidateId, term, to }: RequestVote,
  { votedFor }: Sure,
  { server: { role, currentTerm } }: SearchedHost,
): boolean => {
  if (votedFor === null) return false
  const awaitsVote = role._tag === 'Candidate' && currentTerm === term && !role.hasVoteOf(to)
  return votedFor !== candidateId || !awaitsVote
}

/** True if the follower has the message's entries, and the leader knows that. Only a new leader can remove them. */
const bringsNothing = (
  m: AppendEntries,
  { log, commitIndex }: Sure,
  { server: { role } }: SearchedHost,
  { silenceMatters }: Outlook,
): boolean => {
  const last = logIndex(m.prevLogIndex + m.entries.length)
  const hasEntries = log.termAt(last) === (m.entries.at(-1)?.term ?? m.prevLogTerm)
  const knowsCommit = commitIndex >= minIndex(m.leaderCommit, last)
  const isAnswerNeedless = role._tag !== 'Leader' || (m.seq === 0 && !silenceMatters && (role.follower(m.to)?.matchIndex ?? 0) >= last)
  return hasEntries && knowsCommit && isAnswerNeedless
}
