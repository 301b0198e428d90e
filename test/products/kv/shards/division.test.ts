import { describe, expect, it } from '@jest/globals'
import { root } from '../../../../src/products/kv/auth/state.js'
import { key } from '../../../../src/products/service/key.js'
import { defaultTuning } from '../../../../streams/server/options/options.js'
import { last, record } from '../server/cluster.js'
import { coldKeys, keysIn, prefix, runDivide, victims, withKeys } from './division.js'
import { ann, enabling, put, withShards } from './storeUsers.js'

// More: SEEDS=3,4,5 npm run jest -- test/products/kv/shards/division.test.ts
const seeds = (process.env['SEEDS'] ?? '1').split(',').map(Number)

describe('a prefix that has keys becomes a shard while clients work', () => {
  it.each(seeds)('tells its progress, and writes pause for less than an election timeout: seed %p', (seed) => {
    const { wrong, told, pauseMs } = runDivide(seed, 'none')
    expect(wrong).toEqual([])
    expect(told.values.filter((step) => !('machine' in step)).slice(-3)).toEqual(
      ['Given', 'Held', 'Deleted'].map((_tag) => ({ _tag, group: 2 })),
    )
    expect(told.values).toContainEqual(expect.objectContaining({ _tag: 'Copying', of: coldKeys + 3 }))
    expect(Math.max(...pauseMs)).toBeLessThan(defaultTuning.electionTimeoutMs.min)
  })

  it.each(seeds.flatMap((seed) => victims.slice(1).map((victim) => ({ seed, victim }))))(
    'goes on after a crash of $victim at each step: seed $seed',
    ({ seed, victim }) => expect(runDivide(seed, victim).wrong).toEqual([]),
  )

  it('is called off when the history outgrows the hold, and can be tried again', () => {
    const { server, client, stores, until, run } = withKeys(1, { limits: { maxHistoryBytes: 5_000 } })
    const first = record(server('n1').divide(prefix))
    until(() => stores(2).some((store) => keysIn(store) > 0))
    for (let i = 0; i < 100; i++) client.execute(put('other'))
    run(3_000)
    expect(String(first.error)).toMatch(/called off.*faster than its keys were copied/)
    expect(last(server('n1').map$)!.groups).toHaveLength(1)
    expect(stores(2)).toEqual([])
    expect(stores(0).map(keysIn)).toEqual([coldKeys, coldKeys, coldKeys])
    server('n1').divide(prefix)
    run(5_000)
    expect([...stores(0), ...stores(3)].map(keysIn)).toEqual([0, 0, 0, coldKeys, coldKeys, coldKeys])
    client.close()
  })

  it('is called off by an operator, but not after the switch', () => {
    const { server, client, stores, until, run } = withKeys(1)
    const first = record(server('n1').divide(prefix))
    until(() => stores(2).some((store) => keysIn(store) > 0))
    const early = record(server('n2').callOff(prefix))
    run(2_000)
    expect([early.error, String(first.error)]).toEqual([undefined, expect.stringContaining('An operator has asked')])
    expect([...stores(0), ...stores(2)].map(keysIn)).toEqual([coldKeys, coldKeys, coldKeys])
    server('n1').divide(prefix)
    until(() => stores(0).some(({ shard }) => shard.given.length > 0))
    const late = record(server('n2').callOff(prefix))
    run(2_000)
    expect(String(late.error)).toContain('have changed their group already')
    expect([...stores(0), ...stores(3)].map(keysIn)).toEqual([0, 0, 0, coldKeys, coldKeys, coldKeys])
    client.close()
  })

  it('leaves the keys in the new group if the old one is recovered from a replica without the switch', () => {
    const { server, client, stores, until, run, network, leaderOf, crash } = withKeys(1)
    server('n1').divide(prefix)
    until(() => stores(2).some((store) => keysIn(store) > 0))
    const [old, next] = last(server('n1').map$)!.groups
    const behind = old!.wanted.find((id) => id !== leaderOf(0) && id !== next!.preferredLeader)!
    network.isolate(behind)
    run(5_000)
    for (const id of old!.wanted) if (id !== behind) crash(id)
    network.rejoin(behind)
    run(5_000)
    expect(server(behind).server(0)!.store().shard.given).toEqual([])
    server(behind).recover({ group: 0, from: behind }, { force: true })
    run(15_000)
    expect(stores(0).map((store) => [keysIn(store), store.shard.given.length])).toEqual(Array(stores(0).length).fill([0, 1]))
    expect(stores(0)).not.toEqual([])
    client.close()
  })

  it('answers a change of users only when a group that receives a copy has it', () => {
    const { change, asking, server, run, leaderOf } = withShards([], 1, { maxCommandBytes: 10_000 })
    for (let i = 0; i < 150; i++) asking(0, { _tag: 'Put', key: key(`/a/${i}`), value: new Uint8Array(5_000), prevKv: false })
    server('n1').divide('/a/')
    while (last(server('n1').map$)!.groups[1]?.copy === undefined) run(1)
    for (const how of enabling) change(0, how)
    expect(server(leaderOf(2)!).server(2)!.store()).toMatchObject({ historyId: null, auth: { isEnabled: true } })
  })

  it('takes the users along', () => {
    const { change, ask, divide } = withShards([])
    for (const how of enabling) change(0, how)
    ask(0, put('/a/1'), root)
    divide('/a/')
    const get = { _tag: 'Get', key: key('/a/1'), revision: null } as const
    expect(ask(2, get, ann)).toMatchObject({ _tag: 'Got', kv: { modRevision: 2 } })
    expect(ask(2, get)).toEqual({ _tag: 'AuthRefused', reason: 'UserEmpty' })
    expect(ask(2, put('/a/1'), ann)).toEqual({ _tag: 'AuthRefused', reason: 'PermissionDenied' })
  })
})
