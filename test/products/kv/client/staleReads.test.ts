import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { from, tap } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { createClient } from '../../../../streams/kv.js'
import type { Transport } from '../../../../streams/products/kv/transport.js'
import { httpTransport } from '../../../../streams/node.js'
import { bytes, ids, record, virtualCluster } from '../server/cluster.js'
import { type HttpCluster, httpCluster } from '../rest/httpCluster.js'

const get: KvCommand = { _tag: 'Get', key: key('a'), revision: null }
const put = (value: string): KvCommand => ({ _tag: 'Put', key: key('a'), value: bytes(value), prevKv: false })
const stale = { consistency: 'stale' } as const
const gotA = (value: string) => ({ _tag: 'Done', answer: { _tag: 'Got', kv: { key: 'a', value: bytes(value) } } })

describe('stale reads of a client', () => {
  it('are answered when there is no leader, and others are not', () => {
    const cluster = virtualCluster()
    const client = cluster.client({ timeoutMs: 3_000 })
    client.execute(put('1'))
    cluster.run(2_000)
    const leader = cluster.leader().id
    for (const id of ids) if (id !== leader) cluster.crash(id)
    cluster.run(3_000)
    const old = record(client.execute(get, stale))
    const linearizable = record(client.execute(get))
    cluster.run(5_000)
    expect(old.values).toMatchObject([gotA('1')])
    expect(linearizable.values).toMatchObject([{ _tag: 'Unavailable' }])
  })

  it('go to one server until it does not answer, and see what that server has', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const asked: string[] = []
    const send: Transport['send'] = (to, requests, how) =>
      from(cluster.transport.send(to, requests, how)).pipe(tap({ subscribe: () => how?.consistency === 'stale' && asked.push(to) }))
    const client = cluster.client({ transport: { ...cluster.transport, send } })
    const read = () => {
      const outcome = record(client.execute(get, stale))
      cluster.run(500)
      return outcome.values
    }
    client.execute(put('1'))
    cluster.run(1_000)
    expect([read(), read(), read()]).toMatchObject([[gotA('1')], [gotA('1')], [gotA('1')]])
    expect(new Set(asked).size).toBe(1)
    cluster.crash(asked[0]!)
    expect(read()).toMatchObject([gotA('1')])
    expect(new Set(asked).size).toBe(2)
  })

  it('end with the client, and at their deadline', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    ids.forEach(cluster.crash)
    const client = cluster.client({ timeoutMs: 1_000 })
    const late = record(client.execute(get, stale))
    cluster.run(2_000)
    const closed = record(client.execute(get, stale))
    client.close()
    expect([late, closed].map(({ values }) => values[0]?._tag)).toEqual(['Unavailable', 'Closed'])
  })

  it('are refused by a cluster that was made anew', () => {
    const cluster = virtualCluster()
    const client = cluster.client()
    client.execute(put('1'))
    cluster.run(2_000)
    cluster.renew()
    cluster.run(2_000)
    const outcome = record(client.execute(get, stale))
    cluster.run(1_000)
    expect(outcome.values).toMatchObject([{ _tag: 'Refused', refusal: { _tag: 'OtherHistory' } }])
  })

  it('know two kinds of consistency', async () => {
    const cluster = virtualCluster()
    await expect(cluster.client().get('a', { consistency: 'lease' as 'stale' })).rejects.toThrow(
      'consistency: must be one of linearizable, stale',
    )
  })
})

describe('stale reads over HTTP', () => {
  let cluster: HttpCluster
  beforeAll(async () => {
    cluster = await httpCluster()
    await cluster.leader()
  })
  afterAll(() => cluster.close())

  it('are answered by a follower, which takes no other batch', async () => {
    const leader = await cluster.leader()
    const follower = ids.find((id) => id !== leader)!
    const transport = httpTransport()
    const writer = createClient({ transport, endpoints: [cluster.urlOf(leader)] })
    const { revision } = await writer.put('a', '1')
    const reader = createClient({
      transport: { ...transport, send: (_, ...rest) => transport.send(cluster.urlOf(follower), ...rest) },
      endpoints: [cluster.urlOf(follower)],
      timeoutMs: 500,
    })
    expect((await reader.range('', stale)).revision).toBeLessThanOrEqual(revision)
    await expect(reader.range('')).rejects.toThrow(/No server took it/)
    expect(await cluster.ask(follower, { method: 'POST', path: '/v1/batch?consistency=old', body: '' })).toMatchObject({ status: 400 })
    writer.close()
    reader.close()
    transport.close()
  })
})
