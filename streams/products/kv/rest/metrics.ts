import type { KvStore } from '../../../../src/products/kv/store.js'
import {
  byLabel,
  counter,
  gauge,
  hashAlarmFamily,
  histogram,
  type MetricFamily,
  ofGroup,
  raftFamilies,
  toleranceFamily,
} from '../../../server/metrics/metricFamilies.js'
import type { Metrics } from '../../../server/metrics/metrics.js'
import { prometheusText } from '../../../server/metrics/prometheusText.js'
import { processText } from '../../../replica/recorder/processMetrics.js'
import type { KvServer } from '../server/kvServer.js'
import { portMetricsOf } from '../etcd/portMetrics.js'
import type { HttpContext } from './httpContext.js'
import { hashAlarmsOf } from './outvoted.js'

/** The Raft servers of a machine, and the stores of those that have one, in Prometheus' text format, version 0.0.4. */
export const metricsText = (all: ReadonlyArray<Metrics>, stores: ReadonlyArray<KvServer>, context: HttpContext): string => {
  const families = [
    ...all.flatMap(raftFamilies),
    ...stores.flatMap((one) =>
      ofGroup(one.group, [...storeFamilies(one.store()), ...checkFamilies(one), ...spaceFamilies(one), ...portMetricsOf(one).families()]),
    ),
  ]
  const alarms = hashAlarmFamily(hashAlarmsOf(context).length)
  return prometheusText([...families, alarms, ...toleranceFamilies(context), ...httpFamilies(context)]) + processText()
}

const storeFamilies = ({ revision, compactRevision, keys, liveBytes, history, clients, alarms }: KvStore): ReadonlyArray<MetricFamily> => {
  return [
    gauge('kv_revision', 'The current revision of the store.', revision),
    gauge('kv_compact_revision', 'The oldest revision that can still be read.', compactRevision),
    gauge('kv_keys', 'Number of keys.', keys.size),
    gauge('kv_live_bytes', 'Estimated memory of the current keys and values.', liveBytes),
    gauge('kv_history_bytes', 'Estimated memory of older revisions.', history.bytes),
    gauge('kv_sessions', 'Open client sessions.', clients.sessions.size),
    gauge('kv_idempotency_keys', 'Idempotency keys that the store remembers.', clients.idempotencyKeys.size),
    gauge('kv_disk_alarms', 'Servers that have reached their disk quota. Above 0, the cluster accepts only deletes.', alarms.length),
  ]
}

const spaceFamilies = (server: KvServer): ReadonlyArray<MetricFamily> => {
  const space = server.space()
  return [
    gauge('kv_used_bytes', 'Bytes that the store uses: in its file, or else in memory.', space.usedBytes),
    gauge('kv_quota_bytes', 'The disk quota of this server, or else the limit of the store.', space.quotaBytes),
  ]
}

const checkFamilies = (server: KvServer): ReadonlyArray<MetricFamily> => {
  const { hashCheck } = server.store()
  const hashes = hashCheck?.replicas.filter(({ hash }) => hash !== null).length ?? 0
  return [
    gauge('kv_hash_check_revision', 'The revision at which the replicas last compared their keys.', hashCheck?.revision ?? 0),
    gauge('kv_hash_check_replicas', 'Replicas that have reported a hash for that revision.', hashes),
    gauge('kv_outvoted', '1 while this replica does not serve, because a majority has other keys.', Number(server.isOutvoted())),
  ]
}

const toleranceFamilies = ({ options }: HttpContext): ReadonlyArray<MetricFamily> => {
  const voters = options.failureTolerance()
  return voters === null ? [] : [toleranceFamily(voters)]
}

const httpFamilies = ({ counted, gateway, buffered, answerBudget, eventBudget }: HttpContext): ReadonlyArray<MetricFamily> => {
  const { requests, forwarded, watches } = gateway.counts()
  return [
    counter('http_answers_total', 'HTTP responses, by status class.', byLabel('code', counted.answers)),
    histogram(
      'http_answer_duration_seconds',
      'Time from the headers of a request to the end of its response, without watches.',
      Object.entries(counted.answerTimes).map(([method, times]) => ({ labels: { method }, durations: times.durations })),
    ),
    gauge('http_requests', 'HTTP requests in flight.', requests),
    counter('http_passed_on_total', 'Requests that this server forwarded to the leader.', forwarded),
    gauge('http_buffered_bytes', 'Bytes of request bodies in memory.', buffered.bytes),
    gauge('http_answer_bytes', 'Bytes of responses that wait to be sent.', answerBudget.bytes),
    counter('http_answers_cut_total', 'Responses that were aborted because the client read too slowly.', counted.answersCut),
    gauge('http_watches', 'Open watches.', watches),
    counter('http_watches_cut_total', 'Watches that were closed because the client read too slowly.', counted.watchesCut),
    gauge('http_watch_bytes', 'Bytes of large events that are being sent to watches.', eventBudget.bytes),
    gauge('http_connections', 'Open client connections.', counted.connections),
    counter(
      'http_connections_refused_total',
      'Client connections that were refused, by the limit that was reached.',
      byLabel('bound', counted.connectionsRefused),
    ),
  ]
}
