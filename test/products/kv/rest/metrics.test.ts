import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { asyncScheduler, noop } from 'rxjs'
import { countedBackups } from '../../../../streams/replica/backup/counted.js'
import { archiveFamilies } from '../../../../streams/products/store/archive/health.js'
import { createMonitor } from '../../../../streams/products/store/monitor/monitor.js'
import { probesOf } from '../../../../streams/replica/probes.js'
import { sizeFamilies, versionFamilies } from '../../../../streams/products/store/open/metrics.js'
import { noLines } from '../../../../src/values/rows/lines.js'
import { keyFamilies } from '../../../../streams/server/metrics/metricFamilies.js'
import { clockFamily } from '../../../../streams/products/store/lead/wrongClock.js'
import { dueFamilies } from '../../../../streams/products/store/jobs/due/metrics.js'
import { HangWatch } from '../../../../streams/products/store/jobs/hangWatch.js'
import { scheduleFamilies } from '../../../../streams/products/store/jobs/metrics.js'
import { pageFamilies } from '../../../../streams/products/store/serve/metrics.js'
import { httpCluster, type HttpCluster } from './httpCluster.js'
import { type Metric, metricsIn, metricsPage } from './metricsPage.js'
import { manualPages } from '../../../docs/pages.js'

const pagePath = 'docs/api/metrics.md'

let cluster: HttpCluster
/** The metrics that a leader and a replica of an application report, by name. */
let reported: ReadonlyMap<string, Metric>
beforeAll(async () => {
  cluster = await httpCluster({}, { keepsLeader: true })
  const { text } = await cluster.ask(await cluster.leader(), { path: '/metrics' })
  const health = () => ({ isReady: true, conditions: [], voters: [], failureTolerance: 0 }) as never
  const dueReports = new Set([{ name: 'mail', index: () => noLines, ends: { Done: 0 } }])
  const backups = countedBackups(() => Readable.from([])).family()
  const families = [
    backups,
    ...keyFamilies({ count: 0, bytes: 0, maxBytes: 1 }),
    ...createMonitor({ warn: noop, inform: noop }).families(),
    clockFamily({ _tag: 'Unknown' }),
    ...archiveFamilies({ position: null, lagMs: 0, problem: null }),
    ...versionFamilies(1, { _tag: 'Ready', version: 2, message: '' }),
    ...sizeFamilies({ bytes: 0, maxBytes: 1 }),
    ...pageFamilies({ pages: 0, queries: 0, refusedPages: {}, refusedQueries: {} }),
    ...dueFamilies({ dueReports, scheduler: asyncScheduler } as never),
    ...scheduleFamilies({ hangWatches: new Set([new HangWatch('sync', noop, asyncScheduler)]) }),
  ]
  const ofReplica = await probesOf(
    health,
    cluster.servers.get('n1')!.raft,
    () => families,
    () => undefined,
  ).metrics()
  reported = metricsIn(text, ofReplica)
})
afterAll(() => cluster.close())

const used = /\b(?:rxraft|process|nodejs)_[a-z_]+/g
const namesIn = (file: string): ReadonlyArray<string> =>
  [...new Set(readFileSync(file, 'utf8').match(used) ?? [])].map((name) =>
    reported.has(name) ? name : name.replace(/_(bucket|sum|count)$/, ''),
  )

describe('the metrics of /metrics', () => {
  it('are all on their page, with the help text that /metrics has', () => {
    const page = metricsPage([...reported.values()])
    if (process.env['GOLDEN'] === 'write') writeFileSync(pagePath, page)
    // After a change of a metric, `GOLDEN=write npm run jest -- test/products/kv/rest/metrics.test.ts` writes the page.
    expect(readFileSync(pagePath, 'utf8')).toBe(page)
    expect([...page.matchAll(/^\| `(\w+)` \| (?:counter|gauge|histogram) \|/gm)].map(([, name]) => name).sort()).toEqual(
      [...reported.keys()].sort(),
    )
  })

  it('have a remedy in every alert', () => {
    const alerts = readFileSync('examples/service/alerts.yml', 'utf8').split('- alert: ').slice(1)
    expect(alerts.length).toBeGreaterThan(5)
    expect(alerts.filter((alert) => !/^ +remedy: \S/m.test(alert))).toEqual([])
  })

  it('have made every alert fire in a recorded outage', () => {
    const recorded = readdirSync('test/harnesses/alerts/recorded').map((name) =>
      readFileSync(`test/harnesses/alerts/recorded/${name}`, 'utf8'),
    )
    const alerts = [...readFileSync('examples/service/alerts.yml', 'utf8').matchAll(/- alert: (\w+)/g)].map(([, name]) => name!)
    expect(alerts.filter((name) => !recorded.some((test) => test.includes(`alertname="${name}"`)))).toEqual([])
  })

  it('are the only ones that pages name', () => {
    const names = [pagePath, ...manualPages().map(({ path }) => path)].flatMap(namesIn)
    expect(names.length).toBeGreaterThan(60)
    expect(names.filter((name) => !reported.has(name))).toEqual([])
  })

  it.each(['grafana.json', 'alerts.yml'])('%s uses only figures that exist', (file) => {
    const names = namesIn(`examples/service/${file}`)
    expect(names.length).toBeGreaterThan(3)
    expect(names.filter((name) => !reported.has(name))).toEqual([])
  })
})
