import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, map, NEVER, startWith, Subscription } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import { compactionRequest, headerResponse, putRequest, putResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { txnRequest, txnResponse } from '../../../../streams/products/kv/etcd/messages/txn.js'
import { watchRequest, watchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { noWatch } from '../../../harnesses/etcdCompare/watches.js'
import { answer } from './etcdCluster.js'
import { listen } from './listen.js'

/* What a watch of the past gets from a server, in one response. */

const lifetime = new Subscription()
let client: GrpcClient
beforeAll(async () => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  client = new GrpcClient((await listen({ server, port: 0 }, lifetime)).port)
  lifetime.add(() => client.close())
  for (const value of ['1', '2']) await answer(client, '/etcdserverpb.KV/Put', [putRequest, putResponse], put('a', value))
  // The value of `a` before revision 4 is that of revision 3.
  const success = [{ _tag: 'Put', value: put('a', '3') } as const, { _tag: 'Put', value: put('b', '1') } as const]
  await answer(client, '/etcdserverpb.KV/Txn', [txnRequest, txnResponse], { compares: [], success, failure: [] })
})
afterAll(() => lifetime.unsubscribe())

const put = (key: string, value: string) => ({ ...noPut, key: bytes(key), value: bytes(value) })

/** The first events after revision 1, and the revision in front of them. */
const past = (startRevision: number): Promise<ReadonlyArray<string>> => {
  const create = watchRequest.encode({
    _tag: 'Create',
    value: { ...noWatch, key: bytes('a'), rangeEnd: bytes('c'), startRevision, prevKv: true },
  })
  return firstValueFrom(
    client.call('/etcdserverpb.Watch/Watch', NEVER.pipe(startWith(create))).pipe(
      map(watchResponse.decode),
      filter(({ events }) => events.length > 0),
      map(({ header, events }) => [
        `at ${header?.revision}`,
        ...events.map(({ kv, prevKv }) => `${text(kv!.key)}=${text(kv!.value)}${prevKv ? `, was ${text(prevKv.value)}` : ''}`),
      ]),
    ),
  )
}
const text = (value: Uint8Array): string => Buffer.from(value).toString()

it('several revisions come together, behind the present one, each event with the value before it', async () => {
  expect(await past(2)).toEqual(['at 4', 'a=1', 'a=2, was 1', 'a=3, was 2', 'b=1'])
})

it('what a compacted revision replaced is forgotten', async () => {
  await answer(client, '/etcdserverpb.KV/Compact', [compactionRequest, headerResponse], { revision: 3, physical: false })
  expect(await past(3)).toEqual(['at 4', 'a=2', 'a=3, was 2', 'b=1'])
})
