import type { ProposalCounts } from '../../sinks/proposals.js'
import type { Durations } from './durations.js'
import type { KeyMetrics, Metrics } from './metrics.js'

/** Metrics of one kind under one name, as Prometheus and OpenTelemetry have them. Times are in seconds. */
export interface MetricFamily {
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly name: string
  readonly help: string
  readonly samples: ReadonlyArray<MetricSample>
}

export interface MetricSample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
  /** A histogram has series of three names: `_bucket`, `_sum` and `_count`. */
  readonly suffix?: string
}

type Samples = number | ReadonlyArray<Pick<MetricSample, 'labels' | 'value'>>

const listed = (samples: Samples): ReadonlyArray<MetricSample> => (typeof samples === 'number' ? [{ labels: {}, value: samples }] : samples)

export const gauge = (name: string, help: string, samples: Samples): MetricFamily => ({
  type: 'gauge',
  name,
  help,
  samples: listed(samples),
})

export const counter = (name: string, help: string, samples: Samples): MetricFamily => ({
  type: 'counter',
  name,
  help,
  samples: listed(samples),
})

/** One sample for each field of a record, with the field's name as the label. */
export const byLabel = (label: string, values: Readonly<Record<string, number>>): ReadonlyArray<Pick<MetricSample, 'labels' | 'value'>> =>
  Object.entries(values).map(([name, value]) => ({ labels: { [label]: name }, value }))

const secondsOf = (ms: number): number => ms / 1_000

/** The same durations with further labels may stand beside each other in one family. */
export const histogram = (
  name: string,
  help: string,
  series: ReadonlyArray<{ readonly labels: Readonly<Record<string, string>>; readonly durations: Durations }>,
): MetricFamily => ({
  type: 'histogram',
  name,
  help,
  samples: series.flatMap(({ labels, durations: { atMost, count, sumMs } }) => [
    ...atMost.map((bucket) => ({ labels: { ...labels, le: String(secondsOf(bucket.ms)) }, value: bucket.count, suffix: '_bucket' })),
    { labels: { ...labels, le: '+Inf' }, value: count, suffix: '_bucket' },
    { labels, value: secondsOf(sumMs), suffix: '_sum' },
    { labels, value: count, suffix: '_count' },
  ]),
})

const roles = ['Follower', 'PreCandidate', 'Candidate', 'Leader']

/** The metrics of one Raft server. */
export const raftFamilies = (metrics: Metrics): ReadonlyArray<MetricFamily> => ofGroup(metrics.group, familiesOf(metrics))

/** A further group on a machine has its number as a label. */
export const ofGroup = (group: number, families: ReadonlyArray<MetricFamily>): ReadonlyArray<MetricFamily> => {
  if (!group) return families
  const labelled = ({ labels, ...sample }: MetricSample): MetricSample => ({ ...sample, labels: { ...labels, group: String(group) } })
  return families.map((family) => ({ ...family, samples: family.samples.map(labelled) }))
}

export const toleranceFamily = (voters: number): MetricFamily => gauge('failure_tolerance', 'Voters that may still fail.', voters)

const familiesOf = (metrics: Metrics): ReadonlyArray<MetricFamily> => {
  const { proposals, reads, followers, commit, apply, write } = metrics
  return [
    gauge('info', 'The id of this server, as a label. The value is always 1.', [{ labels: { id: metrics.id }, value: 1 }]),
    gauge(
      'role',
      'The role of this server: 1 for the present role, 0 for the others.',
      roles.map((role) => ({ labels: { role }, value: metrics.role === role ? 1 : 0 })),
    ),
    gauge('has_leader', '1 if this server knows a leader, else 0.', metrics.leader === null ? 0 : 1),
    counter('leader_changes_total', 'Changes of the leader that this server has seen.', metrics.leaderChanges),
    gauge('term', 'The current term of this server.', metrics.term),
    gauge('cluster_version', 'The protocol version that every member supports.', metrics.clusterVersion),
    gauge('commands_version', 'The version of commands that every member can apply.', metrics.stateMachineVersion),
    gauge('commit_index', 'The last log index that is known to be committed.', metrics.commitIndex),
    gauge('applied_index', 'The last log index that the state machine has applied.', metrics.lastApplied),
    gauge('last_index', 'The last index in the log of this server.', metrics.lastIndex),
    gauge('durable_index', 'The last log index that is synced to disk.', metrics.durableIndex),
    gauge(
      'follower_behind_entries',
      'Reported by the leader: entries that are not yet acknowledged as synced by that follower.',
      followers.map(({ id, behind }) => ({ labels: { peer: id }, value: behind })),
    ),
    gauge(
      'follower_silent_seconds',
      'Reported by the leader: time since the last response of that follower.',
      followers.map(({ id, silentMs }) => ({ labels: { peer: id }, value: secondsOf(silentMs) })),
    ),
    histogram('commit_duration_seconds', 'Reported by the leader: time from append to commit.', [{ labels: {}, durations: commit }]),
    histogram('apply_duration_seconds', 'Time from commit until the state machine has applied the entry.', [
      { labels: {}, durations: apply },
    ]),
    histogram(
      'disk_write_duration_seconds',
      'Time until a write is synced to disk. It includes the time in which the event loop is blocked.',
      [{ labels: {}, durations: write }],
    ),
    gauge('disk_wait_seconds', 'Age of the oldest write that is not synced yet, 0 if there is none.', secondsOf(metrics.diskWaitMs)),
    gauge('log_entries', 'Log entries in memory.', metrics.logEntries),
    gauge('log_bytes', 'Bytes of the commands of these log entries.', metrics.logBytes),
    gauge('snapshot_index', 'The last log index in the snapshot, 0 without one. The log begins after it.', metrics.snapshotIndex),
    gauge('snapshot_bytes', 'Size of the snapshot.', metrics.snapshotBytes),
    counter(
      'snapshots_total',
      'Snapshots, by source: taken by this server, or received from the leader.',
      byLabel('from', { own: metrics.snapshotsTaken, leader: metrics.snapshotsInstalled }),
    ),
    gauge('storage_bytes', 'Bytes that the storage occupies on disk.', metrics.storageBytes),
    counter('steps_total', 'Events that the protocol has processed.', metrics.steps),
    counter('elections_started_total', 'Elections that this server started.', metrics.electionsStarted),
    counter('elections_won_total', 'Elections that this server won.', metrics.electionsWon),
    counter(
      'messages_total',
      'Messages to and from other servers.',
      byLabel('direction', { sent: metrics.messagesSent, received: metrics.messagesReceived }),
    ),
    counter('rejected_total', 'Messages and connections from other servers that were rejected.', metrics.rejected),
    gauge('proposals_pending', 'Proposals in flight.', proposals.pending),
    counter('proposals_total', 'Completed proposals, by outcome.', byLabel('outcome', outcomesOf(proposals))),
    gauge('reads_pending', 'Reads in flight.', reads.pending),
    counter('reads_total', 'Completed reads, by outcome.', byLabel('outcome', { answered: reads.answered, refused: reads.refused })),
    counter(
      'unreceived_failures_total',
      'Calls that have failed while nothing awaited them or took their errors.',
      metrics.unreceivedFailures,
    ),
    ...(metrics.idempotencyKeys === undefined ? [] : keyFamilies(metrics.idempotencyKeys)),
  ]
}

export const keyFamilies = ({ count, bytes, maxBytes }: KeyMetrics): ReadonlyArray<MetricFamily> => [
  gauge('idempotency_keys', 'Idempotency keys that this server remembers.', count),
  gauge(
    'idempotency_keys_fill_ratio',
    'Their part of idempotencyKeys.maxBytes. Near 1, old keys go early, or new ones are refused.',
    bytes / maxBytes,
  ),
]

const outcomesOf = ({ applied, refused, indeterminate, declined, threw = 0, repeated }: ProposalCounts): Record<string, number> => ({
  applied,
  refused,
  indeterminate,
  ...(declined !== undefined && { declined, threw }),
  ...(repeated !== undefined && { repeated }),
})

export const hashAlarmFamily = (groups: number): MetricFamily =>
  gauge('hash_alarms', 'Groups on this server whose replicas have different states.', groups)
