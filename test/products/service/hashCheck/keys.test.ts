import { describe, expect, it, jest } from '@jest/globals'
import { atOnce } from '../../../../src/timeSlices.js'
import { anonymous, key, type KvCommand } from '../../../../src/products/kv/index.js'
import { hashingKeys } from '../../../../src/products/kv/keysHash.js'
import { paced } from '../../../../streams/products/service/hashCheck/paced.js'
import { memoryNetwork, memoryStorage, VirtualScheduler } from '../../../../streams/index.js'
import { createWiredRaft } from '../../../../streams/server/createRaft.js'
import { kvServerOver } from '../../../../streams/products/kv/server/kvServer.js'
import { bytes, ids, record, virtualCluster } from '../../kv/server/cluster.js'
import { differingReplica } from '../../../harnesses/mutations/scenarios/differingReplica.js'
import { get, put, spoilableCluster, spoiling } from './spoiling.js'

describe('a healthy cluster', () => {
  it('compares its keys once after a write, by the hash of HashKV, and then writes nothing, also after a restart', () => {
    const cluster = spoilableCluster()
    const before = cluster.lastIndex()
    cluster.write('a', 'b')
    cluster.run(20_000)
    const store = cluster.leader().store()
    const hash = atOnce(hashingKeys(store, store.revision))
    expect(store.hashCheck).toMatchObject({ revision: 2, replicas: ids.map((id) => ({ id, hash, standing: 'Sound' })) })
    const follower = ids.find((id) => id !== cluster.leader().id)!
    cluster.crash(follower)
    cluster.start(follower)
    cluster.run(20_000)
    expect(cluster.lastIndex()).toBe(before + 5)
  })

  it('takes the commands of a check from no client', () => {
    const cluster = spoilableCluster()
    const commands: KvCommand[] = [
      { _tag: 'CheckHashes', voters: [['n1']], members: [] },
      { _tag: 'ReportHash', index: 1, server: 'n2', hash: 1 },
    ]
    for (const command of commands) expect(cluster.ask('n1', { caller: anonymous, command })).toMatchObject({ _tag: 'Malformed' })
  })

  it('begins no check while a member runs a release that does not know it', () => {
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler })
    const options = { id: 'n1', network: network.join('n1'), storage: memoryStorage(['n1']), scheduler, hashCheckMs: 100 }
    const server = kvServerOver((given, wiring) => createWiredRaft({ ...given, stateMachineVersion: 6 }, wiring), options)
    server.start()
    scheduler.runUntil(2_000)
    server.submit(put('a', 'b'))
    scheduler.runUntil(4_000)
    expect(server.store()).toMatchObject({ revision: 2, hashCheck: null })
  })

  it('does not compare with `hashCheckMs: null`', () => {
    const cluster = spoilableCluster(1, { hashCheckMs: null })
    cluster.write('a', 'spoil n1')
    cluster.run(70_000)
    expect(cluster.leader().store().hashCheck).toBeNull()
  })

  it('lets a replica abstain whose snapshot has forgotten the revision', () => {
    const cluster = spoilableCluster(1, { hashCheckMs: 10_000 })
    const away = ids.find((id) => id !== cluster.leader().id)!
    cluster.crash(away)
    cluster.write('a', 'b')
    cluster.run(8_000)
    cluster.write('a', 'c')
    cluster.ask(cluster.leader().id, { caller: anonymous, command: { _tag: 'Compact', revision: cluster.leader().store().revision } })
    cluster.leader().shrink().subscribe()
    cluster.run(100)
    cluster.start(away)
    cluster.run(3_000)
    const own = cluster
      .leader()
      .store()
      .hashCheck!.replicas.find(({ id }) => id === away)
    expect(own).toMatchObject({ hasReported: true, hash: null, standing: 'Sound' })
  })
})

describe('a replica that differs', () => {
  it('is found, stops, hands over, stays stopped, still votes and sends no snapshot', () => {
    expect(differingReplica.run(0)).toEqual([])
  })

  it('is found by default, and shown on the console if the program does not listen', () => {
    const warned = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const cluster = virtualCluster(1, {}, undefined, (id) => ({ state: spoiling(id) }))
    cluster.run(2_000)
    cluster.leader().submit(put('a', 'spoil n2'))
    cluster.run(60_000)
    const sentence =
      'rxraft: The keys at n2 differ from those of the majority, and are not served. Stop n2, say `rxraft repair DIR` there, and start it again.'
    expect(warned.mock.calls).toEqual([[sentence], [sentence], [sentence]])
    warned.mockRestore()
  })

  it('is found while users are enabled', () => {
    const cluster = spoilableCluster()
    cluster.write('a', 'spoil n2')
    const root = key('root')
    const changes = [
      { _tag: 'AddUser', name: root, password: bytes('secret') },
      { _tag: 'GrantRole', user: root, role: root },
      { _tag: 'EnableAuth', tokenKey: bytes('key') },
    ]
    for (const change of changes) cluster.leader().submit({ caller: anonymous, command: { _tag: 'ChangeAuth', change } as KvCommand })
    cluster.run(100)
    expect(cluster.leader().store()).toMatchObject({ auth: { isEnabled: true }, hashCheck: null })
    cluster.run(3_000)
    expect(cluster.stopped()).toEqual(['n2'])
  })

  it('stops no one if all three differ', () => {
    const cluster = spoilableCluster()
    cluster.write('a', 'spoil n1, spoil n2')
    cluster.run(3_000)
    expect(cluster.alarms()).toEqual([ids, ids, ids])
    expect(ids.map((id) => cluster.ask(id, get('a'))?._tag)).toEqual(['Got', 'Got', 'Got'])
  })

  it('serves again when its keys are equal, even if the checks were turned off', () => {
    const options: { hashCheckMs?: null } = {}
    const cluster = spoilableCluster(1, options)
    cluster.write('a', 'spoil n2')
    cluster.run(3_000)
    expect(cluster.stopped()).toEqual(['n2'])
    options.hashCheckMs = null
    ids.forEach(cluster.crash)
    ids.forEach(cluster.start)
    cluster.run(5_000)
    expect(cluster.stopped()).toEqual(['n2'])
    cluster.write('a', 'right')
    cluster.run(12_000)
    expect([cluster.stopped(), cluster.alarms().flat()]).toEqual([[], []])
    expect(cluster.ask('n2', get('a'))).toMatchObject({ _tag: 'Got' })
  })

  it('raises no alarm once it is removed', () => {
    const cluster = spoilableCluster()
    cluster.write('a', 'spoil n2')
    cluster.run(3_000)
    cluster.leader().raft.changeMembership({ remove: ['n2'] })
    cluster.run(3_000)
    expect(cluster.leader().hashAlarm()).toBeNull()
    expect(cluster.leader().store().hashCheck).toMatchObject({ voters: [['n1', 'n3']] })
  })
})

it('the hashing of all groups together takes a tenth of the time', () => {
  let workedMs = 0
  const scheduler = Object.assign(new VirtualScheduler(), { wallNow: () => workedMs })
  function* work(): Generator<void, string> {
    for (let i = 0; i < 100; i++, yield) workedMs += 2
    return 'done'
  }
  const results = [1, 2, 3].map(() => record(paced(scheduler, work)))
  scheduler.runUntil(3_000)
  expect(workedMs).toBeLessThanOrEqual(302)
  scheduler.runUntil(6_100)
  expect(results.flatMap(({ values }) => values)).toEqual(['done', 'done', 'done'])
})
