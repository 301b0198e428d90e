import type { TraceLine, TraceMessage } from '../line.js'
import { isMajority, voterLists } from './log.js'
import { type Done, done, type ModelServer } from './model.js'
import { must } from './must.js'

/*
 * The parts of Ongaro's thesis that are not in Figure 2: the leader that steps down when no quorum answers (§6.2), and
 * the servers that stick to a leader that they hear (§4.2.3).
 */

/** The last time at which the leader had heard a majority of each list of voters. */
const quorumHeardAt = ({ id, log, heardAt }: ModelServer, at: number): number => {
  const times = [at, ...heardAt.values()].sort((a, b) => b - a)
  return times.find((time) => isMajority(voterLists(log), (voter) => voter === id || (heardAt.get(voter) ?? -1) >= time)) ?? 0
}

/** A leader whose process has ended is heard no more, except by a server that has promised it a lease. */
export const hearsLeader = (server: ModelServer, at: number): boolean => {
  if (server.role !== 'Leader' && server.leaderEndedAt !== null && !server.settings.leases) return false
  const since = server.role === 'Leader' ? quorumHeardAt(server, at) : server.heardLeaderAt
  return since !== null && at - since < server.settings.min + 3 * (server.lagMs ?? 0)
}

/** Not in the paper: its leader's process ended less than the longest election timeout ago. */
export const lacksLeader = ({ leaderEndedAt, settings, lagMs }: ModelServer, at: number): boolean =>
  leaderEndedAt !== null && at - leaderEndedAt < settings.max + 6 * (lagMs ?? 0)

/**
 * The refusal of a server that keeps to its leader; null if it does not. A leader that asks for votes has stepped down,
 * and the trace says whether its follower concludes that.
 */
export const stuck = (server: ModelServer, message: TraceMessage, line: TraceLine): Done | null => {
  const { at, after } = line
  if (message._tag !== 'RequestVote' && message._tag !== 'PreVote') return null
  if (message.from === server.heardLeader && (agrees(line) || after.currentTerm > server.currentTerm)) return null
  if (message.term <= server.currentTerm || !hearsLeader(server, at)) return null
  if (message._tag === 'RequestVote' && (message.transfer || !server.settings.checkQuorum)) return null
  return done([], null, {
    _tag: message._tag === 'PreVote' ? 'PreVoteReply' : 'RequestVoteReply',
    from: server.id,
    to: message.from,
    re: message.seq,
    term: server.currentTerm,
    voteGranted: false,
  })
}

/** True if the server says in this line that it would vote. */
const agrees = ({ send }: TraceLine): boolean => send.some(({ message }) => message._tag === 'PreVoteReply' && message.voteGranted)

/** A message about a term that its sender has not entered. */
export const isOfNextTerm = (message: TraceMessage): boolean =>
  message._tag === 'PreVote' || (message._tag === 'PreVoteReply' && message.voteGranted)

/** True if its disk hangs: the oldest write takes too long. */
export const isStalled = ({ disk, settings }: ModelServer, at: number): boolean =>
  disk.pending.some(({ askedAt }) => at - askedAt > settings.diskStallMs)

/** A heartbeat is due: a leader sends none if no quorum has answered for the longest election timeout. */
export const heartbeatDue = (server: ModelServer, { at, after, send }: TraceLine): void => {
  if (server.role !== 'Leader') return
  const alone = voterLists(server.log).every((voters) => voters.every((voter) => voter === server.id))
  const cutOff = server.settings.checkQuorum && at - quorumHeardAt(server, at) > server.settings.max + 6 * (server.lagMs ?? 0)
  const lost = cutOff || (isStalled(server, at) && !alone)
  const beats = send.some(({ message }) => message._tag === 'AppendEntries')
  must(!lost || !beats, 'it sends heartbeats, and no quorum answers them, or its disk hangs')
  if (after.role !== 'Leader') {
    must(lost, 'it steps down, and a quorum and its disk answer it')
    server.role = 'Follower'
  }
}
