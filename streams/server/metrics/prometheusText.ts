import type { MetricFamily } from './metricFamilies.js'

/** The media type of Prometheus' text format. */
export const prometheusType = 'text/plain; version=0.0.4; charset=utf-8'

/** Metrics in Prometheus' text format. */
export const prometheusText = (families: ReadonlyArray<MetricFamily>, prefix = 'rxraft_'): string =>
  [...joined(families)].map((family) => textOf(prefix, family)).join('')

/** Prometheus takes each name once, with the samples of all groups. */
const joined = (families: ReadonlyArray<MetricFamily>): Iterable<MetricFamily> => {
  const byName = new Map<string, MetricFamily>()
  for (const family of families) {
    const samples = byName.get(family.name)?.samples ?? []
    byName.set(family.name, { ...family, samples: [...samples, ...family.samples] })
  }
  return byName.values()
}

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
