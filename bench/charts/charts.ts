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

/** What the charts need of the results. */
export const Results = z.object({
  store: z.object({ rows: z.number(), figures: z.object(Object.fromEntries(keysOf(titles).map((contest) => [contest, Contest]))) }),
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

/** The text of each chart, by its file. */
export const chartsOf = (results: Results): Readonly<Record<string, string>> => ({
  'docs/store-speed.svg': bars(storeChart(results)),
})
