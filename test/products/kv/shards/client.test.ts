import { describe, expect, it } from '@jest/globals'
import { concatMap, delay, from, lastValueFrom, type Observable, of, toArray } from 'rxjs'
import { isQuery, type KvRequest } from '../../../../src/products/kv/command.js'
import { nextRevision, type Revision } from '../../../../src/products/kv/ids.js'
import { decodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { Compacted } from '../../../../src/products/kv/result.js'
import type { KvChanges } from '../../../../streams/products/kv/client/items.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { op } from '../../../../streams/products/kv/client/op.js'
import { type Transport, transportTo } from '../../../../streams/products/kv/transport.js'
import { record } from '../server/cluster.js'
import { clientsOf, keysOf } from './clients.js'

const clientOf = (...prefixes: ReadonlyArray<string>) => clientsOf(['n1', 'n2', 'n3'], prefixes)

const keysTold = (told: ReadonlyArray<KvChanges>): ReadonlyArray<string> =>
  told.flatMap(({ events }) => events.map((event) => (event._tag === 'Put' ? event.item.key : `-${event.key}`)))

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

  it('scans several shards in more than one page', async () => {
    const { client, wait } = clientOf('/b/')
    const value = new Uint8Array(1 << 20)
    // The first page ends before the shard.
    const keys = [...Array.from({ length: 17 }, (_, i) => `/a${i + 10}`), '/b/1', '/c']
    for (const key of keys) await wait(client.put(key, value))
    expect(await wait(client.range('/'))).toMatchObject({ more: true })
    expect(keysOf({ items: await wait(lastValueFrom(from(client.scan('/')).pipe(toArray()))) })).toEqual(keys)
  })

  it('finds a shard while group 0 has no majority', async () => {
    const { client, newClient, wait, stopGroup, run } = clientOf('/b/')
    const { revision } = await wait(client.put('/b/1', '1'))
    stopGroup(0)
    const [now, since] = [record(newClient().watch('/b/')), record(newClient().watch('/b/', { fromRevision: revision }))]
    run(3_000)
    const fresh = newClient()
    fresh.put('/a', '1').catch(() => undefined) // It waits for group 0, and keeps no other operation waiting.
    await wait(fresh.txn().then(op.put('/b/2', '1')).commit())
    expect(keysOf(await wait(newClient().range('/b/')))).toEqual(['/b/1', '/b/2'])
    expect([keysTold(now.values), keysTold(since.values)]).toEqual([['/b/2'], ['/b/1', '/b/2']])
  })

  it.each(['/', '/x/', '/x/1'])('tells a watch of %s each change once and in order, also if it lags over a divide', async (prefix) => {
    const { client, newClient, transport, scheduler, random, wait, divide, run } = clientOf()
    const slow: Transport = {
      ...transport,
      watch: (endpoint, ...rest) =>
        from(transport.watch(endpoint, ...rest)).pipe(
          concatMap((one) => of(one).pipe(delay(endpoint.includes('/') ? 0 : 3_000, scheduler))),
        ),
    }
    const lagging = record(createClient({ transport: slow, endpoints: ['n1'], scheduler, random }).watch(prefix))
    const prompt = record(client.watch(prefix))
    run(1_000)
    const { revision } = await wait(client.put('/x/1', '1'))
    await wait(client.delete('/x/1'))
    await wait(client.put('/x/10', '1'))
    divide('/x/')
    for (let i = 0; i < 5; i++) await wait(client.put('other', '1'))
    await wait(client.put('/x/1', '2'))
    // The second one knows the new group, whose history begins later.
    const resumed = [newClient(), client].map((one) => record(one.watch(prefix, { fromRevision: revision })))
    run(20_000)
    const all = ['/x/1', '-/x/1', '/x/10', '/x/1']
    expect([lagging, prompt, ...resumed].map(({ values }) => keysTold(values))).toEqual([all, all, all, all])
  })

  it('resumes a watch from before two divides, and says from where to go on once that is compacted', async () => {
    const { client, wait, run, divide } = clientOf()
    const { revision } = await wait(client.put('/b/x/1', '1'))
    for (const prefix of ['/b/', '/b/x/']) {
      await wait(client.put('/b/x/1', prefix))
      divide(prefix)
    }
    const last = await wait(client.put('/b/x/2', '1'))
    const resumed = record(client.watch('/b/x/', { fromRevision: revision }))
    run(1_000)
    expect(keysTold(resumed.values)).toEqual(['/b/x/1', '/b/x/1', '/b/x/1', '/b/x/2'])

    await wait(lastValueFrom(client.execute({ _tag: 'Compact', revision: nextRevision(revision as Revision) })))
    const late = record(client.watch('/b/x/', { fromRevision: revision }))
    run(5_000)
    expect(late.error).toMatchObject({ reason: { _tag: 'Compacted' } })
    const { reason } = late.error as { reason: Compacted }
    const onward = record(client.watch('/b/x/', { fromRevision: reason.compactRevision }))
    run(1_000)
    expect(onward.values.at(-1)!.revision).toBe(last.revision)
  })

  it('goes on from one group to its parts, if it was made for that group', async () => {
    const { transport, scheduler, random, wait } = clientOf('/b/')
    const client = createClient({ transport: transportTo(0, transport), endpoints: ['n1', 'n2', 'n3'], scheduler, random })
    await wait(client.put('/b/1', '1'))
    expect(keysOf(await wait(client.range('/')))).toEqual(['/b/1'])
  })

  it('refuses one revision for a watch of several shards', async () => {
    const { client, newClient, wait, run } = clientOf('/b/')
    await wait(client.put('/b/1', '1'))
    const { revision } = await wait(client.put('/b/1', '2'))
    const watched = record(newClient().watch('/', { fromRevision: revision }))
    run(1_000)
    expect(watched.error).toMatchObject({ reason: { _tag: 'CrossShard' } })
  })

  it('misses no write that follows the call of a watch, even if reads are slow', async () => {
    const { transport, scheduler, random, wait, run } = clientOf('/b/')
    const isRead = (request: Uint8Array): boolean => isQuery((decodeRequest(request) as { right: KvRequest }).right.command)
    const send: Transport['send'] = (endpoint, requests) =>
      of(null).pipe(
        delay(requests.some(isRead) ? 50 : 0, scheduler),
        concatMap(() => transport.send(endpoint, requests)),
      )
    const client = createClient({ transport: { ...transport, send }, endpoints: ['n1', 'n2', 'n3'], scheduler, random, maxBatch: 1 })
    const putAll = () => wait(Promise.all(['/a', '/b/1'].map((key) => client.put(key, '1'))))
    await putAll()
    const watched = record(client.watch('/'))
    await putAll()
    run(1_000)
    expect([...keysTold(watched.values)].sort()).toEqual(['/a', '/b/1'])
  })
})
