import { type Standing, standingOf } from '../../src/shards/standing.js'
import type { Shards } from '../../streams/kv/json/shards.js'
import { Panel } from '../look/panel.js'
import { pageOfGroup } from './links.js'

type Group = Shards['groups'][number]

const signs: Readonly<Record<Standing, string>> = { leads: '●', follows: '○', receives: '◌', wanted: '·', leaves: '×' }

/** The groups of a sharded store, by machine, and the replicas that move. */
export const ShardGrid = ({ shards: { machines, groups } }: { readonly shards: Shards }) => {
  const names = Object.keys(machines)
  return (
    <Panel title="Shards" wide>
      <div class="scrolls">
        <table class="shards">
          <thead>
            <tr>
              <th scope="col">Keys</th>
              {names.map((name) => (
                <th scope="col" class={machines[name]!.isDrained ? 'drained' : ''}>
                  {name}
                  {machines[name]!.isLost === true ? ' lost' : machines[name]!.isDrained && ' drained'}
                </th>
              ))}
              <th scope="col">Moves</th>
            </tr>
          </thead>
          <tbody>
            {groups.map((group) => (
              <tr key={group.group}>
                <th scope="row">
                  <a href={pageOfGroup(group.group)}>{group.prefix === '' ? 'all others' : group.prefix}</a>
                </th>
                {names.map((name) => (
                  <Replica is={standingOf(group, name)} />
                ))}
                <td>{moveOf(group, names)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Panel>
  )
}

const Replica = ({ is }: { readonly is: Standing | null }) => (
  <td class={is ?? ''}>
    {is !== null && (
      <>
        <span aria-hidden="true">{signs[is]}</span> {is}
      </>
    )}
  </td>
)

/** `n1 → n4`, while n4 replaces n1. */
const moveOf = (group: Group, names: ReadonlyArray<string>): string => {
  const are = (...standings: ReadonlyArray<Standing>): string =>
    names.filter((name) => standings.some((one) => one === standingOf(group, name))).join(', ')
  const to = are('wanted', 'receives')
  if (to !== '') return `${are('leaves')} → ${to}`.trim()
  return group.keys === 'Held' ? '' : 'waits for its keys'
}
