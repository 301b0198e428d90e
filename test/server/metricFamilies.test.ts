import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, of, throwError } from 'rxjs'
import { raftFamilies } from '../../streams/server/metrics/metricFamilies.js'
import type { Metrics } from '../../streams/server/metrics/metrics.js'
import { type Meter, reportMetrics } from '../../streams/server/metrics/openTelemetry.js'
import { seen } from './cluster.js'

/** Each figure has another value, so that none can replace another. */
const metrics = {
  id: 'n1',
  role: 'Leader',
  leader: 'n1',
  leaderChanges: 2,
  term: 3,
  clusterVersion: 4,
  stateMachineVersion: 5,
  commitIndex: 6,
  lastApplied: 7,
  lastIndex: 8,
  durableIndex: 9,
  followers: [{ id: 'n2', behind: 10, silentMs: 11_000 }],
  commit: { count: 13, sumMs: 14_000, atMost: [{ ms: 1, count: 12 }] },
  apply: { count: 15, sumMs: 16_000, atMost: [] },
  write: { count: 17, sumMs: 18_000, atMost: [] },
  diskWaitMs: 19_000,
  logEntries: 20,
  logBytes: 21,
  snapshotIndex: 22,
  snapshotBytes: 23,
  snapshotsTaken: 24,
  snapshotsInstalled: 25,
  storageBytes: 26,
  steps: 27,
  electionsStarted: 28,
  electionsWon: 29,
  messagesSent: 30,
  messagesReceived: 31,
  rejected: 32,
  proposals: { pending: 33, applied: 34, refused: 35, indeterminate: 36 },
  reads: { pending: 37, answered: 38, refused: 39 },
  unreceivedFailures: 71,
  copies: [],
} as unknown as Metrics

describe('the metrics as Prometheus has them', () => {
  const linesOf = (of: Metrics): ReadonlyArray<string> =>
    raftFamilies(of).flatMap(({ type, name, samples }) =>
      samples.map(({ labels, value, suffix = '' }) => [type, name + suffix, ...Object.entries(labels).flat(), value].join(' ')),
    )

  it('have the group as a label, if it is a further one', () => {
    expect(linesOf({ ...metrics, group: 7 })).toEqual(expect.arrayContaining(['gauge term group 7 3', 'gauge role role Leader group 7 1']))
  })

  it('have their names, labels and units', () => {
    expect(linesOf(metrics)).toEqual([
      'gauge info id n1 1',
      ...['Follower 0', 'PreCandidate 0', 'Candidate 0', 'Leader 1'].map((role) => `gauge role role ${role}`),
      'gauge has_leader 1',
      'counter leader_changes_total 2',
      'gauge term 3',
      'gauge cluster_version 4',
      'gauge commands_version 5',
      'gauge commit_index 6',
      'gauge applied_index 7',
      'gauge last_index 8',
      'gauge durable_index 9',
      'gauge follower_behind_entries peer n2 10',
      'gauge follower_silent_seconds peer n2 11',
      'histogram commit_duration_seconds_bucket le 0.001 12',
      'histogram commit_duration_seconds_bucket le +Inf 13',
      'histogram commit_duration_seconds_sum 14',
      'histogram commit_duration_seconds_count 13',
      'histogram apply_duration_seconds_bucket le +Inf 15',
      'histogram apply_duration_seconds_sum 16',
      'histogram apply_duration_seconds_count 15',
      'histogram disk_write_duration_seconds_bucket le +Inf 17',
      'histogram disk_write_duration_seconds_sum 18',
      'histogram disk_write_duration_seconds_count 17',
      'gauge disk_wait_seconds 19',
      'gauge log_entries 20',
      'gauge log_bytes 21',
      'gauge snapshot_index 22',
      'gauge snapshot_bytes 23',
      'counter snapshots_total from own 24',
      'counter snapshots_total from leader 25',
      'gauge storage_bytes 26',
      'counter steps_total 27',
      'counter elections_started_total 28',
      'counter elections_won_total 29',
      'counter messages_total direction sent 30',
      'counter messages_total direction received 31',
      'counter rejected_total 32',
      'gauge proposals_pending 33',
      'counter proposals_total outcome applied 34',
      'counter proposals_total outcome refused 35',
      'counter proposals_total outcome indeterminate 36',
      'gauge reads_pending 37',
      'counter reads_total outcome answered 38',
      'counter reads_total outcome refused 39',
      'counter unreceived_failures_total 71',
    ])
  })

  it('say that no leader is known', () => {
    expect(linesOf({ ...metrics, leader: null })).toContain('gauge has_leader 0')
  })
})

it('reportMetrics ends as its source does, and makes each instrument once', () => {
  const made: string[] = []
  const make = (name: string) => {
    made.push(name)
    return { addCallback: () => undefined, removeCallback: () => undefined }
  }
  const meter = { createObservableGauge: make, createObservableCounter: make }
  expect(seen(reportMetrics(of(metrics, metrics), meter))).toEqual(['|'])
  expect(new Set(made).size).toBe(made.length)
  expect(
    seen(
      reportMetrics(
        throwError(() => new Error('no')),
        meter,
      ),
    ),
  ).toEqual(['#'])
})

it('reportMetrics gives 0 for a follower of a former leader, because the SDK would repeat its last value', () => {
  const callbacks = new Map<string, Parameters<ReturnType<Meter['createObservableGauge']>['addCallback']>[0]>()
  const make: Meter['createObservableGauge'] = (name) => ({
    addCallback: (one) => callbacks.set(name, one),
    removeCallback: () => undefined,
  })
  const collect = () => {
    const values: number[] = []
    callbacks.get('rxraft_follower_silent_seconds')!({ observe: (value) => values.push(value) })
    return values
  }
  const metrics$ = new BehaviorSubject(metrics)
  reportMetrics(metrics$, { createObservableGauge: make, createObservableCounter: make }).subscribe()
  expect(collect()).toEqual([11])
  metrics$.next({ ...metrics, role: 'Follower', followers: [] })
  expect([collect(), collect()]).toEqual([[0], []])
})
