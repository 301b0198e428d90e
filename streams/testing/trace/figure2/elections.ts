import type { TraceEventOf, TraceLine, TraceMessageOf } from '../line.js'
import { configurationAt, configurationIndex, diskNameOf, isMajority, lastIndex, voterLists, votersOf } from './log.js'
import { type Done, done, type Model, type ModelServer } from './model.js'
import { must } from './must.js'
import { hearsLeader, lacksLeader } from './thesis.js'

/* Who stands for election, and when (§5.2; thesis §3.10, §9.6). */

/**
 * Not in the paper: a follower need not wait for its timeout if it knows that the process has ended for which it waits.
 * That is its leader, or else its candidate, or else any voter.
 */
export const leaderEnded = (server: ModelServer, line: TraceLine, { peer }: TraceEventOf<'Ended'>): Done => {
  const awaited = server.heardLeader ?? server.votedFor
  const waits = awaited === null ? voterLists(server.log).flat().includes(peer) : awaited === peer
  if (server.role !== 'Follower' || !waits || !server.settings.preVote) return done()
  server.leaderEndedAt = line.at
  server.preVotes = null
  return electionTimedOut(server, line)
}

/** "If election timeout elapses: start new election." The old timer has no effect if it was armed again meanwhile. */
export const electionTimedOut = (server: ModelServer, line: TraceLine): Done => {
  const { after, send, at } = line
  const asks = send.some(({ message }) => message._tag === 'PreVote')
  if (after.currentTerm === server.currentTerm && !asks) return done()
  mayStand(server)
  if (!server.settings.preVote && server.role !== 'PreCandidate') return stand(server, line)
  must(server.leaderEndedAt === null || !hearsLeader(server, at), 'it asks for votes, and has promised its leader a lease')
  // The question changes no role if the leader's process has ended.
  if (server.role !== 'Follower' || !lacksLeader(server, at)) server.role = 'PreCandidate'
  server.preVotes = new Map()
  return preVoted(server, server.id, server.incarnation, line)
}

/** A vote before the election. With enough of them, the server stands. */
export const preVoted = (server: ModelServer, voter: string, disk: string | null, line: TraceLine): Done => {
  server.preVotes = new Map([[voter, disk], ...(server.preVotes ?? [])])
  return isElected(server, server.preVotes) ? stand(server, line) : done()
}

/**
 * Thesis §3.10. Only the leader of this term may have a follower stand without an election timeout. The trace says
 * whether the follower obeys: it may not have heard of that leader.
 */
export const timeoutNow = (model: Model, server: ModelServer, message: TraceMessageOf<'TimeoutNow'>, line: TraceLine): Done => {
  if (line.after.currentTerm === server.currentTerm) return done()
  must(message.term === server.currentTerm, 'it stands at the word of a leader of another term')
  must(model.elected.get(message.term) === message.from, 'it stands at the word of a server that does not lead')
  must(server.role === 'Follower', 'it stands at the word of a leader and does not follow')
  mayStand(server)
  return stand(server, line, true)
}

const mayStand = (server: ModelServer): void => {
  must(server.role !== 'Leader', 'a leader does not stand for election')
  must(server.isHeld !== true, 'it stands while it is held')
  // "A server that is not part of its own latest configuration should still start new elections, as it might still be
  // needed until the Cnew entry is committed" (thesis §4.2.2). The configuration before the latest one is committed.
  const { log, commitIndex, id, incarnation } = server
  const configurations = [lastIndex(log), commitIndex, Math.max(commitIndex, configurationIndex(log) - 1)].map((index) =>
    configurationAt(log, index),
  )
  must(
    configurations.some((it) => votersOf(it).some((voter) => voter.id === id && [null, incarnation].includes(voter.incarnation ?? null))),
    'one who has no vote, or who lost its disk, does not stand for election',
  )
}

/** "Increment currentTerm". Not in the paper: a server that draws its terms adds 1 to 4,096. */
const stand = (server: ModelServer, { after }: TraceLine, isAskedToStand = false): Done => {
  const step = server.settings.drawsTerms ? after.currentTerm - server.currentTerm : 1
  must(step >= 1 && step <= 4_096, `it adds ${step} to its term`)
  server.isAskedToStand = isAskedToStand
  server.currentTerm += step
  server.votersVersion = Infinity
  server.votedFor = server.id
  server.heardLeader = null
  server.role = 'Candidate'
  server.votes = new Map()
  return done(['Timeout'])
}

/** A majority of each list, and every voter whose disk is not named yet. Later, a vote counts only with its disk. */
export const isElected = ({ incarnation, log }: ModelServer, votes: ReadonlyMap<string, string | null>): boolean =>
  isMajority(voterLists(log), (id) => votes.has(id)) &&
  (incarnation === null || voterLists(log).every((voters) => voters.every((id) => diskNameOf(log, id) !== null || votes.has(id))))
