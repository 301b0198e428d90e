import { expect, it } from '@jest/globals'
import { deepStrictEqual as equal, match, ok } from 'node:assert'
import { versionOf, voterSets } from '../../../src/raft/state/configuration.js'
import { backupStream, contentsIn } from '../../../streams/replica/backup/format.js'
import { inMemory } from '../../../streams/storage/disk/largeBytes.js'
import type { AppMachine } from '../../../streams/products/store/simulate/cluster/machine.js'
import { copyOf, recoveredVolume, restoredVolume } from '../../../streams/products/store/simulate/cluster/volume.js'
import { type ClusterByHand, isReady, playByHand, writes } from './byHand.js'
import { startAlone } from './growing.js'

const start = (machine: AppMachine): AppMachine => (machine.start(), machine)
const kill = (...machines: ReadonlyArray<AppMachine>): void => machines.forEach((machine) => machine.crash('kept', 0))
const storeOf = ({ running }: AppMachine) => running!.store
const conditionsAt = ({ running }: AppMachine) => running?.store.health().conditions ?? []
const has = (machine: AppMachine, tag: string): boolean => conditionsAt(machine).some(({ _tag }) => _tag === tag)
const write = (machine: AppMachine, token: string) => storeOf(machine).dispatch(writes.made(token)).result()
const stateOf = (machine: AppMachine): unknown => storeOf(machine).getState()['writes']
const votersAt = ({ server }: AppMachine): number => voterSets(server!.log.configuration).flat().length

type Three = readonly [AppMachine, AppMachine, AppMachine]

/** Three voters that have the write `a`. The checks know one history, so they are off. */
const three = async (cluster: ClusterByHand, n1 = start(cluster.machine('n1')), options = {}): Promise<Three> => {
  cluster.turnChecksOff()
  const machines = [n1, start(cluster.machine('n2', options)), start(cluster.machine('n3', options))] as const
  ok(await cluster.until(() => machines.every(isReady) && cluster.voters().length === 3))
  await write(n1, 'a')
  await cluster.wait(500)
  return machines
}

const backupOf = async (machine: AppMachine): Promise<Buffer> => Buffer.concat(await storeOf(machine).backup().toArray())

const histories: Readonly<Record<string, (cluster: ClusterByHand) => Promise<void>>> = {
  'a replica keeps the writes that two restored volumes lack, and they serve on': async (cluster) => {
    const [n1, n2, n3] = await three(cluster)
    const copies = [copyOf(n1.volume), copyOf(n2.volume)] as const
    for (const token of ['b', 'c']) await write(n3, token)
    await cluster.wait(500)
    await write(n3, 'd')
    kill(n1, n2, n3)
    ;[n1.volume, n2.volume] = copies
    ok(await cluster.until(() => [n1, n2].map(start).every(isReady)))
    for (let i = 0; i < 50; i++) await write(n1, 'later')
    start(n3)
    ok(await cluster.until(() => has(n3, 'OtherHistory')))
    await cluster.wait(12_000)
    equal([n1, n2, n3].map(isReady), [true, true, false])
    match(String(stateOf(n3)), /^ a b c/)
    equal(
      [n1, n2].map((one) => has(one, 'OtherHistoryHeard')),
      [true, true],
    )
  },

  'a replica that knows the others as copies names their history too': async (cluster) => {
    const machines = await three(cluster)
    const leader = cluster.leader()!
    const others = machines.filter((machine) => machine !== leader)
    const copies = others.map(({ volume }) => copyOf(volume))
    for (const token of ['b', 'c']) await write(leader, token)
    await cluster.wait(500)
    kill(...others)
    cluster.network.isolate(leader.id)
    others.forEach((machine, i) => start(Object.assign(machine, { volume: copies[i] })))
    ok(await cluster.until(() => others.every(isReady)))
    cluster.network.heal()
    await cluster.wait(5_000)
    equal([has(leader, 'OtherHistory'), stateOf(leader), others.every(isReady)], [true, ' a b c', true])
  },

  'a restored replica waits for a second one, which may be empty, and its term rises at each restore': async (cluster) => {
    const [n1, n2, n3] = await three(cluster)
    const backup = await backupOf(n1)
    const terms: number[] = [n1.server!.currentTerm]
    for (let i = 0; i < 4; i++) {
      for (const machine of [n1, n2, n3]) machine.wipe()
      n1.volume = (await restoredVolume(n1.name, backup)).volume
      start(n1)
      ok(!(await cluster.until(() => n1.server?.role._tag === 'Leader', 6_000)))
      match(n1.whyNotReady()!, /only voter .* no answer of n2 and n3/)
      start(n2)
      ok(await cluster.until(() => isReady(n1), 3_000))
      equal([stateOf(n1), versionOf(n1.server!.log.base.configuration)], [' a', 10])
      terms.push(n1.server!.currentTerm)
    }
    ok(
      terms.every((term, i) => i === 0 || (term > terms[i - 1]! && term > 10 ** 11)),
      terms.join(),
    )
  },

  'a restore of an older backup has the cluster version of the last release, and a term from the clock': async (cluster) => {
    const [n1, n2, n3] = await three(cluster)
    const contents = contentsIn(inMemory(await backupOf(n1)))
    for (const clusterVersion of [8, undefined]) {
      const backup = Buffer.concat(await backupStream(() => Promise.resolve({ ...contents, clusterVersion }), undefined).toArray())
      for (const machine of [n1, n2, n3]) machine.wipe()
      n1.volume = (await restoredVolume(n1.name, backup)).volume
      ok(await cluster.until(() => start(n1).server !== null))
      equal(versionOf(n1.server!.log.configuration), 9)
      ok(n1.server!.currentTerm > 10 ** 11)
      start(n2)
      ok(await cluster.until(() => isReady(n1)))
    }
  },

  'a recovered replica does not serve beside the former cluster, which names it': async (cluster) => {
    const [n1, n2, n3] = await three(cluster)
    kill(n1)
    n1.volume = (await recoveredVolume(n1.volume)).volume
    start(n1)
    ok(!(await cluster.until(() => n1.server?.role._tag === 'Leader', 12_000)))
    match(n1.whyNotReady()!, /n1 has another history than n. and n.*rxraft recover/)
    equal(
      [n2, n3].map((one) => [isReady(one), has(one, 'OtherHistoryHeard')]),
      [
        [true, true],
        [true, true],
      ],
    )
    n1.wipe()
    start(n1)
    ok(await cluster.until(() => isReady(n1) && ![n1, n2, n3].some((one) => has(one, 'OtherHistoryHeard'))))
  },

  'a copy from the time when a replica was alone never leads': async (cluster) => {
    const n1 = await startAlone(cluster)
    const copy = copyOf(n1.volume)
    await three(cluster, n1)
    kill(n1)
    n1.volume = copy
    start(n1)
    ok(!(await cluster.until(() => n1.server?.role._tag === 'Leader' || isReady(n1), 15_000)))
    ok(has(n1, 'OtherHistory'))
  },

  'a copy whose `peers` names only itself stops when it is called': async (cluster) => {
    const n1 = await startAlone(cluster)
    const copy = copyOf(n1.volume)
    await three(cluster, n1)
    kill(n1)
    await cluster.wait(3_000)
    n1.volume = copy
    Object.assign(n1.options, { peers: ['n1'] })
    cluster.passes = (_from, _to, message) => message === undefined // As TCP does, the others refuse the copy.
    start(n1)
    ok(await cluster.until(() => cluster.events.some(({ _tag, message }) => _tag === 'Stopped' && /another history/.test(message)), 4_000))
  },

  'a cluster that has grown and then shrunk to one restarts alone': async (cluster) => {
    const machines = await three(cluster, await startAlone(cluster))
    const last = cluster.leader()!
    const others = machines.filter((machine) => machine !== last)
    await storeOf(last)
      .raft.changeMembership({ remove: others.map(({ name }) => name) })
      .result()
    await write(last, 'b')
    await cluster.wait(500)
    kill(...machines)
    ok(await cluster.until(() => isReady(start(last)), 2_000))
  },

  'a cluster that has shrunk to one restarts alone, also if nothing was written since': async (cluster) => {
    const machines = await three(cluster, await startAlone(cluster))
    const last = cluster.leader()!
    await storeOf(last)
      .raft.changeMembership({ remove: machines.filter((machine) => machine !== last).map(({ name }) => name) })
      .result()
    kill(...machines)
    ok(await cluster.until(() => isReady(start(last)), 2_000))
  },

  'a follower that becomes the only voter leads, although the removed ones have stopped': async (cluster) => {
    const machines = await three(cluster, await startAlone(cluster))
    const leader = cluster.leader()!
    const last = machines.find((machine) => machine !== leader)!
    const others = machines.filter((machine) => machine !== last)
    storeOf(leader).raft.changeMembership({ remove: others.map(({ name }) => name) })
    cluster.passes = (_from, to) => to !== last || votersAt(last) > 1
    await cluster.wait(100)
    kill(...others)
    await cluster.wait(10_000)
    kill(last)
    ok(await cluster.until(() => isReady(start(last)), 2_000))
  },

  'a new disk of the first replica raises no alarm while it reads the log of the time when that was alone': async (cluster) => {
    const n1 = await startAlone(cluster)
    const [, n2] = await three(cluster, n1, { maxEntriesPerMessage: 1, maxInflightMessages: 1 })
    n1.wipe()
    ok(await cluster.until(() => cluster.leader() !== null))
    const isAlone = (): boolean => (n1.server?.log.lastIndex ?? 0) > 0 && votersAt(n1) === 1
    cluster.passes = (_from, to, message) => to !== n1 || !isAlone() || message?._tag !== 'AppendEntries' || message.entries.length === 0
    start(n1)
    ok(await cluster.until(isAlone))
    ok(!(await cluster.until(() => [n1, n2].some((one) => has(one, 'OtherHistory') || has(one, 'OtherHistoryHeard')), 12_000)))
    cluster.passes = () => true
    ok(await cluster.until(() => isReady(n1)))
  },

  'a learner that was added by its name alone gets ready': async (cluster) => {
    await three(cluster, start(cluster.machine('n1', { heal: false })), { heal: false })
    const n4 = start(cluster.machine('n4', { heal: false, mayVote: false }))
    const peerAddress = { host: 'n4', port: 7501 }
    await storeOf(cluster.leader()!)
      .raft.changeMembership({ add: [{ id: 'n4', peerAddress, learner: true }] })
      .result()
    ok(await cluster.until(() => isReady(n4) && cluster.isMember(n4), 10_000))
  },

  'a founder under a new name is ready only when it has the vote of the old one': async (cluster) => {
    const [n1] = await three(cluster)
    kill(n1)
    const n4 = start(cluster.machine('n4', { peers: ['n2', 'n3', 'n4'] }))
    ok(await cluster.until(() => isReady(n4)))
    equal(cluster.voters(), ['n2', 'n3', 'n4'])
  },
}

it.each(Object.keys(histories))('%s', async (name) => {
  expect(await playByHand(1, histories[name]!, Date.UTC(2027, 0, 1))).toBeNull()
})
