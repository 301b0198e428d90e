import { anonymousVoters, isAnonymous, type Member, voterSets } from '../state/configuration.js'
import { byCodeUnit, type NodeId } from '../ids.js'
import type { RequestVote } from '../messages.js'
import { isQuorum } from '../quorum.js'
import type { Log } from '../state/log.js'
import type { ServerDraft } from '../state/server.js'

/** The common part of an election and of the question before it: the servers to ask, and the votes that are enough. */

/** Every other voter, sorted by name. */
export const rivals = ({ id, log }: ServerDraft): ReadonlyArray<NodeId> =>
  [...new Set(voterSets(log.configuration).flat())].filter((voter) => voter !== id).sort(byCodeUnit)

type LogEnd = Pick<RequestVote, 'lastLogIndex' | 'lastLogTerm'>

/**
 * §5.4.1: "If the logs have last entries with different terms, then the log with the later term is
 * more up-to-date. If the logs end with the same term, then whichever log is longer is more up-to-date."
 */
export const isUpToDate = ({ lastTerm, lastIndex }: Log, { lastLogTerm, lastLogIndex }: LogEnd): boolean =>
  lastLogTerm !== lastTerm ? lastLogTerm > lastTerm : lastLogIndex >= lastIndex

/** Logs that end in the same entry are identical (§5.3). */
export const isEqualLog = ({ lastTerm, lastIndex }: Log, { lastLogTerm, lastLogIndex }: LogEnd): boolean =>
  lastLogTerm === lastTerm && lastLogIndex === lastIndex

/**
 * "If votes received from majority of servers: become leader." The first leader of a cluster needs every vote too, and
 * then a vote counts only if its data directory is known.
 */
export const isElected = (server: ServerDraft, votes: ReadonlyArray<Member>): boolean => {
  const { configuration } = server.log
  const isFirst = isFirstElection(server)
  const voted = (id: NodeId): boolean => votes.some((vote) => vote.id === id && (!isFirst || vote.incarnation !== null))
  return isQuorum(voterSets(configuration), voted) && (!isFirst || anonymousVoters(configuration).every(voted))
}

/**
 * Not in the paper. In a cluster that was made with data directories, the first leader needs the vote of every voter.
 * It records their incarnations in its first entry (docs/inside/design.md). A server whose log lacks that entry cannot
 * distinguish a voter that lost its disk from a voter that never had a log. But a candidate that lacks the entry needs
 * every vote, and a voter that has it refuses: its log is more up-to-date. A voter that the operator has named as lost
 * needs not vote (lostVoters.ts).
 */
export const isFirstElection = ({ incarnation, log }: ServerDraft): boolean => incarnation !== null && isAnonymous(log.configuration)
