import { expect, it } from '@jest/globals'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import type { Transport } from '../../../../streams/products/kv/transport.js'
import { bytes, record, virtualCluster } from '../server/cluster.js'
import { lossy } from './lossy.js'

const put = (name: string): KvCommand => ({ _tag: 'Put', key: key(name), value: bytes(name), prevKv: false })
const get = (name: string): KvCommand => ({ _tag: 'Get', key: key(name), revision: null })

const other = [{ _tag: 'Refused', refusal: { _tag: 'OtherHistory' } }]

it('a client does not take a cluster that was made anew for the one that it knows', () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  const client = cluster.client()
  const first = record(client.execute(put('a')))
  cluster.run(300)
  expect(first.values).toMatchObject([{ _tag: 'Done' }])

  cluster.renew()
  cluster.run(1_000)
  const read = record(client.execute(get('a')))
  const write = record(client.execute(put('b')))
  cluster.run(300)
  expect([read.values, write.values]).toMatchObject([other, other])
  expect(record(client.execute(put('c'))).values).toMatchObject(other) // It asks no server any more.
  expect(cluster.leader().store().keys.size).toBe(0)

  const fresh = record(cluster.client().execute(put('b')))
  cluster.run(300)
  expect(fresh.values).toMatchObject([{ _tag: 'Done' }])
})

it('a write that may have arrived before the cluster was made anew is unknown', () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  let isDeaf = false
  const { transport: deaf } = lossy(cluster.transport, { ...cluster, answer: 1 })
  const transport: Transport = { ...cluster.transport, send: (...batch) => (isDeaf ? deaf : cluster.transport).send(...batch) }
  const client = cluster.client({ transport, timeoutMs: 60_000 })
  record(client.execute(put('a')))
  cluster.run(300)
  isDeaf = true
  const write = record(client.execute(put('b')))
  cluster.run(300)
  isDeaf = false
  cluster.renew()
  cluster.run(5_000)
  expect(write.values).toMatchObject([{ _tag: 'Indeterminate' }])
})

it('a watch does not resume in another history, where its revision may lie in the future', () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  const watch = record(cluster.client().watch(''))
  cluster.run(300)
  cluster.renew()
  cluster.run(20_000)
  expect(watch.error).toMatchObject({ name: 'WatchError', reason: { _tag: 'OtherHistory' } })
})

it('a request may name a history, also a read; the leader begins one before it answers anything', () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  const leader = cluster.leader()
  const { historyId: ours } = leader.store()
  expect(ours).toMatch(/^[0-9a-f]{16}$/)
  const foreign = historyId('0123456789abcdef')
  const replies = [put('a'), get('a')].flatMap((command) =>
    [ours!, foreign].map((history) => record(leader.submit({ history, caller: anonymous, command }))),
  )
  cluster.run(100)
  expect(replies.map(({ values }) => values[0]?._tag)).toEqual(['Written', 'OtherHistory', 'Got', 'OtherHistory'])
})
