import { type GroupRole, groupRoleOf } from '../../src/products/kv/shards/groupRole.js'
import { count } from '../../streams/products/kv/monitor/format.js'
import type { Dashboard, Group } from '../../streams/products/kv/dashboard/state.js'
import type { Shards as ShardMap } from '../../streams/products/kv/json/shards.js'
import { Panel } from '../look/panel.js'
import { pageOfGroup } from './links.js'
import { highest, leaderIn } from './metrics.js'
import { healthOf } from './verdict.js'

type Planned = ShardMap['groups'][number]

/** The groups of a sharded store, each with its health and its replicas. */
export const Shards = ({ dashboard, shards }: { readonly dashboard: Dashboard; readonly shards: ShardMap }) => (
  <Panel title="Shards" kind="major">
    <table class="shards">
      <thead>
        <tr>
          <th scope="col">Prefix</th>
          <th scope="col">State</th>
          <th scope="col">Replicas</th>
          <th scope="col" class="number more">
            Keys
          </th>
          <th scope="col" class="number more">
            Group
          </th>
        </tr>
      </thead>
      <tbody>
        {shards.groups.map((planned, i) => (
          <Shard key={planned.group} {...{ dashboard, planned }} group={dashboard.groups[i]!} />
        ))}
      </tbody>
    </table>
  </Panel>
)

const Shard = ({ dashboard, planned, group }: { readonly dashboard: Dashboard; readonly planned: Planned; readonly group: Group }) => {
  const { health } = healthOf(group, dashboard)
  const isKnown = group.members.some(({ figures }) => figures !== null)
  return (
    <tr>
      <th scope="row">
        <a href={pageOfGroup(group.group)}>{planned.prefix === '' ? 'all other keys' : planned.prefix}</a>
      </th>
      <td>
        {planned.keys === 'Held' ? (
          <span class={`state ${health}`}>{health.toLowerCase()}</span>
        ) : (
          <span class="state">has no keys yet</span>
        )}
      </td>
      <td>
        <ul class="replicas">
          {dashboard.machines.flatMap(({ id, refuses }) => {
            const is = replicaAt(id, planned, group)
            return is === null
              ? []
              : [
                  <li key={id} class={is}>
                    <b>{id}</b> {is === 'down' && refuses ? 'unknown' : is}
                  </li>,
                ]
          })}
        </ul>
      </td>
      <td class="number more">{isKnown ? count(highest(group, 'keys')) : '–'}</td>
      <td class="number more">{group.group}</td>
    </tr>
  )
}

/** The map has the last leader that was reported. The replicas know who leads now. */
const replicaAt = (machine: string, planned: Planned, group: Group): GroupRole | 'down' | null =>
  group.members.some(({ id, figures }) => id === machine && figures === null)
    ? 'down'
    : groupRoleOf({ ...planned, leader: leaderIn(group)?.id ?? null }, machine)
