import { existsSync, mkdtempSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it } from '@jest/globals'
import { filter, firstValueFrom, lastValueFrom, merge } from 'rxjs'
import { nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { createHost } from '../../../../streams/server/host.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { valuesOf } from '../../../../streams/products/kv/client/valuesOf.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import type { ShardedServerOptions } from '../../../../streams/products/kv/shards/options.js'
import { createShardedServer, type ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { bootstrap } from '../../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../../streams/storage/disk/diskStorage.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

/* The machines of a sharded store keep the keys of each group on their disks. */

const root = mkdtempSync(join(tmpdir(), 'rxraft-states-'))
let end = (): Promise<void> => Promise.resolve()
afterEach(() => end())
afterAll(() => rm(root, { recursive: true }))
const ids = ['n1', 'n2', 'n3', 'n4']
const onDisk = { state: diskState() }

/** Four machines with a shard for `/a/`. */
const machinesIn = async (name: string) => {
  const directoryOf = (id: string): string => join(root, name, id)
  const configuration = votersOnly(ids.map((id) => ({ id: nodeId(id) })))
  await lastValueFrom(merge(...ids.map((id) => bootstrap(directoryOf(id), { id, clusterId: 'shop', configuration }))))
  const network = memoryNetwork()
  const servers = new Map<string, ShardedServer>()
  const start = (id: string, options: Partial<ShardedServerOptions> = onDisk): void => {
    const host = createHost({ id, network: network.host(id), storage: diskStorage(directoryOf(id)) })
    servers.set(id, createShardedServer({ host, machines: ids, snapshots: { everyEntries: 50 }, ...options }))
    servers.get(id)!.start()
  }
  const client = createClient({ transport: shardedTransport((id) => servers.get(id)), endpoints: ids })
  const server = (id: string): ShardedServer => servers.get(id)!
  end = async () => {
    client.close()
    await Promise.all([...servers.values()].map((one) => lastValueFrom(one.close(), { defaultValue: null })))
  }
  return { start, server, client, groupsOf: (id: string) => join(directoryOf(id), 'groups') }
}

/** More than a snapshot has. */
const fill = async (client: ReturnType<typeof createClient>, value: string): Promise<void> => {
  for (let round = 0; round < 5; round++)
    await Promise.all(Array.from({ length: 20 }, (_, i) => client.put(`/a/${i}`, `${value} ${round}`)))
}

it('a replica takes its state along when it moves, and one that comes back begins anew', async () => {
  const { start, server, client, groupsOf } = await machinesIn('moves')
  for (const id of ids) start(id)
  await lastValueFrom(server('n1').divide('/a/'))
  await fill(client, 'first')
  const { wanted } = (await firstValueFrom(server('n1').map$)).groups.find(({ group }) => group === 2)!
  const from = wanted.find((id) => id !== 'n1') ?? 'n1'
  const to = ids.find((id) => !wanted.includes(id))!
  const isThere = (id: string, replica: string): boolean => existsSync(join(groupsOf(id), replica, 'state'))
  expect([isThere(from, '2-1'), isThere(to, '2-1')]).toEqual([true, false])

  await lastValueFrom(server('n1').move({ group: 2, from, to }))
  await firstValueFrom(server(from).servers$.pipe(filter((servers) => !servers.has(2))))
  expect(readdirSync(join(groupsOf(from), '2-1.removed'))).toEqual([])
  expect(isThere(to, '2-1')).toBe(true)

  await fill(client, 'second')
  await lastValueFrom(server('n1').move({ group: 2, from: to, to: from }))
  expect([isThere(from, '2-1'), isThere(from, '2-2')]).toEqual([false, true])
  await firstValueFrom(
    server(from)
      .server(2)!
      .store$.pipe(filter(({ keys }) => keys.size > 0)),
  )

  for (const id of ids) server(id).kill()
  for (const id of ids) start(id)
  expect((await valuesOf(client, utf8).get('/a/19'))?.value).toBe('second 4')
}, 120_000)

it('a store in memory moves to the disk at the next start', async () => {
  const { start, server, client, groupsOf } = await machinesIn('changes')
  for (const id of ids) start(id, {})
  await lastValueFrom(server('n1').divide('/a/'))
  await fill(client, 'first')
  for (const id of ids) server(id).kill()
  for (const id of ids) start(id)
  expect((await valuesOf(client, utf8).get('/a/19'))?.value).toBe('first 4')
  const replicas = ids.filter((id) => existsSync(join(groupsOf(id), '2-1')))
  // The read needed only two of them.
  for (const id of replicas) {
    const groups = await firstValueFrom(server(id).servers$.pipe(filter((here) => here.has(2))))
    await firstValueFrom(groups.get(2)!.store$.pipe(filter(({ keys }) => keys.size > 0)))
  }
  expect(replicas.filter((id) => existsSync(join(groupsOf(id), '2-1', 'state')))).toHaveLength(3)
}, 120_000)
