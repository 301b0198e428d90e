import { Histogram } from '../../../server/metrics/durations.js'
import { byLabel, counter, gauge, histogram, type MetricFamily } from '../../../server/metrics/metricFamilies.js'

/** The calls of one method. */
export interface MethodCounts {
  /** By the name of their status, such as `OK`. */
  readonly ended: Record<string, number>
  readonly times: Histogram
}

/** What the clients of etcd do at one server. */
export class PortMetrics {
  connections = 0
  readonly connectionsRefused = { maxConnections: 0, maxConnectionsPerAddress: 0, openFiles: 0, maxPipelined: 0 }
  calls = 0
  callsRefused = 0
  /** Each port that listens says how many watches it has. */
  readonly watches = new Set<() => number>()
  private readonly methods = new Map<string, MethodCounts>()

  /** The counts of a method, such as `Put`. */
  of(method: string): MethodCounts {
    const counts = this.methods.get(method) ?? { ended: {}, times: new Histogram() }
    this.methods.set(method, counts)
    return counts
  }

  families(): ReadonlyArray<MetricFamily> {
    const methods = [...this.methods]
    const ended = methods.flatMap(([method, counts]) =>
      Object.entries(counts.ended).map(([code, value]) => ({ labels: { method, code }, value })),
    )
    const times = methods.map(([method, { times }]) => ({ labels: { method }, durations: times.durations }))
    const watches = [...this.watches].reduce((sum, count) => sum + count(), 0)
    const { maxPipelined: _, ...refused } = this.connectionsRefused
    return [
      counter('etcd_calls_total', 'Calls of etcd clients that have ended, by method and gRPC status.', ended),
      histogram(
        'etcd_call_duration_seconds',
        'Time of a call, without streams and calls that wait for a lock or an election.',
        times.filter(({ durations }) => durations.count > 0),
      ),
      gauge('etcd_calls', 'Calls of etcd clients in flight, with streams.', this.calls),
      counter('etcd_calls_refused_total', 'gRPC calls that were refused because too many were in flight.', this.callsRefused),
      gauge('etcd_watches', 'Open watches of etcd clients.', watches),
      gauge('etcd_connections', 'Open connections of etcd clients.', this.connections),
      counter(
        'etcd_connections_refused_total',
        'Connections of etcd clients that were refused, by the limit that was reached.',
        byLabel('bound', refused),
      ),
    ]
  }
}

const byServer = new WeakMap<object, PortMetrics>()

/** The metrics of a `KvServer`. Its ports for etcd count into them, and its port for HTTP shows them. */
export const portMetricsOf = (server: object): PortMetrics => {
  const metrics = byServer.get(server) ?? new PortMetrics()
  byServer.set(server, metrics)
  return metrics
}
