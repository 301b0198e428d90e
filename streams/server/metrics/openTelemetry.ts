import { Observable } from 'rxjs'
import type { Metrics } from './metrics.js'
import { type MetricFamily, raftFamilies } from './metricFamilies.js'

/**
 * The part of OpenTelemetry's `Meter` that `reportMetrics` needs. A meter of `@opentelemetry/api` is one.
 *
 * @example
 * import { metrics } from '@opentelemetry/api'
 *
 * const meter: Meter = metrics.getMeter('my-service')
 */
export interface Meter {
  /** Makes an instrument for a value that goes up and down. */
  createObservableGauge(name: string, options?: InstrumentOptions): MeterInstrument
  /** Makes an instrument for a value that only grows. */
  createObservableCounter(name: string, options?: InstrumentOptions): MeterInstrument
}

/** What `reportMetrics` tells a meter about an instrument. */
interface InstrumentOptions {
  /** The help text of the metric. Default: no description. */
  readonly description?: string
}

/**
 * An instrument that asks for its values.
 *
 * @example
 * const register = (meter: Meter, length: () => number): void => {
 *   const instrument: MeterInstrument = meter.createObservableGauge('queue_length')
 *   instrument.addCallback((result) => result.observe(length()))
 * }
 */
export interface MeterInstrument {
  /** Has `callback` called whenever the values are collected. */
  addCallback(callback: MeterCallback): void
  /** Removes a callback that `addCallback` has added. */
  removeCallback(callback: MeterCallback): void
}

/** Reports the values of an instrument. */
export type MeterCallback = (result: { observe(value: number, attributes?: Record<string, string>): void }) => void

/**
 * Reports a server's metrics to OpenTelemetry, under the names that `/metrics` has, for as long as it is subscribed to.
 * A histogram comes as three counters, `…_bucket`, `…_sum` and `…_count`, which is how Prometheus stores one. The
 * stream emits nothing, and completes with `metrics$`. Each gauge then ends with a 0. OpenTelemetry cannot end a
 * series, so a former leader also reports 0 for its followers.
 *
 * @example
 * import { metrics } from '@opentelemetry/api'
 *
 * reportMetrics(server.metrics$, metrics.getMeter('my-service')).subscribe()
 */
export const reportMetrics = (metrics$: Observable<Metrics>, meter: Meter): Observable<never> =>
  new Observable((subscriber) => {
    let latest: ReadonlyMap<string, Samples> = new Map()
    const report = (name: string, kind: 'Counter' | 'Gauge', description: string): void => {
      const instrument = meter[`createObservable${kind}`](name, { description })
      const samplesNow = kind === 'Gauge' ? withEnded() : (samples: Samples): Samples => samples
      const callback: MeterCallback = (result) => {
        for (const { value, labels } of samplesNow(latest.get(name) ?? [])) result.observe(value, { ...labels })
        // The SDK is walking over its callbacks now, and would skip the next one.
        if (subscriber.closed) void Promise.resolve().then(() => instrument.removeCallback(callback))
      }
      instrument.addCallback(callback)
      // A gauge stays for one more collection, in which all its series have ended.
      if (kind === 'Counter') subscriber.add(() => instrument.removeCallback(callback))
    }
    subscriber.add(() => (latest = new Map()))
    subscriber.add(
      metrics$.subscribe({
        next: (metrics) => {
          const families = raftFamilies(metrics)
          const isFirst = latest.size === 0
          latest = new Map(families.flatMap(seriesOf))
          if (!isFirst) return
          for (const family of families)
            for (const [name] of seriesOf(family)) report(name, family.type === 'gauge' ? 'Gauge' : 'Counter', family.help)
        },
        error: (error: unknown) => subscriber.error(error),
        complete: () => subscriber.complete(),
      }),
    )
  })

type Samples = MetricFamily['samples']

/**
 * The SDK goes on exporting the last value of a series that is left out, such as a former leader's view of a follower.
 * So each collection also gets a 0 for the series that the one before it had, and that have ended since.
 */
const withEnded = (): ((samples: Samples) => Samples) => {
  let former: Samples = []
  return (samples) => {
    const present = new Set(samples.map(({ labels }) => JSON.stringify(labels)))
    const ended = former.filter(({ labels }) => !present.has(JSON.stringify(labels)))
    former = samples
    return [...samples, ...ended.map((sample) => ({ ...sample, value: 0 }))]
  }
}

/** The series of a family by their names: one, or the three of a histogram. */
const seriesOf = ({ type, name, samples }: MetricFamily): ReadonlyArray<readonly [name: string, samples: Samples]> =>
  (type === 'histogram' ? ['_bucket', '_sum', '_count'] : ['']).map((suffix) => [
    `rxraft_${name}${suffix}`,
    samples.filter((sample) => (sample.suffix ?? '') === suffix),
  ])
