import { type Activity, type Interval, scanReducer } from '../../streams/replica/admin/dashboard.js'
import type { Durations } from '../../streams/server/metrics/durations.js'
import { growthOf, type Sample, totalOf } from './samples.js'
import type { Survey } from './survey.js'

/* Turns the replicas' counters, which only grow, into the last minute of each reducer, query and job. */

const windowMs = 60_000

const commandsCounter = 'store_commands_total'
const refusalsCounter = 'store_command_refusals_total'

const kinds = [
  { kind: 'reducer', label: 'type', counter: commandsCounter, histogram: 'store_reducer_seconds' },
  { kind: 'query', label: 'query', counter: 'store_queries_total', histogram: 'store_query_seconds' },
  { kind: 'job', label: 'name', counter: 'store_jobs_total', histogram: 'store_job_seconds' },
] as const

type Samples = ReadonlyArray<Sample>

export interface Minute {
  readonly at: number | null
  readonly commitIndex: number
  /** The last counters of each member. They stay while it is silent, since a slow reducer may be the cause. */
  readonly counters: ReadonlyMap<string, Samples>
  /** The time of each member's last counters. */
  readonly reportedAt: ReadonlyMap<string, number>
  /** The counters of the whole cluster. */
  readonly totals: Samples
  readonly intervals: ReadonlyArray<Interval & { readonly growth: Samples }>
}

export const emptyMinute: Minute = {
  at: null,
  commitIndex: 0,
  counters: new Map(),
  reportedAt: new Map(),
  totals: [],
  intervals: [],
}

const isRefusal = ({ name }: Sample): boolean => name === refusalsCounter

const isOfActivity = ({ name }: Sample): boolean => kinds.some(({ counter, histogram }) => name === counter || name.startsWith(histogram))

/**
 * A scan has one reducer, whose outcomes the proposers' servers count. Other servers never count a proposal as `threw`.
 */
const commandsOfScan = (samples: Samples): Samples => {
  const proposals = samples.filter(({ name }) => name === 'proposals_total')
  if (!proposals.some(({ labels }) => labels['outcome'] === 'threw')) return []
  return proposals.flatMap(({ labels: { outcome = '' }, value }) =>
    ['applied', 'declined', 'threw'].includes(outcome) ? [{ name: commandsCounter, labels: { type: scanReducer, outcome }, value }] : [],
  )
}

const countersIn = (samples: Samples): Samples => [
  ...samples.filter((sample) => isOfActivity(sample) || isRefusal(sample)),
  ...commandsOfScan(samples),
]

export const stepMinute = (minute: Minute, { at, members }: Pick<Survey, 'at' | 'members'>): Minute => {
  const counters = new Map(
    members.flatMap(({ name, samples }) => {
      const own = samples === null ? minute.counters.get(name) : countersIn(samples)
      return own === undefined ? [] : [[name, own] as const]
    }),
  )
  const lastReportOf = (name: string): number => minute.reportedAt.get(name) ?? -Infinity
  const reportedAt = new Map(members.map(({ name, samples }) => [name, samples ? at : lastReportOf(name)]))
  // The growth during a longer silence does not belong to the last minute.
  const recent = [...counters].filter(([name]) => at - lastReportOf(name) <= windowMs)
  const growth = recent.flatMap(([name, own]) => growthOf(minute.counters.get(name) ?? own, own))
  const commitIndex = Math.max(0, ...members.map(({ status }) => status?.commitIndex ?? 0))
  const commits = minute.commitIndex === 0 ? 0 : Math.max(0, commitIndex - minute.commitIndex)
  const ms = at - (minute.at ?? at)
  const added = 0 < ms && ms <= windowMs ? [{ at, ms, commits, growth }] : []
  const intervals = [...minute.intervals.filter((one) => at - windowMs < one.at && one.at < at), ...added]
  return { at, commitIndex, counters, reportedAt, totals: [...counters.values()].flat(), intervals }
}

const groupBy = (samples: Samples, label: string): ReadonlyMap<string, Samples> => {
  const groups = new Map<string, Sample[]>()
  for (const sample of samples) {
    const key = sample.labels[label]
    if (key === undefined) continue
    if (!groups.has(key)) groups.set(key, [])
    groups.get(key)?.push(sample)
  }
  return groups
}

const countOutcomes = (samples: Samples, ...outcomes: ReadonlyArray<string>): number =>
  totalOf(samples.filter(({ labels }) => outcomes.includes(labels['outcome'] ?? '')))

const countFailures = (samples: Samples): number => countOutcomes(samples, 'threw', 'failed')

const countNamed = (samples: Samples, wanted: string): number => totalOf(samples.filter(({ name }) => name === wanted))

export const activitiesOf = ({ totals, intervals }: Minute): ReadonlyArray<Activity> =>
  kinds.flatMap(({ kind, label, counter, histogram }) => {
    const growths = intervals.map(({ growth }) => groupBy(growth, label))
    return Array.from(groupBy(totals.filter(isOfActivity), label), ([name, total]): Activity => {
      const own = growths.map((growth) => growth.get(name) ?? [])
      return {
        kind,
        name,
        runs: own.map((samples) => countNamed(samples, counter)),
        failures: own.map(countFailures),
        declines: own.map((samples) => countOutcomes(samples, 'declined')),
        declined: countOutcomes(own.flat(), 'declined'),
        runsSinceStart: countNamed(total, counter),
        failuresSinceStart: countFailures(total),
        durations: durationsOf(histogram, total, own.flat()),
      }
    })
  })

const maxNamedRefusals = 3

/** A sentence about the refused commands of the last minute, with the most frequent first. Null if there were none. */
export const refusalsIn = ({ intervals }: Minute): string | null => {
  const refused = intervals.flatMap(({ growth }) => growth.filter(isRefusal))
  const groups = [...groupBy(refused, 'type')]
    .flatMap(([type, own]) => Array.from(groupBy(own, 'reason'), ([reason, samples]) => ({ type, reason, total: totalOf(samples) })))
    .sort((a, b) => b.total - a.total)
  if (groups.length === 0) return null
  const named = groups.slice(0, maxNamedRefusals).map(({ type, reason, total }) => `${total} of ${type} (${reason})`)
  return `Commands of pages were refused in the last minute: ${named.join(', ')}${groups.length > named.length ? ', and others' : ''}.`
}

/** The growth lacks empty buckets, so the bounds come from the totals. */
const durationsOf = (histogram: string, total: Samples, growth: Samples): Durations | null => {
  const bounds = [...groupBy(total, 'le').keys()].filter((bound) => bound !== '+Inf')
  if (bounds.length === 0) return null
  const buckets = groupBy(growth, 'le')
  return {
    count: countNamed(growth, `${histogram}_count`),
    sumMs: countNamed(growth, `${histogram}_sum`) * 1_000,
    atMost: bounds.map((bound) => ({ ms: Math.round(Number(bound) * 1e6) / 1_000, count: totalOf(buckets.get(bound) ?? []) })),
  }
}
