import type { Decisions } from '../decision.js'
import { type LogIndex, messageSeq } from '../ids.js'
import { quorumValue } from '../quorum.js'
import { voterSets } from '../state/configuration.js'
import type { Settings } from '../settings.js'
import { leads, type Server, type ServerDraft } from '../state/server.js'
import { armElectionTimer, armHeartbeat } from './shared.js'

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
 * whatever the lag. The reads in flight go on, because they wait for a majority, and that rests on no clock.
 *
 * The timers begin again, because messages that have already arrived come first. But a lag has allowed for that, and
 * stalls that recur would put off the election or the heartbeat for ever. An announced pause stands for a heartbeat.
 */
export const paused = (server: ServerDraft, isAnnounced: boolean): Decisions => {
  if (!leads(server)) return server.lagMs === undefined ? [armElectionTimer(server)] : []
  const { messages } = server.counters
  if (messages > server.role.leaseAfter) server.role = server.role.withLeaseAfter(messageSeq(messages))
  return server.lagMs === undefined || isAnnounced ? [armHeartbeat(server)] : []
}
