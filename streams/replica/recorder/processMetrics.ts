import { processStartedAtMs } from '../../base/time/clock.js'
import { counter, gauge, histogram, type MetricFamily } from '../../server/metrics/metricFamilies.js'
import { prometheusText } from '../../server/metrics/prometheusText.js'
import { eventLoopTimes } from './eventLoop.js'

/** The metrics of this process in Prometheus' text format. */
export const processText = (): string => prometheusText(processFamilies(), '')

/** This process, under the names that all Prometheus clients use. */
const processFamilies = (): ReadonlyArray<MetricFamily> => {
  const { user, system } = process.cpuUsage()
  return [
    counter('process_cpu_seconds_total', 'CPU time of this process.', (user + system) / 1e6),
    gauge('process_start_time_seconds', 'Start time of this process, in seconds since 1970.', processStartedAtMs() / 1_000),
    ...memoryFamilies(),
    histogram('nodejs_eventloop_delay_seconds', 'How late a timer of 50 ms was. No heartbeat leaves meanwhile.', [
      { labels: {}, durations: eventLoopTimes.delay.durations },
    ]),
    histogram('nodejs_gc_duration_seconds', 'Pauses for garbage collection.', [{ labels: {}, durations: eventLoopTimes.gc.durations }]),
  ]
}

/** Node opens a file for these figures. A process without free descriptors needs its other metrics all the more. */
const memoryFamilies = (): ReadonlyArray<MetricFamily> => {
  try {
    const { rss, heapUsed } = process.memoryUsage()
    return [
      gauge('process_resident_memory_bytes', 'Resident memory of this process.', rss),
      gauge('nodejs_heap_size_used_bytes', 'Used JavaScript heap.', heapUsed),
    ]
  } catch {
    return []
  }
}
