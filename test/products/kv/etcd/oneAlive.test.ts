import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, lastValueFrom, toArray } from 'rxjs'
import { memberListRequest, membersResponse } from '../../../../streams/products/kv/etcd/messages/cluster.js'
import { putRequest, putResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import * as maintenance from '../../../../streams/products/kv/etcd/messages/maintenance.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { answer, type EtcdCluster, etcdCluster, responses } from './etcdCluster.js'

/* One server of three is alive: then an operator needs its data most. */

let cluster: EtcdCluster
let last: string
beforeAll(async () => {
  cluster = await etcdCluster()
  last = ['n1', 'n2', 'n3'].find((id) => id !== cluster.leaderId)!
  await answer(at(), '/etcdserverpb.KV/Put', [putRequest, putResponse], { ...noPut, key: bytes('a'), value: bytes('1') })
  const { raft } = cluster.servers.get(last)!
  for (const [id, server] of cluster.servers) if (id !== last) server.kill()
  await firstValueFrom(raft.leader$.pipe(filter((leader) => leader === null)))
})
afterAll(() => cluster.close())

const at = () => cluster.clients.get(last)!
const { empty, hashKvRequest, hashKvResponse, hashResponse, snapshotResponse } = maintenance

it('alone, it lists the members, unless the client wants the present ones', async () => {
  const list = (linearizable: boolean) =>
    answer(at(), '/etcdserverpb.Cluster/MemberList', [memberListRequest, membersResponse], { linearizable })
  expect(await list(false)).toMatchObject({ members: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }] })
  expect(await list(true)).toBe('etcdserver: no leader')
})

it('alone, it gives a snapshot of its store, and reports its hashes', async () => {
  const pieces$ = responses(at(), '/etcdserverpb.Maintenance/Snapshot', [empty, snapshotResponse], {})
  expect(await lastValueFrom(pieces$.pipe(toArray()))).not.toEqual([])
  expect(await answer(at(), '/etcdserverpb.Maintenance/HashKV', [hashKvRequest, hashKvResponse], { revision: 2 })).toMatchObject({
    hashRevision: 2,
  })
  expect(await answer(at(), '/etcdserverpb.Maintenance/Hash', [empty, hashResponse], {})).toMatchObject({ header: { revision: 2 } })
})
