import { logIndex } from '../../../src/raft/ids.js'
import { defaultTuning } from '../../server/options/options.js'
import { isSame } from '../checkers/logMatching.js'
import { isFollowed } from '../checkers/recovers.js'
import { bringingBack } from './operator.js'
import { hasRisen } from './releases.js'
import type { SimulatedCluster } from './simulatedCluster.js'
import type { BrokenProperty } from './violation.js'

/**
 * The time limits for a leader, for the members, for equal states and for an answer, in multiples of the longest
 * election timeout (I17).
 */
const deadlines = { leader: 10, members: 60, converged: 30, served: 10 }
const lookEveryMs = 50

const name = 'after healing there is a leader, all servers reach its state, and it serves (liveness)'

/**
 * All faults are over, so the cluster must recover in time and come back to its first size. Otherwise this notes a
 * violation.
 */
export const recover = (cluster: SimulatedCluster): void => {
  const { clients, observer } = cluster
  clients.areCalling = false
  within(cluster, deadlines.leader * longestMs(cluster), name, 'no leader that a majority follows', hasLeader)
  within(
    cluster,
    deadlines.members * longestMs(cluster) + snapshotMs(cluster),
    name,
    'the members are not as at first',
    bringingBack(cluster),
  )
  within(cluster, deadlines.served * longestMs(cluster), name, 'the version that all members know is not used', hasRisen)
  within(cluster, deadlines.converged * longestMs(cluster), name, 'another group has not recovered', haveOthersRecovered)
  settleDown(cluster)
  const before = observer.operations
  clients.areCalling = true
  if (clients.count > 0)
    within(cluster, deadlines.served * longestMs(cluster), name, 'no operation is answered', () => observer.operations > before)
}

/** Clients finish their operations and begin none. Then all servers must reach the same state. */
export const settleDown = (cluster: SimulatedCluster): void => {
  const { clients, observer } = cluster
  clients.areCalling = false
  within(cluster, deadlines.leader * longestMs(cluster), name, 'no leader that a majority follows', hasLeader)
  within(
    cluster,
    deadlines.converged * longestMs(cluster) + snapshotMs(cluster),
    name,
    'the servers are not in the same state',
    hasConverged,
  )
  // Do not wait for a server that lost its disk; it may still owe an answer. The last scan checks that (offers.ts).
  const until = cluster.now + deadlines.served * longestMs(cluster)
  while (observer.violation === null && clients.owed > 0 && cluster.now < until) cluster.runUntil(cluster.now + lookEveryMs)
}

/** The longest election timeout. */
export const longestMs = ({ conditions: { tuning } }: SimulatedCluster): number =>
  (tuning.electionTimeoutMs ?? defaultTuning.electionTimeoutMs).max

/** The time to send the longest snapshot. A chunk may have only 50 bytes, and each takes a round trip. */
const snapshotMs = (cluster: SimulatedCluster): number => {
  const { calmDelayMs, calmWriteMs, tuning } = cluster.conditions
  const bytes = Math.max(0, ...cluster.running().map(({ snapshots }) => snapshots.current?.size ?? 0))
  return Math.floor(bytes / (tuning.maxSnapshotChunkBytes ?? Infinity)) * 2 * (calmDelayMs.max + calmWriteMs.max)
}

/** Runs until the condition holds. If it does not in time, this notes a violation of the property `name`. */
export const within = (
  cluster: SimulatedCluster,
  forMs: number,
  name: string,
  otherwise: string,
  holds: (cluster: SimulatedCluster) => boolean,
): void => {
  const { observer } = cluster
  const until = cluster.now + forMs
  while (observer.violation === null && !holds(cluster)) {
    if (cluster.now >= until) return failAtDeadline(cluster, { name, message: `${otherwise} within ${forMs} ms` })
    cluster.runUntil(cluster.now + lookEveryMs)
  }
}

/** A state machine that does not answer stalls the cluster. That must not look like a mistake of Raft. */
const failAtDeadline = (cluster: SimulatedCluster, missed: BrokenProperty): void => {
  const unanswered = cluster.running().flatMap((server) => {
    const index = cluster.servers.find(({ id }) => id === server.id)?.applier.unansweredIndex(server) ?? null
    return index === null ? [] : [`${server.id} has no answer for the command at index ${index}`]
  })
  if (unanswered[0] === undefined) return cluster.observer.fail(missed.name, missed.message)
  cluster.observer.fail(
    'the state machine answers each command',
    `${unanswered[0]}. It must not be async here: promises and real timers do not run in virtual time`,
  )
}

const haveOthersRecovered = ({ otherGroups }: SimulatedCluster): boolean => otherGroups.every(({ hasRecovered }) => hasRecovered)

const hasLeader = (cluster: SimulatedCluster): boolean => isFollowed(cluster.latestLeader(), cluster.running())

const hasConverged = (cluster: SimulatedCluster): boolean => {
  const running = cluster.running().filter(cluster.isMember)
  const leader = cluster.latestLeader()
  if (leader === null || running.length < cluster.servers.filter(cluster.isMember).length || !cluster.clients.areIdle) return false
  const { currentTerm, log } = leader
  return running.every(
    (server) =>
      server.currentTerm === currentTerm &&
      server.log.lastIndex === log.lastIndex &&
      server.commitIndex === log.lastIndex &&
      server.lastApplied === log.lastIndex &&
      server.writeProgress.index === log.lastIndex,
  )
}

/**
 * Durability over the whole log: every log holds every entry that was ever committed, and no other entry up to that
 * index.
 */
export const fullScan = (cluster: SimulatedCluster): void => {
  const { checks } = cluster.observer
  const { committed, servers } = checks.record
  for (const { now } of servers.values()) {
    const { id, log, commitIndex } = now
    if (!cluster.isMember(now)) continue
    for (let index = Math.max(committed.lowest, log.base.index + 1); index <= committed.last; index++) {
      const entry = log.at(logIndex(index))
      // The record has seen every step, so it has each of these entries.
      if (entry !== undefined && isSame(committed.at(index)!.entry, entry)) continue
      return cluster.observer.fail(
        'everything that was committed is still there (durability)',
        `${id} has ${entry === undefined ? 'no entry' : `another entry`} at ${index}; its commitIndex is ${commitIndex}`,
      )
    }
  }
}
