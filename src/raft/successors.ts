import type { MessageSeq, NodeId } from './ids.js'
import { isSilent } from './rules/checkQuorum.js'
import { isCaughtUp } from './rules/membership.js'
import { voterSets } from './state/configuration.js'
import type { Progress } from './state/progress.js'
import { leads, type Server } from './state/server.js'

/* Not in the thesis: to whom a leader hands over (§3.10), and when. A log does not show whether a server can serve. */

/** What a follower reports about itself. */
export interface Fitness {
  /** The number of slices in the state that its code lacks. */
  readonly missingSlices: number
  /** The number of entries that were committed a heartbeat ago, and that it has not applied. */
  readonly unapplied: number
  readonly electionPriority: number
}

/** A follower that reports nothing counts as this. So one of a former release stays eligible. */
export const fit: Fitness = { missingSlices: 0, unapplied: 0, electionPriority: 100 }

/** Negative if `a` would be the better leader. */
export const byFitness = (a: Fitness, b: Fitness): number =>
  a.missingSlices - b.missingSlices || a.unapplied - b.unapplied || b.electionPriority - a.electionPriority

const answering = (server: Server): ReadonlyArray<Progress> =>
  leads(server) ? server.role.followers.filter((follower) => !isSilent(follower) && !follower.hasLost) : []

/** The fittest voter that answers, and of equal ones that with most of the log. Null if there is none. */
export const bestSuccessor = (server: Server, fitnessOf: (id: NodeId) => Fitness): NodeId | null => {
  const { log, commitIndex, settings } = server
  const voters = voterSets(log.configuration).flat()
  const judge = (follower: Progress): Fitness => {
    const reported = fitnessOf(follower.id)
    const unstored = isCaughtUp(follower, log, settings) ? 0 : commitIndex - follower.matchIndex
    return { ...reported, unapplied: Math.max(reported.unapplied, unstored) }
  }
  const candidates = answering(server).filter(({ id }) => voters.includes(id))
  return candidates.sort((a, b) => byFitness(judge(a), judge(b)) || b.matchIndex - a.matchIndex)[0]?.id ?? null
}

/**
 * True if each follower that keeps up has answered a request after `since`, and knows that the whole log is committed.
 * Then none of them has a forwarded proposal whose outcome a new term would hide.
 */
export const areFollowersSettled = (server: Server, since: MessageSeq): boolean =>
  answering(server)
    .filter(({ flow }) => flow === 'Replicate')
    .every(({ answered, sentCommit, inflight }) => answered.seq > since && sentCommit === server.log.lastIndex && inflight.length === 0)
