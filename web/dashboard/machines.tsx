import { size } from '../../streams/products/kv/monitor/format.js'
import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import type { Shards } from '../../streams/products/kv/json/shards.js'
import { Panel } from '../look/panel.js'
import { pageAt } from './links.js'
import { leaderIn, sum } from './metrics.js'
import { fullDisksIn } from './verdict.js'

/** The machines of a sharded store. Each name leads to the dashboard of that machine. */
export const Machines = ({
  dashboard: { server, machines, groups },
  shards,
}: {
  readonly dashboard: Dashboard
  readonly shards: Shards
}) => {
  const replicas = groups.flatMap(({ members }) => members)
  const leaders = groups.map((group) => leaderIn(group)?.id)
  return (
    <Panel title="Machines">
      <table class="machines">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">State</th>
            {['Replicas', 'Leads', 'Disk'].map((title) => (
              <th scope="col" class="number">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {machines.map(({ id, url, answers }) => {
            const own = replicas.filter((one) => one.id === id)
            const { isLost = false, isDrained = false } = shards.machines[id] ?? {}
            const trouble = fullDisksIn(groups).includes(id)
              ? 'disk nearly full'
              : own.some(({ figures }) => figures === null) && 'a replica is silent'
            const health = answers ? (trouble === false ? 'Healthy' : 'Degraded') : 'Unavailable'
            return (
              <tr key={id}>
                <th scope="row">{url === null || id === server ? id : <a href={pageAt(url)}>{id}</a>}</th>
                <td>
                  <span class={`state ${health}`}>{answers ? 'up' : 'down'}</span>
                  {health === 'Degraded' && <span class="aside">{trouble}</span>}
                  {(isLost || isDrained) && <span class="faint aside">{isLost ? 'lost' : 'drained'}</span>}
                </td>
                <td class="number">{own.length}</td>
                <td class="number">{leaders.filter((leader) => leader === id).length}</td>
                <td class="number">{answers ? size(sum(own.map(({ figures }) => figures?.storageBytes ?? 0))) : '–'}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </Panel>
  )
}
