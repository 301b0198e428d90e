import { useState } from 'preact/hooks'
import { count } from '../../streams/products/kv/monitor/format.js'
import { type Activity, type Overview, unknownReducer } from '../../streams/replica/admin/dashboard.js'
import { Histogram, Rate } from '../dashboard/charts.js'
import { boundText, sum, within } from '../dashboard/metrics.js'
import { Panel } from '../look/panel.js'
import { commandsWith, useLatest } from './api.js'
import { linkTo } from './place.js'
import { dateOf } from './texts.js'

interface Column {
  readonly title: string
  /** The tooltip of the heading. */
  readonly meaning: string
  /** `more` is left out where the page is narrow, and `bad` is red unless it is zero. */
  readonly kind: string
  readonly figure: (activity: Activity, seconds: number) => number | null
  readonly text: (figure: number) => string
}

const latency = (part: number): Pick<Column, 'figure' | 'text'> => ({
  figure: ({ durations }) => (durations === null || durations.count === 0 ? null : (within(durations, part) ?? Number.MAX_VALUE)),
  text: (ms) => boundText(ms === Number.MAX_VALUE ? null : ms),
})

const rateText = (rate: number): string => `${rate < 10 ? Number(rate.toPrecision(rate < 1 ? 1 : 2)) : count(rate)}/s`

const columns: ReadonlyArray<Column> = [
  {
    title: 'Rate',
    meaning: 'Runs a second at all replicas, in the last minute',
    kind: '',
    figure: ({ runs }, seconds) => (seconds === 0 ? null : sum(runs) / seconds),
    text: rateText,
  },
  {
    title: 'Failed',
    meaning: 'Failed runs at all replicas, in the last minute',
    kind: 'bad',
    figure: ({ failures }) => sum(failures),
    text: count,
  },
  {
    title: 'Ever failed',
    meaning: 'Failed runs since each replica started',
    kind: 'more',
    figure: ({ failuresSinceStart }) => failuresSinceStart,
    text: count,
  },
  {
    title: 'Declined',
    meaning: 'Declined commands in the last minute. They are not failures',
    kind: 'more',
    figure: ({ kind, declined }) => (kind === 'reducer' ? declined : null),
    text: count,
  },
  { title: 'p50', meaning: 'The median time of a run in the last minute, without the commit', kind: 'more', ...latency(0.5) },
  { title: 'p99', meaning: 'The 99th percentile of the time of a run in the last minute', kind: '', ...latency(0.99) },
]

const keyOf = ({ kind, name }: Activity): string => `${kind} ${name}`

const isIdle = ({ runs }: Activity): number => Number(sum(runs) === 0)

/** It is greatest for the reducer that has thrown last, and 0 for code without a known error. */
const recencyOf = (lastThrows: Overview['lastThrows'], { kind, name }: Activity): number =>
  lastThrows.toReversed().findIndex(({ type }) => kind === 'reducer' && type === name) + 1

const byTrouble = (lastThrows: Overview['lastThrows'], a: Activity, b: Activity): number =>
  b.failuresSinceStart - a.failuresSinceStart || recencyOf(lastThrows, b) - recencyOf(lastThrows, a) || isIdle(a) - isIdle(b)

/** A sortable table of the application's code, and the charts of the chosen row. At first, failures come first. */
export const Activities = ({ activities, intervals, lastThrows }: Pick<Overview, 'activities' | 'intervals' | 'lastThrows'>) => {
  const [order, setOrder] = useState({ title: 'Failed', isAscending: false })
  const [chosenKey, choose] = useState<string | null>(null)
  const seconds = sum(intervals.map(({ ms }) => ms)) / 1_000
  const column = columns.find(({ title }) => title === order.title)
  const compare = (a: Activity, b: Activity): number =>
    column === undefined ? a.name.localeCompare(b.name) : (column.figure(a, seconds) ?? -1) - (column.figure(b, seconds) ?? -1)
  const sorted = activities.toSorted((a, b) => (order.isAscending ? compare(a, b) : compare(b, a)) || byTrouble(lastThrows, a, b))
  const chosen = sorted.find((one) => keyOf(one) === chosenKey) ?? sorted[0]
  const direction = order.isAscending ? 'ascending' : 'descending'
  const heading = (title: string, kind: string, meaning?: string) => (
    <th scope="col" class={kind} title={meaning} aria-sort={title === order.title ? direction : undefined}>
      <button type="button" onClick={() => setOrder({ title, isAscending: title === order.title ? !order.isAscending : title === 'Name' })}>
        {title}
      </button>
    </th>
  )
  return (
    <>
      <Panel
        title="Reducers, queries and jobs"
        kind="major tall"
        wide={chosen === undefined}
        note={<span class="faint">in the last {count(Math.min(60, seconds))} s</span>}
      >
        <div class="scrolled">
          <table class="fixed activities">
            <thead>
              <tr>
                {heading('Name', '')}
                <th scope="col" class="more">
                  Runs
                </th>
                {columns.map(({ title, kind, meaning }) => heading(title, `number ${kind}`, meaning))}
              </tr>
            </thead>
            <tbody>
              {sorted.map((one) => (
                <Row key={keyOf(one)} activity={one} seconds={seconds} isChosen={one === chosen} onChoose={() => choose(keyOf(one))} />
              ))}
            </tbody>
          </table>
        </div>
        {chosen === undefined && <p class="faint">Nothing has run yet.</p>}
        {chosen?.kind === 'reducer' && (chosen.failuresSinceStart > 0 || recencyOf(lastThrows, chosen) > 0) && (
          <LastError key={chosen.name} type={chosen.name === unknownReducer ? null : chosen.name} />
        )}
      </Panel>
      {chosen !== undefined && <Charts activity={chosen} intervals={intervals} />}
    </>
  )
}

interface RowProps {
  readonly activity: Activity
  readonly seconds: number
  readonly isChosen: boolean
  readonly onChoose: () => void
}

const Row = ({ activity, seconds, isChosen, onChoose }: RowProps) => (
  <tr>
    <th scope="row">
      <button type="button" aria-label={activity.name} aria-pressed={isChosen} onClick={onChoose}>
        {activity.name.split(/(?<=\/)/).flatMap((part) => [part, <wbr />])}
      </button>{' '}
      {activity.name === unknownReducer && <small class="faint">missing at the leader</small>}
      {activity.kind !== 'reducer' && <small class="faint">{activity.kind}</small>}
    </th>
    <td class="more">
      <Sparkline {...activity} />
    </td>
    {columns.map(({ kind, figure, text }) => {
      const value = figure(activity, seconds)
      return <td class={`number ${kind} ${value ? '' : 'faint'}`}>{value === null ? '–' : text(value)}</td>
    })}
  </tr>
)

const Sparkline = ({ runs, failures }: Activity) => {
  const top = Math.max(1, ...runs)
  const outline = (counts: ReadonlyArray<number>): string =>
    `M${60 - counts.length} 1${counts.map((one) => `V${1 - one / top}h1`).join('')}V1z`
  return (
    <svg class="sparkline" viewBox="0 0 60 1" preserveAspectRatio="none" role="img" aria-label={count(sum(runs))}>
      <path d={outline(runs)} />
      <path d={outline(failures)} class="failing" />
    </svg>
  )
}

type ChartProps = { readonly activity: Activity } & Pick<Overview, 'intervals'>

/** The runs of the last minute. Those that have failed or were declined have colours of their own. */
export const Runs = ({ title, activity: { runs, failures, declines }, intervals }: ChartProps & { readonly title: string }) => (
  <Rate
    title={title}
    moments={intervals.map(({ at, ms }, i) => {
      const rateOf = (counts: ReadonlyArray<number>): number => (1_000 * (counts[i] ?? 0)) / ms
      return { at, ms, rate: rateOf(runs), failing: rateOf(failures), declined: rateOf(declines) }
    })}
  />
)

const Charts = ({ activity, intervals }: ChartProps) => (
  <>
    <Runs title={`Runs of ${activity.name}`} activity={activity} intervals={intervals} />
    {activity.durations === null || activity.durations.count === 0 ? (
      <Panel title="Its latency">
        <p class="faint">No replica has timed a run in the last minute.</p>
      </Panel>
    ) : (
      <Histogram title="Its latency" durations={activity.durations} />
    )}
  </>
)

/** The latest error of the commands with this type. Null stands for all types. */
export const LastError = ({ type }: { readonly type: string | null }) => {
  const filter = type === null ? 'threw' : `${type} threw`
  const last = useLatest(() => commandsWith(filter), [filter])
    ?.items.filter((item) => item._tag === 'Command')
    .find((command) => (type === null || command.type === type) && command.problem !== null)
  return (
    <p class="lastError">
      <a href={linkTo('commands', { filter })}>{type === null ? 'All errors' : `Errors of ${type}`}</a>
      {last === undefined ? (
        <span class="faint">The replicas' logs say where earlier errors were thrown.</span>
      ) : (
        <code class="bad">
          {last.at === null ? 'earlier' : <time dateTime={new Date(last.at).toISOString()}>{dateOf(last.at)}</time>} {last.problem}
        </code>
      )}
    </p>
  )
}
