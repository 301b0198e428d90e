import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { filter, firstValueFrom, lastValueFrom, map, Subscription, toArray } from 'rxjs'
import { checkBackup } from '../../../../cli/client/backupFile.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { hashingKeys } from '../../../../src/products/kv/keysHash.js'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { compactionRequest, headerResponse, putRequest, putResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import * as maintenance from '../../../../streams/products/kv/etcd/messages/maintenance.js'
import type { MessageOf } from '../../../../streams/products/kv/etcd/protobuf.js'
import { idOf } from '../../../../streams/products/kv/etcd/context.js'
import { withScratch } from '../../../../cli/client/scratch.js'
import { inMemory, inPieces } from '../../../../streams/storage/disk/largeBytes.js'
import { backupIn, snapshotFile } from '../../../../streams/products/kv/etcd/snapshotFile.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { answer, type EtcdCluster, etcdCluster, responses } from './etcdCluster.js'
import { listen } from './listen.js'
import * as largeBytes from '../../../../streams/storage/disk/largeBytes.js'

let cluster: EtcdCluster
beforeAll(async () => {
  cluster = await etcdCluster()
  await cluster.leader()
  for (const value of ['1', '2', '3']) await put('a', value)
  await put('b', '1')
})
afterAll(() => cluster.close())

const ids = ['n1', 'n2', 'n3']
const put = (key: string, value: string) =>
  answer(cluster.clients.get('n1')!, '/etcdserverpb.KV/Put', [putRequest, putResponse], { ...noPut, key: bytes(key), value: bytes(value) })
const statusAt = (client: GrpcClient) =>
  answer(client, '/etcdserverpb.Maintenance/Status', [maintenance.empty, maintenance.statusResponse], {})
const hashAt = (id: string, at: number) =>
  answer(cluster.clients.get(id)!, '/etcdserverpb.Maintenance/HashKV', [maintenance.hashKvRequest, maintenance.hashKvResponse], {
    revision: at,
  })
/** The stores of all servers, once they have this revision. */
const stores = (at: number): Promise<ReadonlyArray<KvStore>> =>
  Promise.all(ids.map((id) => firstValueFrom(cluster.servers.get(id)!.store$.pipe(filter((store) => store.revision >= at)))))
const hashOf = (store: KvStore, at: number): number => {
  for (const work = hashingKeys(store, revision(at)); ;) {
    const slice = work.next()
    if (slice.done === true) return slice.value
  }
}

const unwrapped = (file: Buffer): Buffer => Buffer.concat([...inPieces(backupIn(largeBytes.inMemory(file)))])

describe('Maintenance, for clients of etcd,', () => {
  it('has one hash of the keys at a revision: on all servers, after a compaction, and after a snapshot', async () => {
    await stores(5)
    const before = (await hashAt('n1', 4)) as MessageOf<typeof maintenance.hashKvResponse>
    expect(before).toMatchObject({ header: { revision: 5 }, hashRevision: 4 })
    expect(await hashAt('n1', 5)).not.toMatchObject({ hash: before.hash })
    const compact = { revision: 4, physical: false }
    await answer(cluster.clients.get('n1')!, '/etcdserverpb.KV/Compact', [compactionRequest, headerResponse], compact)
    await Promise.all(ids.map((id) => firstValueFrom(cluster.servers.get(id)!.store$.pipe(filter((store) => store.compactRevision === 4)))))
    for (const id of ids) expect(await hashAt(id, 4)).toMatchObject({ hash: before.hash, compactRevision: 4 })
    const restored = decodeSnapshot(encodeSnapshot(cluster.servers.get('n2')!.store()))
    expect(either.isRight(restored) && hashOf(restored.right, 4)).toBe(before.hash)
    expect(await hashAt('n1', 3)).toBe('etcdserver: mvcc: required revision has been compacted')
    expect(await hashAt('n1', 6)).toBe('etcdserver: mvcc: required revision is a future revision')
  })

  it('has a snapshot: a file with the store and a SHA-256, of a length that etcdctl takes', async () => {
    const codecs = [maintenance.empty, maintenance.snapshotResponse] as const
    const parts$ = responses(cluster.clients.get('n2')!, '/etcdserverpb.Maintenance/Snapshot', codecs, {})
    const file = Buffer.concat(
      await lastValueFrom(
        parts$.pipe(
          map(({ blob }) => blob),
          toArray(),
        ),
      ),
    )
    expect(file.length % 512).toBe(32)
    expect(unwrapped(file)).toEqual(Buffer.from(encodeSnapshot(cluster.servers.get('n2')!.store())))
    // `rxraft restore` reads it.
    expect(await withScratch(process, (scratch) => checkBackup('snapshot.db', inMemory(file), scratch, 'values'))).toMatchObject({
      right: { groups: [{ store: { revision: 5 } }] },
    })
  })

  it.each([0, 1, 503, 504, 505, 512])('a backup of %i bytes comes back from its file', (length) => {
    const backup = Buffer.alloc(length, 7)
    const file = Buffer.concat([...snapshotFile([backup])])
    expect([file.length % 512, unwrapped(file).equals(backup)]).toEqual([32, true])
    file[0]! ^= 1
    expect(unwrapped(file)).toEqual(file)
  })

  it('reports the state of each server', async () => {
    const { liveBytes } = cluster.servers.get('n1')!.store()
    const status = await statusAt(cluster.clients.get('n1')!)
    const dbSizeInUse = Math.min(liveBytes, (status as { readonly dbSize: number }).dbSize)
    expect(status).toMatchObject({ isLearner: false, errors: [], dbSizeInUse, dbSizeQuota: 2 ** 30 })
  })

  it('moves the leader to a member that votes, and reports if that fails', async () => {
    const { leaderId, clients, servers } = cluster
    const [target, other] = ids.filter((id) => id !== leaderId)
    const move = (at: string, to: string) =>
      answer(clients.get(at)!, '/etcdserverpb.Maintenance/MoveLeader', [maintenance.moveLeaderRequest, headerResponse], {
        targetId: idOf(to),
      })
    expect(await move(target!, other!)).toBe('etcdserver: not leader')
    expect(await move(leaderId, 'n9')).toBe('etcdserver: bad leader transferee')
    expect(await move(leaderId, target!)).toMatchObject({ header: {} })
    expect(await move(target!, target!)).toMatchObject({ header: {} })
    servers.get(other!)!.kill()
    expect(await move(target!, other!)).toBe('etcdserver: request timed out, leader transfer took too long')
  })
})

it('the way out of a full quota is that of etcd: compact, defrag, disarm', async () => {
  const lifetime = new Subscription()
  const quota = { quotaBytes: 200_000, metricsMs: 50 }
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), ...quota })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  const client = new GrpcClient((await listen({ server, port: 0 }, lifetime)).port)
  lifetime.add(() => client.close())
  const write = () =>
    answer(client, '/etcdserverpb.KV/Put', [putRequest, putResponse], { ...noPut, key: bytes('a'), value: Buffer.alloc(10_000) })
  const disarm = () =>
    answer(client, '/etcdserverpb.Maintenance/Alarm', [maintenance.alarmRequest, maintenance.alarmResponse], {
      action: 2,
      memberId: 0n,
      alarm: 0,
    })
  const full = 'etcdserver: mvcc: database space exceeded'
  while ((await write()) !== full);
  expect(await statusAt(client)).toMatchObject({ dbSizeQuota: 200_000, dbSizeInUse: server.store().liveBytes })
  expect(await disarm()).toBe(full)
  // The alarm ends by itself. So only a call that comes before there is free space is sure to find it.
  const early = disarm()
  const compact = { revision: server.store().revision, physical: true }
  await answer(client, '/etcdserverpb.KV/Compact', [compactionRequest, headerResponse], compact)
  await answer(client, '/etcdserverpb.Maintenance/Defragment', [maintenance.empty, headerResponse], {})
  expect(await disarm()).toMatchObject({ header: {} })
  expect(await write()).toMatchObject({ header: {} })
  expect(await early).toMatchObject({ alarms: [{ memberId: idOf('n1'), alarm: 1 }] })
  lifetime.unsubscribe()
})
