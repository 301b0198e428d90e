import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createReadStream, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { BehaviorSubject, filter, firstValueFrom, interval, lastValueFrom, map, of } from 'rxjs'
import { json, type Snapshot, type StateMachine } from '../../streams/index.js'
import { openRaft, openStore, restoreReplica } from '../../streams/node.js'
import { storeOf } from '../../streams/products/store/createStore.js'
import { openStoreOn } from '../../streams/products/store/open/openStore.js'
import { type FileSystem, nodeFileSystem } from '../../streams/storage/disk/fileSystem.js'
import { internalsOfStore } from '../../streams/products/store/internals.js'
import { freePorts } from '../e2e/processes.js'
import { counter, ids } from '../products/store/cluster.js'
import { ignoreStalls } from '../stalls.js'

ignoreStalls()

let root: string
let opened: { kill(): void }[]

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-operating-'))
  opened = []
})
afterEach(() => {
  for (const one of opened) one.kill()
  rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})

const open = async (id: string, folder: string, peers = 'local', version = 1) => {
  const store = await openStore({
    id,
    peers,
    version,
    data: join(root, folder),
    log: null,
    heal: { promoteAfterMs: 100 },
    slices: { counter },
  })
  opened.push(store)
  return store
}
const until = (isSo: () => boolean) => firstValueFrom(interval(20).pipe(filter(isSo)))
const tokenOf = (store: Awaited<ReturnType<typeof open>>) => firstValueFrom(store.singleton('job', ({ token }) => of(token)))

describe('a backup', () => {
  it('of a store begins a new cluster, which the other founders join, without sessions and with higher tokens', async () => {
    const old = await open('n1', 'old', 'local', 2)
    await old.dispatch(counter.added(1)).result()
    const bytes = await buffer(old.backup())
    await old.dispatch(counter.added(10)).result()
    const token = await tokenOf(old)

    expect(await restoreReplica(bytes, { id: 'n2', data: join(root, 'n2') })).toMatchObject({ cluster: 'rxraft' })
    const peers = (await freePorts(3)).map((port, i) => `${ids[i]!}=127.0.0.1:${port}`).join()
    const stores = await Promise.all(ids.map((id) => open(id, id, peers, 2)))
    expect(await tokenOf(stores[1]!)).toBeGreaterThan(token)
    await until(() => stores.every((store) => store.health().voters.length === 3 && store.health().isReady))
    expect(await stores[0]!.read()).toEqual({ counter: 1 })
    expect([...internalsOfStore(stores[2]).replica$.value.clients.sessions.inOrderOfUse().entries]).toEqual([])
  }, 60_000)

  it.each([0, 4])(
    'of a Raft server has its snapshot after %i commands, and the commands since',
    async (snapshotAfter) => {
      const openSum = async (folder: string) => {
        const codec = json<number>()
        const stateMachine: StateMachine<number, number> = (apply$, snapshot: Snapshot | null) => {
          let sum = snapshot === null ? 0 : codec.decode(snapshot.data)
          return apply$.pipe(map(({ index, command }) => ({ index, result: (sum += command) })))
        }
        const server = await openRaft({ id: 'n1', peers: 'local', data: join(root, folder), log: null, codec, stateMachine, snapshots: {} })
        opened.push(server)
        await until(() => server.health().isReady)
        return server
      }
      const old = await openSum('old')
      for (let n = 1; n <= 6; n++) {
        const sum = await old.propose(1).result()
        if (n !== snapshotAfter) continue
        old.snapshot(await old.readIndex().result(), json().encode(sum))
        await firstValueFrom(old.state$.pipe(filter(({ log }) => log.base.index > 0)))
      }
      await restoreReplica(old.backup(), { id: 'n1', data: join(root, 'new') })
      expect(await (await openSum('new')).propose(10).result()).toBe(16)
    },
    30_000,
  )

  it('is refused if it is damaged, cut or none, or if the directory is in use', async () => {
    const store = await open('n1', 'old')
    const bytes = await buffer(store.backup())
    const [data, file] = [join(root, 'new'), join(root, 'backup')]
    writeFileSync(file, bytes)
    const flipped = bytes.map((byte, i) => (i === 40 ? byte ^ 1 : byte))
    for (const damaged of [flipped, bytes.subarray(0, -1), bytes.subarray(0, 25)])
      await expect(restoreReplica(damaged, { id: 'n1', data })).rejects.toThrow('is damaged or not complete')
    await expect(restoreReplica(new Uint8Array(0), { id: 'n1', data })).rejects.toThrow('is not a backup')
    await expect(restoreReplica(`${file}x`, { id: 'n1', data })).rejects.toThrow('cannot be read')
    await expect(restoreReplica(createReadStream(file, 'utf8'), { id: 'n1', data })).rejects.toThrow('without an encoding')
    expect(existsSync(data)).toBe(false)
    await expect(restoreReplica(file, { id: 'n1', data: join(root, 'old') })).rejects.toThrow(
      /is not empty.*name an empty one, or stop what runs on this one, and then move it aside/,
    )

    await expect(buffer(store.backup({ signal: AbortSignal.abort() }))).rejects.toThrow('Aborted')
    await lastValueFrom(store.close())
    await expect(buffer(store.backup())).rejects.toThrow(/stopped/i)
  }, 30_000)
})

it('a replica answers probes and metrics to its operators, also when it has stopped', async () => {
  const store = await open('n1', 'n1')
  const server = createServer((request, response) => store.handleOperators(request, response, () => response.end('ours'))).listen(
    0,
    '127.0.0.1',
  )
  opened.push({ kill: () => server.close().closeAllConnections() })
  await once(server, 'listening')
  const get = (path: string, method = 'GET') => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, { method })
  const statuses = () => Promise.all(['/livez', '/readyz?verbose', '/metrics'].map(async (path) => (await get(path)).status))

  await until(() => store.health().isReady)
  expect(await statuses()).toEqual([200, 200, 200])
  expect(await (await get('/metrics')).text()).toMatch(/^rxraft_has_leader 1$.*^rxraft_failure_tolerance 0$.*^process_cpu/ms)
  expect([await (await get('/readyz/')).text(), await (await get('/readyz', 'POST')).text()]).toEqual(['ours', 'ours'])
  await lastValueFrom(store.close())
  expect(await statuses()).toEqual([503, 503, 200])
  expect(await store.metrics()).toContain('rxraft_ready 0')
}, 30_000)

it('a backup counts in the metrics when a program has read it to its end', async () => {
  const store = await open('n1', 'n1')
  const abandoned = store.backup()
  await once(abandoned, 'readable')
  await once(abandoned.destroy(), 'close')
  expect(await store.metrics()).toMatch(/^rxraft_backups_total 0$/m)
  await buffer(store.backup())
  expect(await store.metrics()).toMatch(/^rxraft_backups_total 1$/m)
}, 30_000)

it('a leader whose disk is full hands over, and goes on when there is room', async () => {
  const full = new Set<string>()
  const noSpace = Object.assign(new Error('no space'), { code: 'ENOSPC' })
  const peers = (await freePorts(3)).map((port, i) => `${ids[i]!}=127.0.0.1:${port}`).join()
  // Only a hand-over moves the leader.
  const options = { peers, log: null, diskStallMs: 600_000, electionTimeoutMs: { min: 1_000, max: 1_500 }, slices: { counter } }
  const stores = await Promise.all(
    ids.map((id) => {
      const write: FileSystem['write'] = (...args) => (full.has(id) ? args[5](noSpace) : nodeFileSystem.write(...args))
      return openStoreOn({ storeOf, disk: { fileSystem: { ...nodeFileSystem, write } } }, { ...options, id, data: join(root, id) })
    }),
  )
  opened.push(...stores)
  await until(() => stores.every((store) => store.health().isReady))
  const leader = stores.find((store) => store.health().role === 'Leader')!
  const other = stores.find((store) => store !== leader)!

  full.add(leader.id)
  await other.dispatch(counter.added(1)).result()
  await until(() => ![null, leader.id].includes(other.health().leader))
  await other.dispatch(counter.added(1)).result()
  full.clear()
  expect(await leader.read()).toEqual({ counter: 2 })
}, 30_000)

it('the metrics of a store show a hash alarm', async () => {
  const hashAlarm$ = new BehaviorSubject<object | null>(null)
  const alarmed: typeof storeOf<{ counter: typeof counter }> = (...given) => {
    const wired = storeOf(...given)
    Object.assign(wired.store, { hashAlarm$ })
    return wired
  }
  const store = await openStoreOn(
    { storeOf: alarmed },
    { id: 'n1', peers: 'local', data: join(root, 'n1'), log: null, slices: { counter } },
  )
  opened.push(store)
  expect(await store.metrics()).toMatch(/^rxraft_hash_alarms 0$/m)
  hashAlarm$.next({ message: 'n3 differs' })
  expect(await store.metrics()).toMatch(/^rxraft_hash_alarms 1$/m)
}, 30_000)
