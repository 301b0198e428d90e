import { expect, it } from '@jest/globals'
import { type EtcdListening, kvEtcd } from '../../../../streams/products/kv/etcd/kvEtcd.js'
import { leaseGrantRequest, leaseGrantResponse } from '../../../../streams/products/kv/etcd/messages/lease.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { answer } from './etcdCluster.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

it('a new cluster grants a lease as soon as its servers agree on what they know', async () => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  const { port, serving } = await new Promise<EtcdListening & { serving: { unsubscribe: () => void } }>((next, error) => {
    const serving = kvEtcd({ server, port: 0 }).subscribe({ next: (listening) => next({ ...listening, serving }), error })
  })
  const client = new GrpcClient(port)
  const granted = answer(client, '/etcdserverpb.Lease/LeaseGrant', [leaseGrantRequest, leaseGrantResponse], { id: 1n, ttl: 60 })
  server.start()
  expect(await granted).toMatchObject({ id: 1n, ttl: 60 })
  client.close()
  serving.unsubscribe()
  server.kill()
})
