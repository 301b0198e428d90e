import { processStartedAtMs } from '../../base/time/clock.js'
import { counter, gauge, type MetricFamily } from './metricFamilies.js'

/** The media type of Prometheus' text format. */
export const prometheusType = 'text/plain; version=0.0.4; charset=utf-8'

/** Metrics of rxraft in Prometheus' text format. */
export const prometheusText = (families: ReadonlyArray<MetricFamily>): string =>
  [...joined(families)].map((family) => textOf('rxraft_', family)).join('')

/** Prometheus takes each name once, with the samples of all groups. */
const joined = (families: ReadonlyArray<MetricFamily>): Iterable<MetricFamily> => {
  const byName = new Map<string, MetricFamily>()
  for (const family of families) {
    const samples = byName.get(family.name)?.samples ?? []
    byName.set(family.name, { ...family, samples: [...samples, ...family.samples] })
  }
  return byName.values()
}

/** The metrics of this process alone. */
export const processText = (): string =>
  processFamilies()
    .map((family) => textOf('', family))
    .join('')

const textOf = (prefix: string, { type, name, help, samples }: MetricFamily): string =>
  [
    `# HELP ${prefix}${name} ${help}`,
    `# TYPE ${prefix}${name} ${type}`,
    ...samples.map(({ suffix = '', labels, value }) => `${prefix}${name}${suffix}${labelled(labels)} ${value}`),
    '',
  ].join('\n')

const escaped = (value: string): string => value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')

const labelled = (labels: Readonly<Record<string, string>>): string => {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

/** This process, under the names that all Prometheus clients use. */
const processFamilies = (): ReadonlyArray<MetricFamily> => {
  const { user, system } = process.cpuUsage()
  const { rss, heapUsed } = process.memoryUsage()
  return [
    counter('process_cpu_seconds_total', 'CPU time of this process.', (user + system) / 1e6),
    gauge('process_start_time_seconds', 'Start time of this process, in seconds since 1970.', processStartedAtMs() / 1_000),
    gauge('process_resident_memory_bytes', 'Resident memory of this process.', rss),
    gauge('nodejs_heap_size_used_bytes', 'Used JavaScript heap.', heapUsed),
  ]
}
