import type { NodeId } from '../../../src/raft/ids.js'
import type { Role } from '../../../src/raft/state/role.js'
import { stateMachineVersionOf, versionOf } from '../../../src/raft/state/configuration.js'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import type { ProposalCounts } from '../../sinks/proposals.js'
import type { ReadCounts } from '../../sinks/reads.js'
import type { Inspection } from '../../loop/run.js'
import { timing, type Timings } from './timing.js'

/**
 * The metrics of one server.
 *
 * @example
 * const waiting = ({ commitIndex, lastApplied }: Metrics) => commitIndex - lastApplied
 * server.metrics$.subscribe((metrics) => console.log(metrics.role, waiting(metrics))) // Leader 0
 */
export interface Metrics extends Counts, Timings {
  readonly id: NodeId
  /** The group of the server, where a machine runs several. */
  readonly group: number
  readonly role: Role['_tag']
  readonly term: number
  readonly leader: NodeId | null
  readonly commitIndex: number
  readonly lastApplied: number
  readonly lastIndex: number
  readonly durableIndex: number
  readonly logEntries: number
  readonly logBytes: number
  /** The log begins after this index, the last one in the snapshot; 0 if there is none. */
  readonly snapshotIndex: number
  readonly snapshotBytes: number
  readonly storageBytes: number
  /** How long the oldest write has been in flight; 0 if there is none. The disk hangs if this exceeds `diskStallMs`. */
  readonly diskWaitMs: number
  /** The cluster version and the state machine version that all members support (docs/upgrade.md). */
  readonly clusterVersion: number
  readonly stateMachineVersion: number
  /** Servers that run from a copy of their data directory. They are refused (docs/repairs.md). */
  readonly copies: ReadonlyArray<string>
  readonly proposals: ProposalCounts
  readonly reads: ReadCounts
  /** The calls whose failure was logged, because it has rejected no promise and failed no subscriber. */
  readonly unreceivedFailures: number
  /** The progress of each other server. It is empty unless this server leads. */
  readonly followers: ReadonlyArray<FollowerMetrics>
  /** Only for a `scanMachine` or a store. */
  readonly idempotencyKeys?: KeyMetrics
}

/** The table of idempotency keys. Once `bytes` has reached `maxBytes`, old keys go early, or new ones are refused. */
export interface KeyMetrics {
  readonly count: number
  readonly bytes: number
  readonly maxBytes: number
}

/** What a leader knows about one of its followers. */
export interface FollowerMetrics {
  readonly id: NodeId
  /** Entries of the leader's log that are not known to be on its disk. */
  readonly behind: number
  /** The time since the follower's last answer. */
  readonly silentMs: number
}

/** The counters of a server, since its start. */
export interface Counts {
  readonly steps: number
  readonly electionsStarted: number
  readonly electionsWon: number
  /** How often this server learned of another leader than before. */
  readonly leaderChanges: number
  readonly messagesSent: number
  readonly messagesReceived: number
  /** Snapshots that this server took itself. */
  readonly snapshotsTaken: number
  /** Snapshots that leaders sent. */
  readonly snapshotsInstalled: number
  readonly rejected: number
}

/** Counts what a server does, step by step. */
export const counting = () => {
  const counted = {
    steps: 0,
    electionsStarted: 0,
    electionsWon: 0,
    leaderChanges: 0,
    messagesSent: 0,
    messagesReceived: 0,
    snapshotsTaken: 0,
    snapshotsInstalled: 0,
    rejected: 0,
  }
  const { watch: time, timings } = timing()
  let lastLeader: NodeId | null = null
  return {
    watch: (inspection: Inspection): void => {
      const { event, before, after, effects } = inspection
      time(inspection)
      counted.steps++
      if (event._tag === 'Received') counted.messagesReceived++
      for (const effect of effects) if (effect._tag === 'Send') counted.messagesSent++
      if (before.role._tag !== after.role._tag) {
        if (after.role._tag === 'Candidate') counted.electionsStarted++
        if (after.role._tag === 'Leader') counted.electionsWon++
      } else if (after.role._tag === 'Candidate' && before.currentTerm !== after.currentTerm) counted.electionsStarted++
      if (before.role !== after.role) {
        const leader = leaderOf(after)
        if (leader !== null && leader !== lastLeader) counted.leaderChanges++
        lastLeader = leader ?? lastLeader
      }
      if (before.log.base !== after.log.base) {
        if (before.snapshots.taking?.ref === after.snapshots.current?.ref) counted.snapshotsTaken++
        else counted.snapshotsInstalled++
      }
    },
    rejected: (): void => {
      counted.rejected++
    },
    counts: (): Counts & Timings => ({ ...counted, ...timings() }),
  }
}

export interface MetricsParts extends Pick<Metrics, 'copies' | 'group' | 'unreceivedFailures'> {
  readonly proposals: ProposalCounts
  readonly reads: ReadCounts
  readonly counts: Counts & Timings
  readonly storageBytes: number
  /** The present time by the server's clock. */
  readonly nowMs: number
  readonly idempotencyKeys?: KeyMetrics | undefined
}

export const metricsOf = (
  server: Server,
  { group, proposals, reads, unreceivedFailures, counts, storageBytes, copies, nowMs, idempotencyKeys }: MetricsParts,
): Metrics => ({
  id: server.id,
  group,
  role: server.role._tag,
  term: server.currentTerm,
  leader: leaderOf(server),
  commitIndex: server.commitIndex,
  lastApplied: server.lastApplied,
  lastIndex: server.log.lastIndex,
  durableIndex: server.writeProgress.index,
  logEntries: server.log.lastIndex - server.log.base.index,
  logBytes: server.log.bytes,
  snapshotIndex: server.snapshots.current === null ? 0 : server.log.base.index,
  snapshotBytes: server.snapshots.current?.size ?? 0,
  storageBytes,
  diskWaitMs: nowMs - (server.writeProgress.pending[0]?.askedAt ?? nowMs),
  clusterVersion: versionOf(server.log.configurationAt(server.commitIndex)),
  stateMachineVersion: stateMachineVersionOf(server.log.configurationAt(server.commitIndex)),
  copies,
  proposals,
  reads,
  unreceivedFailures,
  followers: followersOf(server, nowMs),
  ...counts,
  ...(idempotencyKeys && { idempotencyKeys }),
})

const followersOf = ({ role, log }: Server, nowMs: number): ReadonlyArray<FollowerMetrics> =>
  role._tag !== 'Leader'
    ? []
    : role.followers.map(({ id, matchIndex, heardAt }) => ({ id, behind: log.lastIndex - matchIndex, silentMs: nowMs - heardAt }))
