import { everything } from '../../../../src/products/kv/index.js'
import { get, put, spoilableCluster } from '../../../products/service/hashCheck/spoiling.js'
import { ids, last, record } from '../../../products/kv/server/cluster.js'
import { findings, type Scenario } from './scenario.js'

/**
 * One of three servers applies a command wrongly, while another one is away. That one comes back, and the wrong one
 * must stop. Then it is restarted alone, and at last it is the only one that could send a snapshot.
 */
export const differingReplica: Scenario = {
  name: 'differing replica',
  checks: ['alarm', 'only the outvoted stops', 'serves nothing', 'hands over', 'stays stopped', 'sends no snapshot', 'idle'],
  run: (seed) => {
    const { say, violations } = findings()
    const cluster = spoilableCluster(seed + 1)
    const wrong = cluster.leader().id
    const [right, away] = ids.filter((id) => id !== wrong) as [string, string]
    const watch = record(cluster.server(wrong).watch({ range: everything }))

    cluster.crash(away)
    cluster.write('a', `spoil ${wrong}`)
    cluster.run(4_000)
    if (cluster.alarms().some((servers) => servers.length !== 2)) say('alarm', `two hashes differ: ${JSON.stringify(cluster.alarms())}`)
    if (cluster.stopped().length > 0) say('only the outvoted stops', `${cluster.stopped().join()} stopped without a majority`)

    cluster.start(away)
    cluster.run(4_000)
    if (cluster.alarms().some((servers) => servers.join() !== wrong)) say('alarm', `${wrong} differs: ${JSON.stringify(cluster.alarms())}`)
    if (cluster.stopped().join() !== wrong) say('only the outvoted stops', `${wrong} differs, and [${cluster.stopped().join()}] stopped`)
    if (cluster.leader().id === wrong) say('hands over', `${wrong} leads on`)
    const replies = [cluster.ask(wrong, get('a')), cluster.ask(wrong, get('a'), { consistency: 'stale' }), cluster.ask(wrong, put('b', ''))]
    if (replies.some((reply) => reply?._tag !== 'NotLeader') || !watch.completed) say('serves nothing', JSON.stringify(replies))
    const lastIndex = cluster.lastIndex()
    cluster.run(5_000)
    if (cluster.lastIndex() !== lastIndex) say('idle', `the log grew from ${lastIndex} to ${cluster.lastIndex()}`)

    cluster.mend()
    ids.forEach(cluster.crash)
    cluster.start(wrong)
    cluster.run(1_000)
    if (cluster.ask(wrong, get('a'), { consistency: 'stale' })?._tag !== 'NotLeader') say('stays stopped', `${wrong} serves again`)

    // Without the vote and the disk of the stopped replica, nothing could be written now.
    cluster.start(right)
    cluster.run(4_000)
    if (cluster.ask(right, put('c', ''))?._tag !== 'Written') say('hands over', `${right} and ${wrong} write nothing`)
    cluster.server(wrong).shrink().subscribe()
    cluster.run(500)
    cluster.crash(right)
    const restored = record(cluster.start(away).raft.restored$)
    cluster.run(4_000)
    if (restored.values.length > 0) say('sends no snapshot', `${away} has the snapshot of ${wrong}`)
    else if (last(cluster.server(wrong).raft.role$) !== 'Leader') say('sends no snapshot', `${wrong} was not asked for one`)
    ids.forEach(cluster.crash)
    return violations()
  },
}
