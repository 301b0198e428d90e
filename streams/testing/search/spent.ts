import type { Recovered } from '../../../src/raft/state/server.js'
import { logIndex, minIndex } from '../../../src/raft/ids.js'
import type { AppendEntries, Message, RequestVote } from '../../../src/raft/messages.js'
import type { Site } from './site.js'

/** The possible rest of the search. */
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
const sureOf = ({ server, disk }: Site, { crashes }: Outlook): Sure => (crashes ? disk : server)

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
export const isSpent = (m: Message, receiver: Site, sender: Site, outlook: Outlook): boolean => {
  const sure = sureOf(receiver, outlook)
  const { role, currentTerm } = receiver.server
  const knowsLastTerm = sureOf(sender, outlook).currentTerm >= outlook.lastTerm
  /** Before its next election it asks for votes, and a leader's message in this term makes it a follower again. */
  const mayAsk = receiver.server.settings.preVote && m.term < outlook.lastTerm
  switch (m._tag) {
    case 'RequestVote':
      return knowsLastTerm && (m.term < sure.currentTerm || (m.term === sure.currentTerm && isDecided(m, sure, sender)))
    case 'AppendEntries':
      return knowsLastTerm && (m.term < sure.currentTerm || (m.term === sure.currentTerm && !mayAsk && isOld(m, sure, sender, outlook)))
    case 'RequestVoteReply': {
      const counts = m.voteGranted && role._tag === 'Candidate' && currentTerm === m.term && !role.hasVoteOf(m.from)
      return m.term <= sure.currentTerm && !counts
    }
    case 'AppendEntriesReply': {
      if (m.term > sure.currentTerm) return false
      if (role._tag !== 'Leader' || currentTerm !== m.term) return true
      const isNew = m.success && m.matchIndex > (role.follower(m.from)?.matchIndex ?? 0)
      return m.re === 0 && !isNew && !outlook.silenceMatters
    }
    case 'PreVote':
      return knowsLastTerm
    case 'PreVoteReply':
      return m.term <= sure.currentTerm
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
 * True if one of several equal messages is as good as all: an answer that is spent once it has arrived. Then a vote is
 * counted, a request is answered (no follower is ever so full here that it would not be), and a newer term is known, if
 * no crash can take that back.
 */
export const onceIsEnough = (m: Message, receiver: Site, outlook: Outlook): boolean => {
  switch (m._tag) {
    case 'RequestVoteReply':
    case 'AppendEntriesReply':
      return !outlook.silenceMatters && (!outlook.crashes || m.term <= receiver.disk.currentTerm)
    case 'PreVoteReply':
      // A vote before the election counts again if the server asks again. A refusal reports its term, once.
      return !m.voteGranted && (!outlook.crashes || m.term <= receiver.disk.currentTerm)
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
 * True if the vote went to another candidate, or if the candidate has it or can use it no more. A log that is ahead now
 * is no reason: a crash may take that away.
 */
const isDecided = ({ candidateId, term, to }: RequestVote, { votedFor }: Sure, { server: { role, currentTerm } }: Site): boolean =>
  votedFor !== null && (votedFor !== candidateId || role._tag !== 'Candidate' || currentTerm !== term || role.hasVoteOf(to))

/**
 * True if the follower has all its entries and its leader knows that: only a newer leader could take them away again.
 */
const isOld = (m: AppendEntries, { log, commitIndex }: Sure, { server: { role } }: Site, { silenceMatters }: Outlook): boolean => {
  const last = logIndex(m.prevLogIndex + m.entries.length)
  const isHere =
    log.termAt(last) === (m.entries[m.entries.length - 1]?.term ?? m.prevLogTerm) && commitIndex >= minIndex(m.leaderCommit, last)
  const isKnown = role._tag !== 'Leader' || (m.seq === 0 && !silenceMatters && (role.follower(m.to)?.matchIndex ?? 0) >= last)
  return isHere && isKnown
}
