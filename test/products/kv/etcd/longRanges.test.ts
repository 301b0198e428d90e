import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { lastValueFrom, toArray } from 'rxjs'
import { createClient } from '../../../../streams/kv.js'
import { httpTransport } from '../../../../streams/node.js'
import { type RangeRequest, rangeRequest, rangeResponse, rangeStreamResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { bytes } from '../../../harnesses/etcdCompare/draw.js'
import { answer, type EtcdCluster, etcdCluster, responses } from './etcdCluster.js'

/* A server sends only so many keys and bytes in one answer. Clients of etcd do not know that. */

let cluster: EtcdCluster
beforeAll(async () => {
  cluster = await etcdCluster({}, { keepsLeader: true, maxRangeKeys: 10, maxRangeBytes: 1 << 20 })
  const transport = httpTransport()
  const client = createClient({ transport, endpoints: Object.values(cluster.peers) })
  for (let i = 10; i < 35; i++) await client.put(`k${i}`, `${99 - i}`)
  for (let i = 0; i < 5; i++) await client.put(`large${i}`, new Uint8Array(1_000_000))
  client.close()
  transport.close()
})
afterAll(() => cluster.close())

const request = (prefix: string, given: Partial<RangeRequest>): RangeRequest => ({
  ...rangeRequest.decode(new Uint8Array(0)),
  key: bytes(prefix),
  rangeEnd: bytes(`${prefix}~`),
  ...given,
})
const client = () => cluster.clients.get(cluster.leaderId)!
const range = async (prefix: string, given: Partial<RangeRequest> = {}) => {
  const found = await answer(client(), '/etcdserverpb.KV/Range', [rangeRequest, rangeResponse], request(prefix, given))
  if (typeof found === 'string') throw new Error(found)
  const text = (i: number): string => Buffer.from(found.kvs.at(i)!.key).toString()
  return { length: found.kvs.length, first: text(0), last: text(-1), more: found.more, count: found.count }
}

describe('a range for a client of etcd', () => {
  it.each<readonly [string, Partial<RangeRequest>, object]>([
    ['has all keys', {}, { length: 25, first: 'k10', last: 'k34', more: false }],
    ['has as many as are asked for', { limit: 22 }, { length: 22, last: 'k31', more: true }],
    ['has no more if the limit is the number of keys', { limit: 25 }, { length: 25, more: false }],
    ['is sorted as a whole', { sortOrder: 2 }, { length: 25, first: 'k34', last: 'k10', more: false }],
    ['is sorted by values that it leaves out', { sortTarget: 4, sortOrder: 1, keysOnly: true, limit: 12 }, { first: 'k34', last: 'k23' }],
  ])('%s', async (_, given, expected) => {
    expect(await range('k', given)).toMatchObject({ count: 25, ...expected })
  })

  it('has all values, however large they are together', async () => {
    expect(await range('large')).toMatchObject({ length: 5, more: false })
  })

  it('comes in pieces, if it is asked for so', async () => {
    const stream = (given: Partial<RangeRequest>) =>
      responses(client(), '/etcdserverpb.KV/RangeStream', [rangeRequest, rangeStreamResponse], request('large', given))
    const pieces = (await lastValueFrom(stream({ limit: 4 }).pipe(toArray()))).map(({ rangeResponse }) => rangeResponse!)
    expect(pieces.map(({ kvs }) => kvs.length)).toEqual([2, 2])
    expect(pieces).toMatchObject([
      { header: undefined, more: false, count: 0 },
      { header: { revision: 31 }, more: true, count: 5 },
    ])
    await expect(lastValueFrom(stream({ sortTarget: 4, sortOrder: 1 }))).rejects.toThrow('RangeStream does not support custom sort orders')
    await expect(lastValueFrom(stream({ minModRevision: 1 }))).rejects.toThrow('RangeStream does not support revision filters')
  })
})
