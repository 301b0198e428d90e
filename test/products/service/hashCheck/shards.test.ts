import { expect, it } from '@jest/globals'
import { groupIn } from '../../../../src/products/kv/shards/map.js'
import { eventsOfGroups } from '../../../../streams/products/kv/monitor/alarms.js'
import { ids, last, record } from '../../kv/server/cluster.js'
import { machinesOf } from '../../kv/shards/cluster.js'
import { put, spoiling } from './spoiling.js'

it('a group of a sharded store outvotes its preferred leader, and does not hand back to it', () => {
  const cluster = machinesOf(ids, { hashCheckMs: 1_000 })
  const machines = ids.map((id) => cluster.start(id, ids, undefined, { state: spoiling(id) }))
  const [events] = machines.map((machine) => record(eventsOfGroups(machine, () => 0)))
  cluster.run(3_000)
  machines[0]!.divide('/a/')
  cluster.run(10_000)
  const wrong = groupIn(last(machines[0]!.map$)!, 2)!.preferredLeader
  cluster
    .server(wrong)
    .server(2)!
    .submit(put('/a/b', `spoil ${wrong}`))
  cluster.run(5_000)
  const leaders = record(machines[0]!.server(2)!.raft.leader$)
  cluster.run(10_000)
  expect(leaders.values).toEqual([expect.not.stringMatching(wrong)])
  expect([0, 2].map((group) => cluster.server(wrong).server(group)!.isOutvoted())).toEqual([false, true])
  expect(events!.values.flatMap(({ severity, text }) => (severity === 'Bad' ? [text] : []))).toEqual([
    expect.stringContaining(`group 2: hash alarm: The keys of group 2 at ${wrong} differ`),
  ])
})
