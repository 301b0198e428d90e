import { count } from '../../streams/products/kv/monitor/format.js'
import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import type { Durations } from '../../streams/server/metrics/durations.js'
import { Panel } from '../look/panel.js'
import { BarChart } from './barChart.js'
import { groupOfPage } from './links.js'
import { barsOf, boundText, leaderIn, type Moment, rememberedMs, together, within } from './metrics.js'

/** The commits of the last minute, and how long commits and writes have taken since the servers started. */
export const Charts = ({ dashboard, moments }: { readonly dashboard: Dashboard; readonly moments: ReadonlyArray<Moment> }) => {
  const ofGroup = dashboard.shards === null ? '' : `, group ${groupOfPage ?? 0}`
  return (
    <>
      <Rate title="Commits" moments={moments} />
      <Histogram title={`Commit time${ofGroup}`} durations={leaderIn(dashboard)?.figures?.commit ?? null} />
      <Histogram title={`Disk sync${ofGroup}`} durations={together(dashboard.members.flatMap(({ figures }) => figures?.write ?? []))} />
    </>
  )
}

interface RateProps {
  readonly title: string
  /** `failing` and `declined` are the parts of `rate` that have ended so. */
  readonly moments: ReadonlyArray<Pick<Moment, 'at' | 'ms' | 'rate'> & { readonly failing?: number; readonly declined?: number }>
}

/** How often something has happened in each second of the last minute. */
export const Rate = ({ title, moments }: RateProps) => {
  const { at: now = 0, rate = 0 } = moments.at(-1) ?? {}
  const partOf = (at: number): number => Math.max(0, 1 - (now - at) / rememberedMs)
  const bars = moments.flatMap(({ at, ms, rate, failing = 0, declined = 0 }) => {
    const bar = { from: partOf(at - ms), to: partOf(at), value: rate, title: `${count(rate)} a second` }
    // Each bar covers the lower part of the one before it.
    const declinedBar = { ...bar, value: failing + declined, title: `${count(declined)} of ${bar.title} declined`, kind: 'declined' }
    const failingBar = { ...bar, value: failing, title: `${count(failing)} of ${bar.title} failed`, kind: 'failing' }
    return [bar, ...(declined > 0 ? [declinedBar] : []), ...(failing > 0 ? [failingBar] : [])]
  })
  return (
    <Panel title={title} note={<span class="faint">{count(rate)} a second</span>}>
      <BarChart
        label={`${title} per second in the last minute`}
        unit="/s"
        bars={bars}
        ticks={[60, 45, 30, 15, 0].map((ago) => ({ at: partOf(now - ago * 1_000), text: ago === 0 ? 'now' : `−${ago} s` }))}
      />
    </Panel>
  )
}

/** How long something took. `durations` is null if no server tells them now. */
export const Histogram = ({ title, durations }: { readonly title: string; readonly durations: Durations | null }) => {
  const bars = durations === null ? [] : barsOf(durations)
  const all = Math.max(1, durations?.count ?? 0)
  return (
    <Panel title={title} note={<span class="faint">{summaryOf(durations)}</span>}>
      <BarChart
        label={`${title}: the share of each duration`}
        unit=" %"
        bars={bars.map((bar, i) => ({
          from: i / bars.length,
          to: (i + 1) / bars.length,
          value: (100 * bar.count) / all,
          title: `${bar.upToMs === null ? '' : 'up to '}${boundText(bar.upToMs)}: ${count(bar.count)}`,
        }))}
        ticks={bars.flatMap(({ upToMs }, i) =>
          upToMs !== null && Number.isInteger(Math.log10(upToMs)) ? [{ at: (i + 1) / bars.length, text: boundText(upToMs) }] : [],
        )}
      />
    </Panel>
  )
}

const summaryOf = (durations: Durations | null): string => {
  if (durations === null) return 'not known now'
  if (durations.count === 0) return 'none yet'
  return `p50 ${boundText(within(durations, 0.5))} · p99 ${boundText(within(durations, 0.99))}`
}
