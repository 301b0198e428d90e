import { type Meaning, ranks } from './conditions.js'
import type { MessageSeq, NodeId } from './ids.js'
import { answers } from './rules/checkQuorum.js'
import { isCaughtUp } from './rules/membership.js'
import { voterSets } from './state/configuration.js'
import type { Progress } from './state/progress.js'
import { leads, type Server } from './state/server.js'

/* Not in the thesis: to whom a leader hands over (§3.10), and when. A log does not show whether a server can serve. */

/** A leader's knowledge about a follower beyond its log. */
export interface Fitness extends Pick<Meaning, 'rank' | 'stores'> {
  /** The number of slices in the state that its code lacks. */
  readonly missingSlices: number
  /** False if the leader knows of a cut between it and another voter, which could not follow it. */
  readonly reachesAll: boolean
  /** The number of entries that were committed a heartbeat ago, and that it has not applied. */
  readonly unapplied: number
  readonly electionPriority: number
}

/** A follower that reports nothing counts as this. */
export const fit: Fitness = { rank: ranks.wanted, stores: true, missingSlices: 0, reachesAll: true, unapplied: 0, electionPriority: 100 }

/** Negative if `a` would be the better leader. */
export const byFitness = (a: Fitness, b: Fitness): number =>
  a.rank - b.rank ||
  a.missingSlices - b.missingSlices ||
  Number(b.reachesAll) - Number(a.reachesAll) ||
  a.unapplied - b.unapplied ||
  b.electionPriority - a.electionPriority

const answering = (server: Server): ReadonlyArray<Progress> =>
  leads(server) ? server.role.followers.filter((follower) => answers(server, follower.id) && !follower.hasLost) : []

const answeringVoters = (server: Server): ReadonlyArray<Progress> => {
  const voters = voterSets(server.log.configuration).flat()
  return answering(server).filter(({ id }) => voters.includes(id))
}

/** A follower reports before it answers. So until its first answer in this term, it only seems to be fit. */
const hasAnswered = ({ answered }: Progress): boolean => answered.seq > 0

/** True while a voter of a new leader has neither answered, nor been silent for long enough to count as down. */
export const awaitsAnswers = (server: Server): boolean => !answeringVoters(server).every(hasAnswered)

/** A voter that could take over. */
export interface Successor extends Fitness, Pick<Progress, 'id' | 'matchIndex' | 'flow'> {}

/**
 * The voters that answer and can store their vote. The fittest is first, and of equal ones that with most of the log.
 */
export const successorsOf = (server: Server, fitnessOf: (id: NodeId) => Fitness): ReadonlyArray<Successor> => {
  const { log, commitIndex, settings } = server
  const judge = (follower: Progress): Successor => {
    const { id, matchIndex, flow } = follower
    const reported = fitnessOf(id)
    const unstored = isCaughtUp(follower, log, settings) ? 0 : commitIndex - matchIndex
    return { ...reported, id, matchIndex, flow, unapplied: Math.max(reported.unapplied, unstored) }
  }
  return answeringVoters(server)
    .filter(hasAnswered)
    .map(judge)
    .filter(({ stores }) => stores)
    .sort((a, b) => byFitness(a, b) || b.matchIndex - a.matchIndex)
}

/**
 * True if each follower that keeps up has answered a request after `since`, and knows that the whole log is committed.
 * Then none of them has a forwarded proposal whose outcome a new term would hide.
 */
export const areFollowersDrained = (server: Server, since: MessageSeq): boolean =>
  answering(server)
    .filter(({ flow }) => flow === 'Replicate')
    .every(({ answered, sentCommit, inflight }) => answered.seq > since && sentCommit === server.log.lastIndex && inflight.length === 0)
