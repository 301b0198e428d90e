import type { TraceLine, TraceMessage, TraceMessageOf } from '../line.js'
import { durableIndex } from './disk.js'
import {
  changed,
  configurationAt,
  configurationIndex,
  entryAt,
  isMember,
  lastIndex,
  lastTerm,
  type LogChange,
  type ModelLog,
  termAt,
  voterLists,
  votersOf,
} from './log.js'
import { type Done, done, type ModelServer } from './model.js'
import { must } from './must.js'

/*
 * The boxes "RequestVote RPC" and "AppendEntries RPC" of Figure 2: the rules of the receiver, and how senders handle
 * the answers. The term rule ran before.
 */

export const requestVote = (server: ModelServer, rpc: TraceMessageOf<'RequestVote'>, { after }: TraceLine): Done => {
  const { id, currentTerm, log } = server
  // 2. "If votedFor is null or candidateId, and candidate's log is at least as up-to-date as receiver's log, grant
  // vote."
  const free = server.votedFor === null || server.votedFor === rpc.candidateId
  const upToDate = rpc.lastLogTerm > lastTerm(log) || (rpc.lastLogTerm === lastTerm(log) && rpc.lastLogIndex >= lastIndex(log))
  // 1. "Reply false if term < currentTerm."
  const voteGranted = rpc.term === currentTerm && free && upToDate
  if (voteGranted) server.votedFor = rpc.candidateId
  // A follower that votes gives up its own question.
  if (voteGranted && server.role === 'Follower') server.preVotes = null
  // Not in the paper: a server that refuses a voter whom it does not know may ask before its next election.
  const mayYield = !voteGranted && upToDate && !voterLists(log).flat().includes(rpc.from)
  if (mayYield && after.role === 'PreCandidate' && (server.role === 'Follower' || server.role === 'Candidate')) {
    server.role = 'PreCandidate'
    server.preVotes = new Map()
  }
  return done(['HandleRequestVoteRequest'], null, {
    _tag: 'RequestVoteReply',
    from: id,
    to: rpc.from,
    re: rpc.seq,
    term: currentTerm,
    voteGranted,
  })
}

export const requestVoteReply = (
  { role, currentTerm }: ModelServer,
  { term, voteGranted }: TraceMessageOf<'RequestVoteReply'>,
): { readonly actions: ReadonlyArray<string>; readonly granted: boolean } => ({
  actions: [term < currentTerm ? 'DropStaleResponse' : 'HandleRequestVoteResponse'],
  granted: role === 'Candidate' && term === currentTerm && voteGranted,
})

/**
 * The receiver may go one of two ways, and the trace says which. A full receiver takes only entries that it has, and
 * its answer says so (docs/inside/divergences.md). It may acknowledge as much of a heartbeat's match as it likes, if
 * that is on its disk. A commit notice has the number 0, and gets no answer.
 */
export const appendEntries = (server: ModelServer, rpc: TraceMessageOf<'AppendEntries'>, line: TraceLine): Done => {
  const actions = ['HandleAppendEntriesRequest']
  const answer = { _tag: 'AppendEntriesReply', from: server.id, to: rpc.from, re: rpc.seq, term: server.currentTerm } as const
  const refusal: TraceMessage = { ...answer, success: false, matchIndex: 0, conflict: null }
  // 1. "Reply false if term < currentTerm."
  if (rpc.term < server.currentTerm) return done(actions, null, refusal)
  must(server.role !== 'Leader', 'two lead in one term')
  server.role = 'Follower'
  hearLeader(server, rpc, line.at)

  // 2. "Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm."
  const { log } = server
  const matches = rpc.prevLogIndex < log.baseIndex || termAt(log, rpc.prevLogIndex) === rpc.prevLogTerm
  // Not in the paper: a server that draws its terms asks for its last committed entry and all later ones. It may do so
  // although the terms match.
  const again = { term: null, index: Math.max(server.commitIndex, log.baseIndex + 1) }
  const said = line.send.map(({ message }) => message).find((message) => message._tag === 'AppendEntriesReply')
  if (server.settings.drawsTerms && (!matches || (said?.success === false && rpc.prevLogIndex >= again.index)))
    return done(actions, null, { ...refusal, conflict: again })
  if (!matches) return done(actions, null, { ...refusal, conflict: conflictAt(log, rpc.prevLogIndex) })

  if (server.settings.oneWayCommits && rpc.seq === 0 && rpc.entries.length === 0) {
    learnCommit(server, null, rpc.leaderCommit, rpc.prevLogIndex, line)
    return done(actions)
  }
  must(said?.success === true, 'it does not say that its log matches')
  const offered = rpc.prevLogIndex + rpc.entries.length
  const takes = said.matchIndex === offered
  const lastNew = takes ? offered : Math.max(rpc.prevLogIndex, said.matchIndex)
  const has = (index: number): boolean => termAt(log, index) === rpc.entries[index - rpc.prevLogIndex - 1]?.term
  const bound = lastNew > rpc.prevLogIndex && has(lastNew) ? lastNew : Math.min(rpc.prevLogIndex, durableIndex(server.disk))
  if (!takes) must(said.matchIndex <= bound, 'it acknowledges more than is on its disk')

  // 3. and 4. "If an existing entry conflicts with a new one, delete the existing entry and all that follow it";
  // "append any new entries".
  const conflicts = (i: number): boolean => {
    const index = rpc.prevLogIndex + 1 + i
    return index > log.baseIndex && termAt(log, index) !== rpc.entries[i]!.term
  }
  const first = takes ? rpc.entries.findIndex((_, i) => conflicts(i)) : -1
  const change = first < 0 ? null : ({ _tag: 'Entries', from: rpc.prevLogIndex + 1 + first, entries: rpc.entries.slice(first) } as const)
  must(change === null || change.from > server.commitIndex, 'what is committed would be deleted')

  learnCommit(server, change, rpc.leaderCommit, lastNew, line)
  // Not in the paper: it names a commit of this term that the request does not know.
  const { commitIndex, settings } = server
  const isAhead = settings.drawsTerms && commitIndex > rpc.leaderCommit && termAt(log, commitIndex) === rpc.term
  const conflict = isAhead ? { term: rpc.term, index: commitIndex } : null
  return done(actions, change, { ...answer, success: true, matchIndex: said.matchIndex, conflict })
}

/** 5. "If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)." */
const learnCommit = (server: ModelServer, change: LogChange | null, leaderCommit: number, lastNew: number, line: TraceLine): void => {
  const waits = line.after.commitIndex === server.commitIndex && mayStayElectable(server, change, leaderCommit)
  if (!waits) server.commitIndex = Math.max(server.commitIndex, Math.min(leaderCommit, lastNew))
}

/** A server need not learn that it has lost its vote, while no entry of the last term in its log is committed. */
const mayStayElectable = (server: ModelServer, change: LogChange | null, leaderCommit: number): boolean => {
  const { id, incarnation, commitIndex } = server
  if (leaderCommit <= commitIndex) return false
  const log = change === null ? server.log : changed(server.log, change)
  const latest = configurationIndex(log)
  const votesAt = (index: number): boolean =>
    votersOf(configurationAt(log, index)).some((voter) => voter.id === id && [null, incarnation].includes(voter.incarnation ?? null))
  const isDemoted = commitIndex < latest && latest <= leaderCommit && votesAt(latest - 1) && !votesAt(latest)
  return isDemoted && (termAt(log, leaderCommit) ?? Infinity) < lastTerm(log)
}

/** §5.3: "the follower can include the term of the conflicting entry and the first index it stores for that term". */
const conflictAt = (log: ModelLog, prevLogIndex: number): { readonly term: number | null; readonly index: number } => {
  const term = termAt(log, prevLogIndex)
  if (term === null) return { term, index: lastIndex(log) + 1 }
  let index = prevLogIndex
  while (entryAt(log, index - 1)?.term === term) index--
  return { term, index: Math.max(index, log.baseIndex + 1) }
}

/**
 * "If successful: update nextIndex and matchIndex for follower." A match beyond the leader's own log is not believed.
 */
export const appendEntriesReply = (server: ModelServer, reply: TraceMessageOf<'AppendEntriesReply'>, { at }: TraceLine): Done => {
  const { role, currentTerm, log, matchIndex } = server
  if (reply.term < currentTerm) return done(['DropStaleResponse'])
  heard(server, reply, at)
  const isFollower = isMember(configurationAt(log, lastIndex(log)), reply.from)
  if (role === 'Leader' && isFollower && reply.success && reply.matchIndex <= lastIndex(log)) {
    const known = matchIndex.get(reply.from) ?? 0
    server.matchIndex = new Map([...matchIndex, [reply.from, Math.max(known, reply.matchIndex)]])
  }
  return done(['HandleAppendEntriesResponse'])
}

export const hearLeader = (server: ModelServer, { leaderId }: TraceMessageOf<'AppendEntries' | 'InstallSnapshot'>, at: number): void => {
  server.heardLeaderAt = at
  server.heardLeader = leaderId
  server.leaderEndedAt = null
}

/** A leader has heard a follower, whatever the answer was. */
export const heard = (server: ModelServer, { from, term }: TraceMessage, at: number): void => {
  if (server.role === 'Leader' && term === server.currentTerm && server.heardAt.has(from))
    server.heardAt = new Map([...server.heardAt, [from, at]])
}
