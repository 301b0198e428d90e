import { describe, expect, it } from '@jest/globals'
import type { Observable } from 'rxjs'
import { record } from '../kvService/cluster.js'
import { clientsOf, keysOf } from './clients.js'

const clientOf = (...prefixes: ReadonlyArray<string>) => clientsOf(['n1', 'n2', 'n3'], prefixes)

describe('a client of a sharded store', () => {
  it('finds the shard of a key, and then asks it at once', async () => {
    const { client, wait, servers, leaderOf } = clientOf('/users/')
    await wait(client.put('/users/ada', '1'))
    await wait(client.append('/users/ada', '2'))
    expect((await wait(client.get('/users/ada')))!.value).toEqual(new TextEncoder().encode('12'))
    expect(servers.get(leaderOf(2)!)!.server(2)!.store().keys.size).toBe(1)
  })

  it('reads a range over several shards in order, and page by page', async () => {
    const { client, wait } = clientOf('/b/', '/d/')
    const keys = ['/a', '/b/1', '/b/2', '/c', '/d/1', '/e']
    for (const key of keys) await wait(client.put(key, key))
    expect(keysOf(await wait(client.range('/')))).toEqual(keys)
    expect(keysOf(await wait(client.range('/', { limit: 3 })))).toEqual(keys.slice(0, 3))
    expect(await wait(client.range('/', { limit: 3 }))).toMatchObject({ more: true })
    expect(await wait(client.range('/', { countOnly: true }))).toMatchObject({ count: 6 })
    expect(keysOf(await wait(client.range('/b/')))).toEqual(['/b/1', '/b/2'])
  })

  it('refuses to change two shards in one step, with their keys', async () => {
    const { client, wait } = clientOf('/users/')
    await expect(wait(client.deleteRange('/'))).rejects.toMatchObject({ reason: { refusal: { _tag: 'CrossShard' } } })
  })

  it('holds a lease in each shard that needs it, and ends it in all', async () => {
    const { client, wait, run } = clientOf('/b/', '/c/')
    const held = record(client.lease({ ttlMs: 3_000 }))
    run(500)
    const lease = held.values[0]!.id
    for (const key of ['/a', '/b/1', '/c/1']) await wait(client.put(key, '1', { lease }))
    run(10_000)
    expect(keysOf(await wait(client.range('/')))).toEqual(['/a', '/b/1', '/c/1'])
    held.stop()
    run(500)
    expect(keysOf(await wait(client.range('/')))).toEqual([])
  })

  it('locks a name in the shard of its key', () => {
    const { client, newClient, run } = clientOf('/locks/')
    const [first, second] = [record(client.lock('/locks/a')), record(newClient().lock('/locks/a'))]
    run(2_000)
    expect([first.values.length, second.values.length]).toEqual([1, 0])
    first.stop()
    run(2_000)
    expect(second.values).toHaveLength(1)
  })

  it('watches all shards of a prefix, also those that are made meanwhile', async () => {
    const { client, wait, divide, run } = clientOf('/b/')
    const watched = record(client.watch('/') as Observable<{ events: ReadonlyArray<{ _tag: string; item?: { key: string } }> }>)
    run(1_000)
    for (const key of ['/a', '/b/1']) await wait(client.put(key, '1'))
    divide('/c/')
    await wait(client.put('/c/1', '1'))
    run(15_000)
    expect(watched.error).toBeUndefined()
    expect(watched.values.flatMap(({ events }) => events.map(({ item }) => item!.key))).toEqual(['/a', '/b/1', '/c/1'])
  })
})
