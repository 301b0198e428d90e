import { z } from 'zod'
import { type BarChart, bars } from './bars.js'

/** The output of `npm run bench -- --json` from which the charts in docs/ are drawn. */
export const resultsFile = 'bench/charts/results.json'

const Speed = z.object({ perSecond: z.object({ median: z.number().positive() }) })
const Contest = z.object({ rxraft: Speed, postgres: Speed, valkey: Speed })

const names = { rxraft: 'rxraft', postgres: 'PostgreSQL', valkey: 'Valkey' } as const

/** The title of a panel, by its contest. */
const titles = {
  'row, 64 clients': 'one row',
  'skewed, 64 clients': 'skewed transfers',
  'reads, 64 clients': '95 % reads',
  'row, 1 client': 'one row, 1 client',
} as const

const keysOf = <Key extends string>(record: Readonly<Record<Key, unknown>>): Key[] => Object.keys(record) as Key[]

const Latency = z.object({ medianMs: z.number().positive() })
const DistanceRow = z.object({ roundTripMs: z.number(), title: z.string(), limitMs: z.number(), rxraft: Latency, etcd: Latency })

/** What the charts need of the results. */
export const Results = z.object({
  store: z.object({ rows: z.number(), figures: z.object(Object.fromEntries(keysOf(titles).map((contest) => [contest, Contest]))) }),
  distance: z.array(DistanceRow),
})
export type Results = z.infer<typeof Results>

const storeChart = ({ store: { rows, figures } }: Results): BarChart => ({
  title: `Requests a second over HTTP, with 64 clients and ${rows.toLocaleString('en')} rows (more is better)`,
  note: 'Two of three disks have each write. Replicas and clients share one machine. Each panel has its own scale.',
  names: Object.values(names),
  panels: keysOf(titles).map((contest) => ({
    title: titles[contest],
    values: keysOf(names).map((system) => figures[contest]![system].perSecond.median),
  })),
})

const distanceChart = ({ distance }: Results, roundTripMs: number): BarChart => ({
  title: `Median latency in ms, with a round trip of ${roundTripMs} ms between three servers (less is better)`,
  note: '200 requests arrive each second, and a sync takes 4 ms. Each panel has its own scale.',
  names: ['rxraft', 'etcd', 'the limit'],
  panels: distance
    .filter((row) => row.roundTripMs === roundTripMs)
    .map(({ title, rxraft, etcd, limitMs }) => ({ title, values: [rxraft.medianMs, etcd.medianMs, limitMs] })),
})

/** The text of each chart, by its file. */
export const chartsOf = (results: Results): Readonly<Record<string, string>> => ({
  'docs/store-speed.svg': bars(storeChart(results)),
  ...Object.fromEntries(
    results.distance.map(({ roundTripMs }) => [`docs/distance-${roundTripMs}-ms.svg`, bars(distanceChart(results, roundTripMs))]),
  ),
})
