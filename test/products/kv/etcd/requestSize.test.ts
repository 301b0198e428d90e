import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, Subscription } from 'rxjs'
import { putRequest, putResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { txnRequest, type TxnRequest, txnResponse } from '../../../../streams/products/kv/etcd/messages/txn.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { ask } from '../rest/httpCluster.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { answer } from './etcdCluster.js'
import { listen } from './listen.js'

/* As in etcd, the length of a whole request is bounded, and not that of keys, values or nested transactions. */

const lifetime = new Subscription()
let client: GrpcClient
let url: string
beforeAll(async () => {
  const firstLimits = { maxKeyBytes: 3 << 20, maxValueBytes: 3 << 20 }
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), firstLimits })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.store$.pipe(filter(({ areLimitsSet }) => areLimitsSet)))
  const { port } = await listen({ server, port: 0 }, lifetime)
  url = `http://127.0.0.1:${port}`
  client = new GrpcClient(port)
  lifetime.add(() => client.close())
})
afterAll(() => lifetime.unsubscribe())

const put = (key: Uint8Array, value: Uint8Array) =>
  answer(client, '/etcdserverpb.KV/Put', [putRequest, putResponse], { ...noPut, key, value })

it('a request of 1.5 MiB is taken, whether its key or its value is long, and none beyond', async () => {
  const long = Buffer.alloc(1_572_850, 1)
  expect(await put(bytes('k'), long)).toMatchObject({ header: {} })
  expect(await put(long, bytes('v'))).toMatchObject({ header: {} })
  expect(await put(bytes('k'), Buffer.alloc(1_572_864))).toBe('etcdserver: request is too large')
})

it('the same request may come as JSON, where it has a third more bytes', async () => {
  const body = JSON.stringify({ key: 'aw==', value: Buffer.alloc(1_572_850).toString('base64') })
  expect((await ask(url, { method: 'POST', path: '/v3/kv/put', body })).status).toBe(200)
})

it('transactions may be nested more than eight deep', async () => {
  let txn: TxnRequest = { compares: [], success: [{ _tag: 'Put', value: { ...noPut, key: bytes('deep') } }], failure: [] }
  for (let i = 0; i < 20; i++) txn = { compares: [], success: [{ _tag: 'Txn', value: txn }], failure: [] }
  expect(await answer(client, '/etcdserverpb.KV/Txn', [txnRequest, txnResponse], txn)).toMatchObject({ succeeded: true })
})
