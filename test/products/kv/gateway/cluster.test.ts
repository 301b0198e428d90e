import { describe, expect, it } from '@jest/globals'
import { delayWhen, timer } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { readKey } from '../../../../src/products/kv/query.js'
import type { KvState } from '../../../../streams/products/kv/server/state.js'
import { kvStateMachine } from '../../../../streams/products/kv/server/stateMachine.js'
import { bytes, ids, text } from '../server/cluster.js'
import { append, gatewayCluster, writesThroughKills } from './gatewayCluster.js'

describe('gateways before a cluster, without any protocol between them', () => {
  it("give the leader's answer at every server", () => {
    const cluster = gatewayCluster(1)
    cluster.run(2_000)
    const outcomes = ids.map((id) => cluster.execute(id, append(id, { _tag: 'Once', idempotencyKey: key(id) })))
    cluster.run(200)
    const leader = cluster.leader().id
    expect(outcomes.map(({ values: [outcome] }) => outcome?._tag)).toEqual(ids.map(() => 'Replied'))
    const others = ids.filter((id) => id !== leader)
    expect(others.map((id) => cluster.gatewayOf(id).counts().forwarded)).toEqual([1, 1])
    expect(cluster.gatewayOf(leader).counts().forwarded).toBe(0)
  })

  it.each([
    { from: 'its log', everyEntries: 1_000 },
    { from: 'the snapshot of the leader', everyEntries: 150 },
  ])('let the leader answer while a server rebuilds its store from $from, and no longer', ({ from, everyEntries }) => {
    let lateMs = 0
    let slow = ''
    const stateOf =
      (id: string): KvState =>
      (options) => {
        const parts = kvStateMachine(options)
        const late = () => timer(id === slow ? lateMs : 0, options.scheduler)
        return { ...parts, stateMachine: (apply$, snapshot) => parts.stateMachine(apply$.pipe(delayWhen(late)), snapshot) }
      }
    const cluster = gatewayCluster(1, (id) => ({ state: stateOf(id), snapshots: { everyEntries } }))
    const get = { caller: anonymous, command: { _tag: 'Get', key: key('log'), revision: null } } as const
    cluster.run(2_000)
    const leader = cluster.leader().id
    slow = ids.find((id) => id !== leader)!
    cluster.execute(slow, get)
    cluster.run(20)
    if (from !== 'its log') cluster.network.isolate(slow)
    for (const count of [160, 120]) {
      for (let i = 0; i < count; i++) cluster.execute(leader, append('a', anonymous))
      cluster.run(1_000)
    }
    lateMs = 3_000
    if (from === 'its log') {
      cluster.crash(slow)
      cluster.restart(slow)
    } else {
      cluster.network.heal()
      cluster.run(300)
    }
    const written = cluster.execute(slow, append('b', anonymous))
    cluster.run(300)
    const read = cluster.execute(slow, get)
    cluster.run(20)
    expect(written.values).toMatchObject([{ result: { _tag: 'Written' } }])
    expect(read.values).toMatchObject([{ result: { kv: { value: bytes(`${'a '.repeat(280)}b `) } } }])

    cluster.run(4_000)
    const { forwarded } = cluster.gatewayOf(slow).counts()
    const later = cluster.execute(slow, get)
    cluster.run(20)
    expect([later.values, cluster.gatewayOf(slow).counts().forwarded]).toEqual([read.values, forwarded])
  })

  it('give no error to the clients of the other servers, and do no write twice, through a hundred kills of the leader', () => {
    expect(writesThroughKills(1, 100)).toEqual({ failed: [], twice: [], lost: [] })
  })

  it.each([1, 2, 3, 4, 5])('do each write once, through changes of leader (seed %d)', (seed) => {
    const cluster = gatewayCluster(seed)
    const outcomes: { readonly name: string; readonly at: string; readonly outcome: ReturnType<typeof cluster.execute> }[] = []
    /** Servers, by the round in which they crashed. Requests that they had not answered have no outcome. */
    const crashed = new Set<string>()
    cluster.run(2_000)
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 30; i++) {
        const name = `${round}.${i}`
        const at = cluster.servers()[i % cluster.servers().length]!.id
        outcomes.push({
          name,
          at: `${round} ${at}`,
          outcome: cluster.execute(at, append(name, i % 2 === 0 ? anonymous : { _tag: 'Once', idempotencyKey: key(name) })),
        })
        if (i === 10) cluster.network.isolate(cluster.leader().id)
        if (i === 20) cluster.network.heal()
        cluster.run(Math.floor(cluster.random() * 100))
      }
      cluster.run(4_000)
      const { id } = cluster.leader()
      cluster.crash(id)
      crashed.add(`${round} ${id}`)
      cluster.run(2_000)
      cluster.restart(id)
    }
    cluster.run(12_000)
    const log = readKey(cluster.leader().store(), { _tag: 'Get', key: key('log'), revision: null })
    const done = log._tag === 'Got' && log.kv !== null ? text(log.kv.value).trim().split(' ') : []
    expect(new Set(done).size).toBe(done.length)
    const acknowledged = outcomes.filter(({ outcome }) => outcome.values.some(({ _tag }) => _tag === 'Replied'))
    expect(done).toEqual(expect.arrayContaining(acknowledged.map(({ name }) => name)))
    expect(acknowledged.length).toBeGreaterThan(100)
    expect(outcomes.filter(({ at, outcome }) => outcome.values.length !== 1 && !crashed.has(at))).toEqual([])
  })
})
