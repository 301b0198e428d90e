import type { TraceLine, TraceMessageOf } from '../line.js'
import { remembers } from './disk.js'
import { preVoted } from './elections.js'
import { lastIndex, lastTerm } from './log.js'
import { type Done, done, type ModelServer } from './model.js'
import { isStalled, lacksLeader } from './thesis.js'

/* The question before an election (thesis §9.6): how a server answers it, and which answers count. */

export const preVote = (server: ModelServer, rpc: TraceMessageOf<'PreVote'>, disk: string | null, line: TraceLine): Done => {
  const { at } = line
  const { id, currentTerm, log } = server
  const upToDate = rpc.lastLogTerm > lastTerm(log) || (rpc.lastLogTerm === lastTerm(log) && rpc.lastLogIndex >= lastIndex(log))
  const isVoting = server.role === 'Candidate' && !remembers(server.disk, currentTerm, id) && lacksLeader(server, at)
  const wouldVote = rpc.term > currentTerm && upToDate && !isStalled(server, at) && !isVoting
  const refusal = { _tag: 'PreVoteReply', from: id, to: rpc.from, re: rpc.seq, term: currentTerm, voteGranted: false } as const
  if (!wouldVote) return done([], null, refusal)
  // Not in the paper: two with equal logs ask to replace their leader. The first by name refuses, and counts the
  // question as a vote. In all other cases a follower gives up its own question.
  const isEqual = rpc.term === currentTerm + 1 && rpc.lastLogTerm === lastTerm(log) && rpc.lastLogIndex === lastIndex(log)
  if (isEqual && id < rpc.from && isAsking(server) && lacksLeader(server, at)) {
    const { actions } = preVoted(server, rpc.from, disk, line)
    return done(actions, null, { ...refusal, term: server.currentTerm })
  }
  if (server.role === 'Follower') server.preVotes = null
  return done([], null, { ...refusal, term: rpc.term, voteGranted: true })
}

/** True if it is one of the answers that an asking server waits for. */
export const isWanted = (server: ModelServer, { term, voteGranted }: TraceMessageOf<'PreVoteReply'>): boolean =>
  isAsking(server) && voteGranted && term === server.currentTerm + 1

const isAsking = ({ role, preVotes, leaderEndedAt }: ModelServer): boolean =>
  role === 'PreCandidate' || (role === 'Follower' && preVotes !== null && leaderEndedAt !== null)
