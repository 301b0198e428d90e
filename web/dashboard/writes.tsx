import type { ComponentChildren } from 'preact'
import type { Dashboard } from '../../streams/kv/dashboard/state.js'
import { count } from '../../streams/api/eventLog/format.js'
import { Panel } from '../look/panel.js'
import { maxMoments, type Moment, ratesOf } from './metrics.js'

interface WritesProps {
  readonly dashboard: Dashboard
  readonly moments: ReadonlyArray<Moment>
  readonly children: ComponentChildren
}

const width = maxMoments - 1
const height = 20

/** The commits of the last minute, and what the store holds. */
export const Writes = ({ dashboard: { server, members }, moments, children }: WritesProps) => {
  const rates = ratesOf(moments)
  const top = Math.max(1, ...rates)
  const now = rates.at(-1) ?? 0
  const figures = members.find(({ id }) => id === server)?.figures
  const facts: ReadonlyArray<readonly [string, number | undefined]> = [
    ['Revision', figures?.revision],
    ['Keys', figures?.keys],
    ['Sessions', figures?.sessions],
    [`Watches at ${server}`, figures?.watches],
    [`Snapshots at ${server}`, figures ? figures.snapshotsTaken + figures.snapshotsInstalled : undefined],
  ]
  return (
    <Panel title="Commits">
      <p>
        <strong class="big">{count(now)}</strong> a second
      </p>
      <div>
        <svg class="rates" viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" aria-hidden="true">
          {rates.map((rate, i) => {
            const tall = (rate / top) * height
            return <rect x={width - rates.length + i + 0.1} y={height - tall} width={0.8} height={tall} />
          })}
        </svg>
        <div class="axis faint">
          <span>a minute ago</span>
          <span>at most {count(Math.max(0, ...rates))}</span>
          <span>now</span>
        </div>
      </div>
      {children}
      <dl class="facts">
        {facts.map(([name, value]) => (
          <div>
            <dt>{name}</dt>
            <dd>{value === undefined ? '–' : count(value)}</dd>
          </div>
        ))}
      </dl>
    </Panel>
  )
}
