import { encodeEntry } from '../../../../src/products/store/log/entry.js'
import { virtualSink } from '../../../products/store/archive/virtualSink.js'
import { archivedCluster } from '../../../products/store/archive/archivedCluster.js'
import { ids } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

/** A second cluster gets the sink of the first. It runs on older disks, or comes from another bootstrap. */
export const twoClusters: Scenario = {
  name: 'two clusters with one archive',
  checks: ['unspoiled', 'own history', 'remembered', 'reported'],
  run: (seed) => {
    const { say, violations } = findings()
    const isCopy = seed % 2 === 0
    const options = { seed, name: isCopy ? 'c' : 'h' }
    const shared = virtualSink()
    const first = archivedCluster(() => shared, options)
    first.write(8 + (seed % 5))
    first.run(2_000)
    const listFirst = (): string => JSON.stringify(shared.objects.list(`${first.health().history}/`, ''))
    const before = listFirst()

    const second = archivedCluster(() => shared, options)
    second.write(seed % 4 < 2 ? 0 : 16, 2)
    second.run(3_000)
    const { history } = second.health()
    const hasItsHistory = (id: string): boolean => second.health(id).history === history && second.isWhole(id)
    if (history === first.health().history || !ids.every(hasItsHistory)) say('own history', JSON.stringify(ids.map(second.health)))
    second.restartAll()
    second.write(2, 2)
    second.run(2_000)
    if (!ids.every(hasItsHistory)) say('remembered', `after a restart, ${history} has become ${JSON.stringify(second.health())}`)
    if ((second.health().problem !== null) !== isCopy) say('reported', `the problem is ${second.health().problem}`)
    if (listFirst() !== before) say('unspoiled', 'the second cluster has changed the history of the first')
    return violations()
  },
}

/** The last entry of an idle store ends a session, whose answers must leave the archive too. */
export const idleArchive: Scenario = {
  name: 'an archive of an idle store',
  checks: ['forgotten'],
  run: (seed) => {
    const sink = virtualSink()
    const { write, run, leader, isWhole } = archivedCluster(() => sink, { seed, keepMs: 4_000 })
    write(1 + (seed % 3))
    run(6_000)
    leader().raft.propose(encodeEntry({ _tag: 'Expire', unusedSince: 1_000, limit: 1_000 }))
    run(11_000)
    const { names } = sink.objects
    return names.length === 1 && isWhole('n1') ? [] : [{ check: 'forgotten', why: `the archive has ${names.join(', ')}` }]
  },
}
