import type { TraceMessage, TraceMessageOf } from '../line.js'
import { durableIndex, once, remembers } from './disk.js'
import { entryAt, isSame, lastIndex, lastTerm, type ModelLog, termAt, voterLists } from './log.js'
import type { ModelServer } from './model.js'
import { must } from './must.js'
import { isOfNextTerm } from './thesis.js'

/**
 * Checks that a server in this state may send that message once the writes up to `after` are done; null: at once. The
 * state is that after the step.
 */
export const maySend = (server: ModelServer, message: TraceMessage, after: number | null): void => {
  const { id, role, currentTerm, log, commitIndex } = server
  must(message.from === id && message.to !== id, `it sends in the name of ${message.from} to ${message.to}`)
  const isOfAnother = isOfNextTerm(message) ? message.term <= currentTerm : message.term !== currentTerm
  must(!isOfAnother, `it sends term ${message.term} and is in ${currentTerm}`)
  const disk = once(server.disk, after)
  switch (message._tag) {
    case 'RequestVote':
      must(role === 'Candidate' && message.candidateId === id, 'it asks for votes and is not a candidate')
      must(message.transfer === server.isAskedToStand, 'it says falsely whether its leader has told it to stand')
      must(isOwnLog(log, message), 'it asks for votes with a log that is not its own')
      must(remembers(disk, currentTerm, id), 'it asks for votes before its own is on disk')
      return
    case 'PreVote':
      must(
        (role === 'PreCandidate' || (role === 'Follower' && server.leaderEndedAt !== null)) && message.candidateId === id,
        'it asks for votes before an election that it does not think of',
      )
      must(message.term === currentTerm + 1, 'it asks for votes in another term than its next')
      must(isOwnLog(log, message), 'it asks for votes with a log that is not its own')
      return
    case 'PreVoteReply':
      return
    case 'RequestVoteReply':
      must(!message.voteGranted || remembers(disk, currentTerm, message.to), 'it grants a vote that is not on disk')
      return
    case 'AppendEntries': {
      const { leaderId, prevLogIndex, prevLogTerm, entries, leaderCommit } = message
      must(role === 'Leader' && leaderId === id, 'it sends entries and does not lead')
      must(termAt(log, prevLogIndex) === prevLogTerm, `its entry ${prevLogIndex} is not of term ${prevLogTerm}`)
      entries.forEach((entry, i) => {
        must(isSame(entry, entryAt(log, prevLogIndex + 1 + i)), `it sends another entry ${prevLogIndex + 1 + i} than its log has`)
      })
      must(leaderCommit <= commitIndex, `it sends commit index ${leaderCommit} and its own is ${commitIndex}`)
      return
    }
    case 'InstallSnapshot': {
      const { leaderId, lastIncludedIndex, lastIncludedTerm } = message
      must(role === 'Leader' && leaderId === id, 'it sends a snapshot and does not lead')
      must(lastIncludedIndex <= log.baseIndex, `it sends a snapshot of ${lastIncludedIndex}, and its log begins after ${log.baseIndex}`)
      must(lastIncludedIndex < log.baseIndex || lastIncludedTerm === log.baseTerm, `its snapshot is not of term ${lastIncludedTerm}`)
      return
    }
    case 'TimeoutNow':
      return maySendTimeoutNow(server, message)
    case 'InstallSnapshotReply':
      must(message.matchIndex <= durableIndex(disk), 'it says that a snapshot is installed that is not on its disk')
      return
    case 'AppendEntriesReply':
      must(!message.success || message.matchIndex <= durableIndex(disk), 'it acknowledges more than is on its disk')
      return
    case 'ReadIndex':
      must(role === 'Follower', 'it asks for an index to read from and does not follow')
      return
    case 'Propose':
      must(role === 'Follower', 'it forwards proposals and does not follow')
      return
    case 'ProposeReply':
      must(role === 'Leader', 'it answers proposals and does not lead')
      return
    case 'ReadIndexReply':
      must(message.index === null || role === 'Leader', 'it says from which index on may be read and does not lead')
      return
  }
}

const isOwnLog = (log: ModelLog, { lastLogIndex, lastLogTerm }: TraceMessageOf<'RequestVote' | 'PreVote'>): boolean =>
  lastLogIndex === lastIndex(log) && lastLogTerm === lastTerm(log)

const maySendTimeoutNow = (server: ModelServer, { leaderId, to }: TraceMessageOf<'TimeoutNow'>): void => {
  const { id, role, matchIndex, log } = server
  must((role === 'Leader' || hasResigned(server)) && leaderId === id, 'it tells a server to stand and does not lead')
  if (role === 'Leader')
    must((matchIndex.get(to) ?? 0) === lastIndex(log), `it tells ${to} to stand, and does not know that ${to} has its whole log`)
}

/** A leader without a vote has committed its own removal, and stepped down (§6). It may name a successor. */
const hasResigned = ({ id, role, votedFor, log }: ModelServer): boolean =>
  role === 'Follower' && votedFor === id && !voterLists(log).some((voters) => voters.includes(id))
