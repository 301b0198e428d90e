import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { createMonitor, type Monitor } from '../../../../streams/products/store/monitor/monitor.js'
import { prometheusText } from '../../../../streams/server/metrics/prometheusText.js'
import { decline, slice, table } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { ids, storeCluster } from '../cluster.js'

/** The sum of a series, such as `jobs_total{name="mail",outcome="ok"}`, in the metrics of any number of replicas. */
export const sumIn = (text: string, series: string): number =>
  text
    .split('\n')
    .filter((line) => line.startsWith(`rxraft_store_${series} `))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)

const throwsAt =
  readFileSync('test/products/store/monitor/monitored.ts', 'utf8')
    .split('\n')
    .findIndex((line) => line.trim().startsWith('throw new RangeError')) + 1

/** The pattern of the line that the log has for `shop.broken`. */
export const brokenLine = `The reducer shop/broken has thrown RangeError at [^,]*monitored\\.ts:${throwsAt}:\\d+`

/** `block` stands for synchronous work of this length. */
export const shopWith = (block: (ms: number) => void) =>
  slice({
    name: 'shop',
    initial: table<{ at: number; text?: string }>().index('at'),
    reducers: (reducer) => ({
      ordered: reducer(z.string(), (rows, id) => (rows.has(id) ? decline('taken') : rows.set(id, { at: 1 }))),
      shipped: reducer(z.string(), (rows, id) => void rows.delete(id)),
      filled: reducer((rows) => rows.set('large', { at: 1, text: 'x'.repeat(200_000) })),
      spoiled: reducer((rows) => rows.set('odd', { at: NaN })),
      slow: reducer(z.number(), (_, ms) => block(ms)),
      broken: reducer(z.string(), (_, message) => {
        throw new RangeError(message)
      }),
    }),
  })

/** Three stores in virtual time, each start with a monitor of its own. Only the monitors notice `block`. */
export const monitoredCluster = (seed = 1) => {
  let blockedMs = 0
  const block = (ms: number): void => void (blockedMs += ms)
  const shop = shopWith(block)
  const cluster = storeCluster({ shop }, { maxStateBytes: 100_000, onTrouble: () => undefined }, seed)
  const scheduler = { now: () => cluster.scheduler.now() + blockedMs, schedule: cluster.scheduler.schedule.bind(cluster.scheduler) }
  const monitors: Monitor[] = []
  const lines: string[] = []
  const warn = (line: string): void => void lines.push(line)
  const start = (id: string): void => {
    const codeMonitor = createMonitor({ scheduler, warn, inform: warn })
    const store = cluster.make(id, { codeMonitor })
    codeMonitor.attach(store, internalsOfStore(store))
    monitors.push(codeMonitor)
    store.start()
  }
  for (const id of ids) start(id)
  cluster.run(3_000)
  const text = (): string => prometheusText(monitors.flatMap((monitor) => monitor.families()))
  return { ...cluster, start, shop, block, lines, text, sum: (series: string) => sumIn(text(), series) }
}
