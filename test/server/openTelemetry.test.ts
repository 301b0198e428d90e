import { expect, it } from '@jest/globals'
import { AggregationTemporality, InMemoryMetricExporter, MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics'
import { reportMetrics } from '../../streams/server/metrics/openTelemetry.js'
import { alone } from './cluster.js'

const exporting = () => {
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE)
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 2 ** 30 })
  const meter = new MeterProvider({ readers: [reader] }).getMeter('test')
  const collected = async () => {
    exporter.reset()
    await reader.forceFlush()
    const metrics = exporter.getMetrics().flatMap(({ scopeMetrics }) => scopeMetrics.flatMap((scope) => scope.metrics))
    return new Map(metrics.map(({ descriptor, dataPoints }) => [descriptor.name, dataPoints]))
  }
  return { meter, collected, reader }
}

it('reports to a meter of OpenTelemetry what /metrics says, for as long as it is subscribed to', async () => {
  const { meter, collected, reader } = exporting()
  const { server, lead, run } = alone()
  const reporting = reportMetrics(server.metrics$, meter).subscribe()
  lead()
  server.propose('hello')
  run(2_000)

  const points = await collected()
  expect(points.get('rxraft_term')).toMatchObject([{ value: 1 }])
  expect(points.get('rxraft_role')).toContainEqual(expect.objectContaining({ attributes: { role: 'Leader' }, value: 1 }))
  expect(points.get('rxraft_commit_duration_seconds_count')).toMatchObject([{ value: 2 }])
  expect(points.get('rxraft_commit_duration_seconds_bucket')).toContainEqual(
    expect.objectContaining({ attributes: { le: '+Inf' }, value: 2 }),
  )

  reporting.unsubscribe()
  run(2_000)
  const countOf = (all: typeof points) => all.get('rxraft_steps_total')?.map(({ value }) => value)
  expect(countOf(await collected())).toEqual(countOf(points)) // OpenTelemetry keeps the last value that it was given
  server.kill()
  await reader.shutdown()
})

it.each(['close', 'kill'] as const)('a leader is exported as none after its %s', async (stop) => {
  const { meter, collected, reader } = exporting()
  const { server, lead, run } = alone()
  reportMetrics(server.metrics$, meter).subscribe()
  lead()
  run(2_000)
  const leads = async () => (await collected()).get('rxraft_role')?.find(({ attributes }) => attributes['role'] === 'Leader')?.value
  expect(await leads()).toBe(1)
  void server[stop]()
  run(2_000)
  expect([await leads(), await leads()]).toEqual([0, 0])
  await reader.shutdown()
})
