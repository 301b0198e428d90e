import { z } from 'zod'
import { type BarChart, bars } from './bars.js'

/** The output of `npm run bench -- --json` from which the charts in docs/ are drawn. */
export const resultsFile = 'bench/charts/results.json'

const Rate = z.number().positive()
const Speed = z.object({ '1 clients, /s': Rate, '64 clients, /s': Rate, '256 clients, /s': Rate })

const systems = {
  rxraft: 'openStore, 1,000,000 rows',
  PostgreSQL: 'PostgreSQL, 1,000,000 rows',
  Valkey: 'Valkey, 1,000,000 rows without indexes',
} as const

/** What the charts need of the results. */
export const Results = z.object({
  store: z.object({ [systems.rxraft]: Speed, [systems.PostgreSQL]: Speed, [systems.Valkey]: Speed }),
})
export type Results = z.infer<typeof Results>

const storeChart = ({ store }: Results): BarChart => ({
  title: 'Durable writes a second over HTTP, with a million rows (more is better)',
  note: 'Three replicas and their clients share one machine. Valkey keeps no indexes. Each panel has its own scale.',
  names: Object.keys(systems),
  panels: ([1, 64, 256] as const).map((clients) => ({
    title: clients === 1 ? '1 client' : `${clients} clients`,
    values: Object.values(systems).map((system) => store[system][`${clients} clients, /s`]),
  })),
})

/** The text of each chart, by its file. */
export const chartsOf = (results: Results): Readonly<Record<string, string>> => ({
  'docs/store-speed.svg': bars(storeChart(results)),
})
