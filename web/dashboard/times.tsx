import type { Dashboard } from '../../streams/kv/dashboard/state.js'
import type { Durations } from '../../streams/raft/server/durations.js'
import { count } from '../../streams/api/eventLog/format.js'
import { Panel } from '../look/panel.js'
import { barsOf, leaderIn, within } from './metrics.js'

const height = 28

const atMost = (ms: number | null): string => (ms === null ? 'over 10 s' : ms < 1_000 ? `${ms} ms` : `${ms / 1_000} s`)

interface HistogramProps {
  readonly of: string
  readonly kind: 'commit' | 'disk'
  /** Null if they are not known now. The picture keeps its space. */
  readonly durations: Durations | null
}

const summaryOf = (durations: Durations | null): string => {
  if (durations === null) return 'not known now'
  if (durations.count === 0) return 'none yet'
  return `half in ${atMost(within(durations, 0.5))}, 99 % in ${atMost(within(durations, 0.99))}`
}

/** How long something took, as bars from 1 ms to 10 s and beyond. The sentence says the same without the picture. */
const Histogram = ({ of, kind, durations }: HistogramProps) => {
  const bars = durations === null ? [] : barsOf(durations)
  const top = Math.max(1, ...bars.map((bar) => bar.count))
  return (
    <figure class={`histogram ${kind}`}>
      <figcaption>
        <strong>{of}</strong> {summaryOf(durations)}
      </figcaption>
      <svg viewBox={`0 0 ${Math.max(1, bars.length) * 10} ${height}`} preserveAspectRatio="none" aria-hidden="true">
        {bars.map((bar, i) => {
          const tall = bar.count === 0 ? 0 : Math.max(1, (bar.count / top) * height)
          return (
            <rect x={i * 10 + 1} y={height - tall} width={8} height={tall}>
              <title>{`${bar.upToMs === null ? atMost(null) : `up to ${atMost(bar.upToMs)}`}: ${count(bar.count)}`}</title>
            </rect>
          )
        })}
      </svg>
      <div class="axis faint" aria-hidden="true">
        <span>1 ms</span>
        <span>10 s</span>
      </div>
    </figure>
  )
}

/** How long commits take at the leader, since it began to run. */
export const CommitTimes = ({ dashboard }: { readonly dashboard: Dashboard }) => {
  const leader = leaderIn(dashboard)
  return <Histogram of={`At ${leader?.id ?? 'the leader'}`} kind="commit" durations={leader?.figures?.commit ?? null} />
}

/** How long writes to the disk take at each server, since it began to run. */
export const DiskTimes = ({ dashboard }: { readonly dashboard: Dashboard }) => (
  <Panel title="Writes to the disk">
    {dashboard.members.map(({ id, figures }) => (
      <Histogram key={id} of={`At ${id}`} kind="disk" durations={figures?.write ?? null} />
    ))}
  </Panel>
)
