import { describe, expect, it } from '@jest/globals'
import { map, NEVER, timer } from 'rxjs'
import { type OrderedMap, scanMachine, VirtualScheduler } from '../../streams/index.js'
import { openRaft } from '../../streams/node.js'
import { Broker } from '../network/bytes/broker.js'
import { now } from '../server/cluster.js'
import { MemoryMap } from '../storage/map/memoryMap.js'
import { seededRandom } from '../virtualTime.js'

const ids = ['n1', 'n2', 'n3']
const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)

/** Three replicas in virtual time. `wrap` replaces the functions of each map that is opened. */
const replicas = async (wrap = (_id: string, rows: OrderedMap): unknown => rows) => {
  const scheduler = new VirtualScheduler()
  const [broker, random] = [new Broker(scheduler), seededRandom(1)]
  const maps = new Map(ids.map((id) => [id, new MemoryMap()]))
  const logs: string[] = []
  const pass = async (ms: number, isOver = () => false) => {
    for (const end = scheduler.now() + ms; scheduler.now() < end && !isOver(); await new Promise(setImmediate))
      scheduler.runUntil(scheduler.now() + 50)
  }
  const opening = (id: string) => {
    const storage = maps.get(id)!.storage({ name: id, scheduler, open: () => wrap(id, maps.get(id)!.open()) as OrderedMap })
    const log = ({ message }: { message: string }) => void logs.push(`${id}: ${message}`)
    return openRaft({ id, peers: ids, network: broker.join(id), storage, mayFound: true, log, scheduler, random, stateMachine })
  }
  const servers = new Map<string, Awaited<ReturnType<typeof opening>>>()
  const open = async (...names: ReadonlyArray<string>) => {
    for (const id of names) void opening(id).then((server) => servers.set(id, server))
    await pass(5_000)
  }
  const leader = () => [...servers.values()].find((one) => one.health().role === 'Leader')!
  const write = async (count: number) => {
    for (let i = 0; i < count; i++) await Promise.all([leader().propose(1), pass(100)])
    await pass(3_000)
  }
  const copyOf = (id: string) => ({ rows: new Map(maps.get(id)!.rows), run: maps.get(id)!.run })
  await open(...ids)
  const follower = ids.find((id) => id !== leader()?.id)!
  return { scheduler, maps, logs, servers, pass, open, leader, follower, write, copyOf }
}

describe('a map that hangs', () => {
  const hanging = async () => {
    const hung = new Set<string>()
    const unless =
      <A, R>(id: string, call: (given: A) => R) =>
      (given: A) =>
        hung.has(id) ? NEVER : call(given)
    const all = await replicas((id, rows) => ({
      read: unless(id, rows.read.bind(rows)),
      commit: unless(id, rows.commit.bind(rows)),
      close: unless(id, rows.close.bind(rows)),
    }))
    hung.add(all.follower)
    await all.write(1)
    return { ...all, server: all.servers.get(all.follower)! }
  }

  it('is named as a database, and stops its replica after two minutes', async () => {
    const { server, pass } = await hanging()
    await pass(110_000)
    expect(server.health()).toMatchObject({ isLive: true, reason: expect.stringContaining('Check that database') })
    await pass(10_000)
    expect(now(server.stopped$)).toMatchObject({ message: expect.stringContaining('it has not answered for 120 s') })
  })

  it('does not keep `close()` from ending, and leaves no timer', async () => {
    const { server, servers, scheduler, pass } = await hanging()
    let isClosed = false
    void server.close().then(() => (isClosed = true))
    await pass(20_000, () => isClosed)
    expect(isClosed).toBe(true)
    for (const other of servers.values()) other.kill()
    await pass(10_000)
    expect(scheduler.step()).toBe(false)
  })
})

it('an `open` of a map has no limit, and a slow one is logged', async () => {
  const slow: { on?: VirtualScheduler } = {}
  const { scheduler, logs, pass, open, servers } = await replicas((_, rows) =>
    slow.on ? timer(200_000, slow.on).pipe(map(() => rows)) : rows,
  )
  slow.on = scheduler
  servers.get('n3')!.kill()
  await open('n3')
  await pass(10_000)
  expect(logs.filter((line) => line.includes('has not opened yet'))).toEqual([expect.stringMatching(/^n3: The database n3/)])
  await pass(195_000)
  expect(servers.get('n3')!.health().isReady).toBe(true)
})

it('a restored replica says that it is a copy, in its log and its health', async () => {
  const { follower, maps, logs, servers, write, copyOf, open, pass } = await replicas()
  const copy = copyOf(follower)
  await write(3)
  servers.get(follower)!.kill()
  Object.assign(maps.get(follower)!, copy)
  await open(follower)
  await pass(60_000)
  const sentence = `refuses this server: ${follower} runs from a copy of its database`
  expect(logs.filter((line) => line.startsWith(follower))).toContainEqual(expect.stringContaining(sentence))
  expect(servers.get(follower)!.health().reason).toContain(sentence)
})

it('the only holder of lost writes has `OtherHistory`, although the others have written more since', async () => {
  const { maps, servers, write, copyOf, open, pass, leader } = await replicas()
  const survivor = leader().id
  const copies = ids.filter((id) => id !== survivor).map((id) => [id, copyOf(id)] as const)
  await write(5)
  for (const server of servers.values()) server.kill()
  for (const [id, copy] of copies) Object.assign(maps.get(id)!, copy)
  await open(...copies.map(([id]) => id))
  await write(30)
  await open(survivor)
  await pass(10_000)
  expect(servers.get(survivor)!.health().conditions[0]).toEqual({
    _tag: 'OtherHistory',
    message: expect.stringContaining('copy of each database'),
  })
  expect(copies.map(([id]) => servers.get(id)!.health().isReady)).toEqual([true, true])
})
