import type { NodeId } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import { quorumValue } from '../quorum.js'
import { voterSets } from '../state/configuration.js'
import type { Progress } from '../state/progress.js'
import { type LeaderDraft, leads, type ServerDraft } from '../state/server.js'

/**
 * Thesis §6.2: "a leader … steps down if an election timeout elapses without a successful round of heartbeats to a
 * majority of its cluster". Thesis §4.2.3: a server that hears its leader elects no other.
 */

/** The last time at which the leader had heard a majority of each voter set. It always hears itself. */
const quorumHeardAt = ({ id, role, log }: LeaderDraft, at: number): number =>
  quorumValue(voterSets(log.configuration), (voter) => (voter === id ? at : (role.follower(voter)?.heardAt ?? 0)))

/** True if the leader must step down: it may be cut off, and the others may have elected another. */
export const hasLostQuorum = (leader: LeaderDraft, at: number): boolean =>
  leader.settings.checkQuorum && at - quorumHeardAt(leader, at) > timeoutsOf(leader).max

/**
 * True if this server heard its leader within the minimum election timeout, or leads and heard a quorum within it. No
 * server that follows the same leader has timed out by then. A leader whose process has ended is heard no more. With
 * leases it is, because the server promised it that time (leases.ts).
 */
export const hearsLeader = (server: ServerDraft, at: number): boolean => {
  const { min } = timeoutsOf(server)
  if (leads(server)) return at - quorumHeardAt(server, at) < min
  const { heardLeaderAt, leaderEndedAt } = server.counters
  if (leaderEndedAt !== null && server.settings.leases === null) return false
  return heardLeaderAt !== null && at - heardLeaderAt < (leaderEndedAt === null ? min : server.settings.electionTimeoutMs.min)
}

/**
 * True if the leader's process has ended, for as long as an election timeout may last. After that, the timeouts decide.
 * Otherwise a server whose connections alone were refused would ask for ever. A lag stretches that time, because a busy
 * server learns of the end late.
 */
export const lacksLeader = (server: ServerDraft, at: number): boolean => {
  const { leaderEndedAt } = server.counters
  return leaderEndedAt !== null && at - leaderEndedAt < timeoutsOf(server).max
}

/** Notes that this follower has answered the leader. */
export const heard = (progress: Progress, at: number): Progress => (progress.heardAt === at ? progress : progress.with({ heardAt: at }))

/** The same, for an answer from `from`. */
export const hearFollower = (leader: LeaderDraft, from: NodeId, at: number): void => {
  const progress = leader.role.follower(from)
  if (progress !== undefined && progress.heardAt !== at) leader.role = leader.role.withProgress(heard(progress, at))
}

/**
 * Not in the thesis: a leader that has blocked could hear no follower. If its followers were told to wait, it gives
 * them another election timeout to answer. No lease rests on that.
 */
export const excuseFollowers = (leader: LeaderDraft, at: number): void => {
  leader.role = leader.role.withFollowers(leader.role.followers.map((progress) => heard(progress, at)))
}

/** After so many heartbeats without an answer, the leader treats the requests in flight as lost. */
const maxSilentHeartbeats = 3
export const isSilent = ({ silentHeartbeats }: Progress): boolean => silentHeartbeats >= maxSilentHeartbeats

/**
 * True if the leader can count on this voter: on itself, and on a follower that is not silent. A lag allows for more
 * heartbeats without an answer, as it stretches the shortest timeout.
 */
export const answers = (leader: LeaderDraft, voter: NodeId): boolean => {
  const follower = leader.role.follower(voter)
  if (follower === undefined) return voter === leader.id
  const stretch = leader.lagMs === undefined ? 1 : timeoutsOf(leader).min / leader.settings.electionTimeoutMs.min
  return follower.silentHeartbeats < stretch * maxSilentHeartbeats
}
