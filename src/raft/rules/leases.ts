import type { Decision, Decisions } from '../decision.js'
import { type LogIndex, messageSeq } from '../ids.js'
import { quorumValue } from '../quorum.js'
import { voterSets } from '../state/configuration.js'
import type { Settings } from '../settings.js'
import { type LeaderDraft, leads, type Server, type ServerDraft } from '../state/server.js'
import { armElectionTimer, armHeartbeat } from './shared.js'
import { questionsOf, refuseQuestions } from './followerReads.js'
import { answerRead } from './leaderReads.js'

/**
 * Leases (thesis §6.4.1): a leader that a majority has just answered is still the leader for a while, because those
 * servers elect no other within the minimum election timeout (§4.2.3). So it may answer without asking them. This is
 * safe only if no clock runs faster than another by more than `maxClockDrift`.
 */

/** Pauses up to this length need no event `Paused`, because a lease is shorter by this time. */
export const unnoticedPauseMs = ({ electionTimeoutMs }: Pick<Settings, 'electionTimeoutMs'>): number =>
  Math.floor(electionTimeoutMs.min / 10)

/**
 * The index that a state machine must have applied to answer a present reader at once; null without a lease. The lease
 * counts from the time at which the answered requests were sent: the followers heard the leader no earlier.
 */
export const leaseIndex = (server: Server, at: number): LogIndex | null => {
  const { id, role, settings, log, commitIndex, currentTerm } = server
  // A server that was asked to stand gets votes even if the voters hear this leader (§3.10).
  if (settings.leases === null || role._tag !== 'Leader' || role.hasToldToStand) return null
  const { followers, leaseAfter } = role
  const sentAt = (voter: string): number => {
    const answered = followers.find((follower) => follower.id === voter)?.answered
    return answered !== undefined && answered.seq > leaseAfter ? answered.sentAt : -Infinity
  }
  const quorumSentAt = quorumValue(voterSets(log.configuration), (voter) => (voter === id ? at : sentAt(voter)))
  const lastsMs = settings.electionTimeoutMs.min * (1 - settings.leases.maxClockDrift) - unnoticedPauseMs(settings)
  const isValid = at < quorumSentAt + lastsMs && log.termAt(commitIndex) === currentTerm
  return isValid ? commitIndex : null
}

/**
 * The process was paused, and its clock may have stopped too. So no answer to an earlier message counts for a lease,
 * and the reads in flight are refused. The timers begin again, because messages that have already arrived come first.
 * But a lag has stretched the election timer for that, and stalls that recur would put off the election for ever.
 */
export const paused = (server: ServerDraft): Decisions => {
  if (leads(server)) {
    const lost = server.role.reads.map((read): Decision => answerRead(server, read, null))
    dropLease(server, server.counters.messages)
    return [armHeartbeat(server), ...lost]
  }
  const { role } = server
  const armed = server.lagMs === undefined ? [armElectionTimer(server)] : []
  if (role._tag !== 'Follower' || role.question === undefined) return armed
  server.role = role.asking()
  return [...armed, ...refuseQuestions(questionsOf(role), null)]
}

const dropLease = (leader: LeaderDraft, leaseAfter: number): void => {
  const { role } = leader
  if (role.reads.length > 0) leader.role = role.withReads([])
  if (leaseAfter > role.leaseAfter) leader.role = leader.role.withLeaseAfter(messageSeq(leaseAfter))
}
