import { afterEach, expect, it } from '@jest/globals'
import { filter, firstValueFrom, type Observable, Subscription } from 'rxjs'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { idOf } from '../../../../streams/products/kv/etcd/context.js'
import { memberRequest, membersResponse } from '../../../../streams/products/kv/etcd/messages/cluster.js'
import { leaseKeepAliveResponse, leaseRequest } from '../../../../streams/products/kv/etcd/messages/lease.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { answer } from '../etcd/etcdCluster.js'
import { listen as listenForEtcd } from '../etcd/listen.js'
import { ask, listen } from '../rest/httpCluster.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

const ids = ['n1', 'n2', 'n3']
let subscription = new Subscription()
afterEach(() => {
  subscription.unsubscribe()
  subscription = new Subscription()
})

const known = (leader$: Observable<string | null>): Promise<string> => firstValueFrom(leader$.pipe(filter((id) => id !== null)))

it('a follower without the HTTP address of any server asks the leader over the connections of the log', async () => {
  const network = memoryNetwork()
  const servers = new Map<string, KvServer>(
    ids.map((id, i) => [
      id,
      createKvServer({ id, network: network.join(id), storage: memoryStorage(ids, { incarnation: `${i}`.repeat(32) }) }),
    ]),
  )
  for (const server of servers.values()) {
    server.start()
    subscription.add(() => server.kill())
  }
  const all = [...servers.values()]
  await Promise.all(all.map(({ store$ }) => firstValueFrom(store$.pipe(filter(({ historyId }) => historyId !== null)))))
  const leader = await known(all[0]!.raft.leader$)
  const follower = all.find(({ id }) => id !== leader)!
  const { url } = await listen({ server: follower, port: 0 }, subscription)

  const path = '/v1/leases/00000000000000a1'
  const granted = await ask(url, { method: 'PUT', path: `${path}?ttlMs=60000` })
  const [renewed, shown] = [await ask(url, { method: 'POST', path }), await ask(url, { path })]
  expect([granted.status, renewed.status, shown.status]).toEqual([200, 200, 200])

  const { port } = await listenForEtcd({ server: follower, port: 0 }, subscription)
  const client = new GrpcClient(port)
  subscription.add(() => client.close())
  const etcdRenewed = await answer(client, '/etcdserverpb.Lease/LeaseKeepAlive', [leaseRequest, leaseKeepAliveResponse], { id: 0xa1n })
  expect(etcdRenewed).toMatchObject({ ttl: 60 })
  const third = ids.find((id) => id !== leader && id !== follower.id)!
  const removed = await answer(client, '/etcdserverpb.Cluster/MemberRemove', [memberRequest, membersResponse], { id: idOf(third) })
  expect(removed).toMatchObject({ members: { length: 2 } })

  const transferred = await ask(url, { method: 'POST', path: `/v1/transfer?to=${follower.id}` })
  expect(JSON.parse(transferred.text)).toMatchObject({ leader: follower.id })
})
