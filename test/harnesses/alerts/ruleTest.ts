import type { Scrape } from './cluster.js'
import type { Outage } from './outages.js'

export const scrapeEverySeconds = 5

/** The state before the outage, and its last one, are continued for this time. An outage may ask for longer. */
const heldSeconds = 720

/** How many scrapes are added before and after the recorded ones. */
type Held = readonly [before: number, after: number]

export interface Recorded {
  readonly job: string
  readonly ids: ReadonlyArray<string>
  /** The scrapes of all servers: one before the outage, then those during it. */
  readonly rounds: ReadonlyArray<ReadonlyArray<Scrape>>
}

/** A test for `promtool test rules`: no alert fires before the outage, and just these at its end. */
export const ruleTest = (recorded: Recorded, rules: string, { fires, afterSeconds = heldSeconds }: Outage): string => {
  // promtool loads at most 10,000 samples, so the scrapes of a long outage count as a minute each.
  const every = afterSeconds > heldSeconds ? 60 : scrapeEverySeconds
  const held = [heldSeconds / every, Math.max(heldSeconds, afterSeconds) / every] as const
  const firing = (seconds: number, alerts: ReadonlyArray<string>): ReadonlyArray<string> => [
    `      - expr: group by (alertname) (ALERTS{alertstate="firing"})`,
    `        eval_time: ${seconds}s`,
    `        exp_samples: [${alerts.map((name) => `{ labels: '{alertname="${name}"}', value: 1 }`).join(', ')}]`,
  ]
  return [
    '# Recorded from real servers by `npm run harness -- record-alerts`. outages.ts says what happened to them.',
    'rule_files: [../../../../examples/service/alerts.yml]',
    'evaluation_interval: 30s',
    'tests:',
    `  - interval: ${every}s`,
    '    promql_expr_test:',
    ...firing(heldSeconds, []),
    ...firing(heldSeconds + afterSeconds, fires),
    '    input_series:',
    ...seriesOf(recorded, rules, held).flatMap(([series, values]) => [`      - series: '${series}'`, `        values: ${values}`]),
    '',
  ].join('\n')
}

/** The series that the rules read, with the labels that Prometheus adds. */
const seriesOf = ({ job, ids, rounds }: Recorded, rules: string, held: Held): ReadonlyArray<readonly [string, string]> => {
  const used = new Set(rules.match(/rxraft_\w+/g))
  return ids.flatMap((id, i) => {
    const scrapes = rounds.map((round) => round[i] ?? null)
    const target = `job="${job}",instance="${id}"`
    const all = new Set(scrapes.flatMap((scrape) => [...(scrape?.keys() ?? [])]))
    const own = [...all].flatMap((series): ReadonlyArray<readonly [string, string]> => {
      const [, name = '', labels] = /^(\w+)(?:\{(.*)\})?$/.exec(series) ?? []
      const values = scrapes.map((scrape) => scrape?.get(series))
      return used.has(name)
        ? [[`${name}{${target}${labels === undefined ? '' : `,${labels}`}}`, valuesOf(values, name.endsWith('_total'), held)]]
        : []
    })
    return [
      [
        `up{${target}}`,
        valuesOf(
          scrapes.map((scrape) => Number(scrape !== null)),
          false,
          held,
        ),
      ] as const,
      ...own,
    ]
  })
}

/** In promtool's notation. After the last scrape a gauge stays, and a counter goes on as in the last half of them. */
const valuesOf = (values: ReadonlyArray<number | undefined>, isCounter: boolean, [held, more]: Held): string => {
  const during = values.slice(1).map((value, i) => value ?? (values[i] === undefined ? '_' : 'stale'))
  const span = Math.floor(during.length / 2)
  const [first, middle, last] = [values[0], values.at(-1 - span), values.at(-1)]
  const step = isCounter && last !== undefined && middle !== undefined ? Number(((last - middle) / span).toFixed(2)) : 0
  const before = first === undefined ? `_x${held + 1}` : `${first}x${held}`
  return [before, ...during, ...(last === undefined ? [] : [`${last + step}+${step}x${more}`])].join(' ')
}
