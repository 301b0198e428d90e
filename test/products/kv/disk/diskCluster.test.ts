import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, lastValueFrom, skip } from 'rxjs'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { anonymous, key, type KvCommand } from '../../../../src/products/kv/index.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { unlimited } from '../../../../src/products/kv/limits.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { leaderAmong, memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

const root = mkdtempSync(join(tmpdir(), 'rxraft-cluster-'))
afterAll(() => rm(root, { recursive: true }))
const ids = ['n1', 'n2', 'n3']
/** It only ends a hang. On a busy machine, pauses of the collector cause elections, and transfers begin again. */
const timeoutMs = 180_000

const clusterOf = (name: string, places: ReadonlyArray<string>, storages = ids.map(() => memoryStorage(ids))) => {
  const network = memoryNetwork()
  return (i: number): KvServer => {
    const server = createKvServer({
      id: ids[i]!,
      network: network.join(ids[i]!),
      storage: storages[i]!,
      snapshots: { everyEntries: 50 },
      firstLimits: { maxHistoryRevisions: unlimited },
      ...(places[i] === 'disk' && { state: diskState(join(root, `${name}-${i}`)) }),
    })
    server.start()
    return server
  }
}

const put = async (servers: ReadonlyArray<KvServer>, i: number, bytes = 100): Promise<void> => {
  const leader = await firstValueFrom(leaderAmong(servers.map(({ raft }) => raft)))
  const server = servers.find(({ id }) => id === leader.id)!
  const command: KvCommand = { _tag: 'Put', key: key(`k${i % 60}`), value: new Uint8Array(bytes).fill(i), prevKv: false }
  const reply = await lastValueFrom(server.submit({ caller: anonymous, command }))
  if (reply._tag === 'Written') return
  await firstValueFrom(server.raft.state$.pipe(skip(1)))
  await put(servers, i, bytes)
}

const until = ({ raft }: KvServer, holds: (server: Server) => boolean): Promise<Server> => firstValueFrom(raft.state$.pipe(filter(holds)))

/** Whichever of these servers leads then, an empty follower needs a snapshot. */
const untilCut = (servers: ReadonlyArray<KvServer>): Promise<unknown> =>
  Promise.all(servers.map((server) => until(server, ({ log }) => log.base.index > 0)))

/** The states of the servers at one index, when all are up to date. A leader adds commands of its own at any time. */
const states = async (servers: ReadonlyArray<KvServer>): Promise<ReadonlySet<number>> => {
  const last = Math.max(...servers.map((server) => server.store().appliedIndex))
  await Promise.all(servers.map((server) => firstValueFrom(server.store$.pipe(filter(({ appliedIndex }) => appliedIndex >= last)))))
  const stores = servers.map((server) => server.store())
  return stores.every(({ appliedIndex }) => appliedIndex === last) ? new Set(stores.map(digest)) : states(servers)
}

it.each([
  { leaders: 'disk', follower: 'memory' },
  { leaders: 'memory', follower: 'disk' },
  { leaders: 'disk', follower: 'disk' },
])(
  'a $follower follower gets the state of a $leaders leader, and goes on after a restart',
  async ({ leaders, follower }) => {
    const start = clusterOf(`${leaders}-${follower}`, [leaders, leaders, follower])
    const servers = [start(0), start(1)]
    for (let i = 0; i < 300; i++) await put(servers, i)
    await untilCut(servers)
    servers.push(start(2))
    for (let i = 300; i < 320; i++) await put(servers, i)
    expect((await states(servers)).size).toBe(1)
    servers[2]!.kill()
    for (let i = 320; i < 330; i++) await put(servers.slice(0, 2), i)
    servers[2] = start(2)
    expect((await states(servers)).size).toBe(1)
    await Promise.all(servers.map((server) => lastValueFrom(server.close())))
  },
  timeoutMs,
)

it.each([
  { leaders: 'disk', follower: 'memory', form: 'portable' },
  { leaders: 'memory', follower: 'disk', form: 'portable' },
  { leaders: 'memory', follower: 'memory', form: 'blocks' },
  { leaders: 'disk', follower: 'disk', form: 'pages' },
])(
  'a $follower follower gets a large store of a $leaders leader in the form $form',
  async ({ leaders, follower, form }) => {
    const storages = ids.map(() => memoryStorage(ids))
    const start = clusterOf(`large-${leaders}-${follower}`, [leaders, leaders, follower], storages)
    const servers = [start(0), start(1)]
    for (let i = 0; i < 10; i++) await put(servers, i, 1 << 18)
    await states(servers)
    await Promise.all(servers.map((server) => lastValueFrom(server.shrink())))
    servers.push(start(2))
    expect((await states(servers)).size).toBe(1)
    expect(layoutOf(storages[2]!.storedSnapshot()!) ?? 'portable').toMatch(form)
    await put(servers, 10)
    servers[2]!.kill()
    servers[2] = start(2)
    expect((await states(servers)).size).toBe(1)
    await Promise.all(servers.map((server) => lastValueFrom(server.close())))
  },
  timeoutMs,
)

it(
  'a large state that was sent stays neither in the storage of the leader nor in that of the follower',
  async () => {
    const start = clusterOf('bulky', ['disk', 'disk', 'disk'])
    const servers = [start(0), start(1)]
    for (let i = 0; i < 110; i++) await put(servers, i, i < 17 ? 1 << 20 : 1)
    await untilCut(servers)
    const follower = start(2)
    const { from, base } = (await until(follower, ({ snapshots }) => (snapshots.receiving?.offset ?? 0) > 16 << 20)).snapshots.receiving!
    const leader = servers.find(({ id }) => id === from)!
    servers.push(follower)
    // After an election the follower may get the state a second time.
    const isRidOfIt = ({ log, snapshots }: Server): boolean => log.base.index > base.index && snapshots.current!.size < 100
    await Promise.all([leader, follower].map((server) => until(server, isRidOfIt)))
    expect((await states(servers)).size).toBe(1)
    await Promise.all(servers.map((server) => lastValueFrom(server.close())))
  },
  timeoutMs,
)
