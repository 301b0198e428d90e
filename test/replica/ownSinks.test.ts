import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { firstValueFrom, lastValueFrom, merge, NEVER } from 'rxjs'
import { addressByName } from '../../src/raft/autopilot/byName.js'
import type { Status } from '../../src/raft/autopilot/status.js'
import { nodeId } from '../../src/raft/ids.js'
import { memoryNetwork, memoryStorage, scanMachine, VirtualScheduler } from '../../streams/index.js'
import { openRaft, openStore, type Replica, type ReplicaOptions, restoreReplica } from '../../streams/node.js'
import { BytePort } from '../../streams/replica/bytePort.js'
import { unknownUser } from '../../streams/network/network.js'
import { peersAt, Site, start, until } from '../cli/replicas/site.js'
import { freePorts } from '../e2e/processes.js'
import { Broker, secret } from '../network/bytes/broker.js'
import { MemoryMap } from '../storage/map/memoryMap.js'
import { seen } from '../server/cluster.js'
import { counter } from '../products/store/cluster.js'
import { emptyStatus } from '../raft/autopilot/samples.js'

const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
const heal = { promoteAfterMs: 100, readmitAfterMs: 300 }
/** A busy machine must cause no election. */
const calm = { electionTimeoutMs: { min: 1_000, max: 1_500 } }
const ids = ['n1', 'n2', 'n3']
let site: Site
let broker: Broker
let databases: Record<string, MemoryMap>

beforeEach(() => {
  site = new Site()
  broker = new Broker()
  databases = {}
})
afterEach(() => site.close())

const storageOf = (id: string) => (databases[id] ??= new MemoryMap()).storage()
const open = async (id: string, options: Partial<ReplicaOptions> = {}) => {
  const own = { network: broker.join(id), storage: storageOf(id) }
  const server = await openRaft({ id, peers: ids, ...own, heal, mayFound: true, log: null, ...options, stateMachine })
  site.opened.push(server)
  return server
}
const areWell = (...replicas: Replica[]) =>
  until(() => replicas.map((one) => one.health()).every(({ isReady, failureTolerance }) => isReady && failureTolerance === 1))

describe('openRaft on both sinks, without a directory', () => {
  it('founds, heals a dropped database, admits a fourth replica, and is restored from its backup', async () => {
    const [n1, n2, n3] = await Promise.all([open('n1'), open('n2'), open('n3')])
    await n1.propose(1).result()
    await areWell(n1, n2, n3)

    databases['n3']!.drop()
    expect(await firstValueFrom(n3.stopped$)).toMatchObject({ _tag: 'Locked' })
    const [wiped, n4] = [await open('n3'), await open('n4')]
    await areWell(n1, n2, wiped, n4)
    await n4.propose(2).result()
    expect(await wiped.readValue().result()).toBe(3)
    expect(await n4.metrics()).toContain('rxraft_')

    const backup = await buffer(n2.backup())
    for (const one of [n1, n2, wiped, n4]) await lastValueFrom(one.close())
    expect([broker.subscriptions, ...Object.values(databases).map(({ connections }) => connections)]).toEqual([0, 0, 0, 0, 0])
    await expect(restoreReplica(backup, { id: 'n1', storage: storageOf('n1') })).rejects.toThrow('The database db is not empty')
    databases = {}
    await restoreReplica(backup, { id: 'n1', storage: storageOf('n1') })
    const messages: string[] = []
    const restored = await Promise.all(ids.map((id) => open(id, { mayFound: false, log: ({ message }) => void messages.push(message) })))
    await areWell(...restored)
    expect(await restored[2]!.readValue().result()).toBe(3)
    expect(messages).toContain('n1 is reached by its name.')
  }, 90_000)

  it('waits for `rxraft found`, and serves the command line at `listen` with the secret of its network', async () => {
    const ports = await freePorts(3)
    const all = await Promise.all(ids.map((id, i) => open(id, { ...calm, mayFound: undefined, listen: `127.0.0.1:${ports[i]}` })))
    await until(() => all[0]!.health().reason?.includes('no founder has data') === true)
    expect(all[0]!.health().reason).toContain('`rxraft found --replicas HOST:PORT` once, with the option `listen` of a founder')
    expect(all[0]!.health().reason).toContain('connect its former databases, or restore a backup with `restoreReplica`')

    const env = { RXRAFT_REPLICAS: peersAt(ports), RXRAFT_SECRET: secret }
    expect((await start({ ...env, RXRAFT_SECRET: undefined }, 'status').ended).code).not.toBe(0)
    expect(await start(env, 'found').ended).toMatchObject({ code: 0, isNew: true })
    await areWell(...all)
    for (const line of ['status', 'member list', 'transfer'])
      expect(await start(env, line).ended).toMatchObject({ code: 0, out: expect.not.stringContaining('<n') })

    await areWell(...all)
    const follower = all.findIndex((one) => one.health().role === 'Follower')
    const atFollower = { ...env, RXRAFT_REPLICAS: `127.0.0.1:${ports[follower]}` }
    expect((await start(atFollower, 'status').ended).out.match(/does not answer at any known address/g)).toHaveLength(2)
    expect(JSON.stringify(await start(atFollower, 'transfer').ended)).toContain('Add its `listen` to --replicas.')
  }, 90_000)

  it('carries the longest command that its options allow', async () => {
    const maxCommandBytes = (1 << 17) - 1_024
    const limits = { maxCommandBytes, maxBytesPerMessage: 1 << 16, maxSnapshotChunkBytes: 1 << 16 }
    const all = await Promise.all(
      ids.map((id) => {
        const own = { network: broker.join(id, { maxMessageBytes: 1 << 17 }), storage: storageOf(id) }
        return openRaft({ id, peers: ids, ...own, ...calm, ...limits, mayFound: true, log: null })
      }),
    )
    site.opened.push(...all)
    await areWell(...all)
    for (const one of all) await one.propose(new Uint8Array(maxCommandBytes)).result()
    expect(all.map((one) => one.health().isLive)).toEqual([true, true, true])
  }, 60_000)

  it('names a founder that does not answer', async () => {
    const n1 = await open('n1')
    await until(() => n1.health().reason?.includes(' n2: no answer. Check that it runs on this network') === true)
    expect(n1.health().isReady).toBe(false)
  }, 30_000)
})

describe('each sink alone', () => {
  it('a store on its own network has its log on the disk, and a local port', async () => {
    const options = ids.map((id) => ({ ...site.optionsOf(id), peers: 'n1,n2,n3', mayFound: true, network: broker.join(id) }))
    const stores = await Promise.all(options.map((one) => openStore({ ...one, slices: { counter } })))
    site.opened.push(...stores)
    await stores[0]!.dispatch(counter.added(2)).result()
    expect(await stores[1]!.read()).toEqual({ counter: 2 })
    expect(await start({}, `state --data ${options[2]!.data}`).ended).toMatchObject({ code: 0, out: expect.stringContaining('2') })
  }, 60_000)

  it('a store on its own storage keeps its other files in `data`, and only those of that storage', async () => {
    const options = { ...site.optionsOf('n1'), peers: peersAt(await freePorts(1)), slices: { counter } }
    const openIt = () => openStore({ ...options, storage: storageOf('n1') })
    const first = await openIt()
    site.opened.push(first)
    await first.dispatch(counter.added(2)).result()
    await expect(openIt()).rejects.toMatchObject({ reason: { _tag: 'Locked' } })
    await first.dispatch(counter.added(1)).result()
    await lastValueFrom(first.close())
    expect(readdirSync(options.data).filter((name) => /\.log$|identity/.test(name))).toEqual([])

    const ages = join(options.data, 'ages.json')
    writeFileSync(ages, '[]')
    const second = await openIt()
    site.opened.push(second)
    expect([await second.read(), existsSync(ages)]).toEqual([{ counter: 3 }, true])
    await lastValueFrom(second.close())
    databases = {}
    site.opened.push(await openIt())
    expect(existsSync(ages)).toBe(false)
  }, 60_000)

  it('a directory with a log is not left behind in silence', async () => {
    const options = { ...site.optionsOf('n1'), peers: 'local', stateMachine }
    await lastValueFrom((await openRaft(options)).close())
    await expect(openRaft({ ...options, storage: storageOf('n1') })).rejects.toThrow('holds the log of a replica')
  })
})

describe('a status that was recorded, or has waited at the broker,', () => {
  /** n1 probes n2. `heard` has the statuses that n2 takes for present ones. */
  const probing = () => {
    const scheduler = new VirtualScheduler()
    broker = new Broker(scheduler)
    const heard: Status[] = []
    const begin = (id: string) => {
      const port = new BytePort({ ...broker.join(id).settings, cluster: 'rxraft' })
      const answer = (other: Status) => {
        heard.push(other)
        return emptyStatus(nodeId(id))
      }
      return { port, run: merge(port.run(unknownUser), port.network('founding', NEVER, answer)(NEVER)).subscribe() }
    }
    const [n1, n2] = [begin('n1'), begin('n2')]
    const pass = () => scheduler.runUntil(scheduler.now() + 3_000)
    const probe = () => {
      const outcome = seen(
        n1.port.probe(addressByName(nodeId('n2')), () => emptyStatus(nodeId('n1'))),
        ({ id }) => id,
      )
      pass()
      return outcome
    }
    const deliver = (pieces: Uint8Array[]) => {
      for (const piece of pieces) broker.wire$.next(piece)
      pass()
    }
    const restart = () => {
      n2.run.unsubscribe()
      begin('n2')
    }
    return { heard, probe, deliver, restart }
  }

  /** Holds back the pieces for that server that have a status, which makes them long. */
  const holdStatuses = (receiver: string) => {
    const held: Uint8Array[] = []
    const statusBytes = JSON.stringify(emptyStatus(nodeId('n1'))).length
    broker.carry = (bytes, to) => (to === receiver && bytes.length > statusBytes + 150 ? held.push(bytes) : broker.wire$.next(bytes))
    return held
  }

  it('does not answer a later probe', () => {
    const { probe } = probing()
    expect(probe()).toEqual(['n2', '|'])
    const held = holdStatuses('n1')
    expect([probe(), held.length]).toEqual([['#'], 1])
    const { carry } = broker
    broker.carry = (bytes, to) => {
      carry(bytes, to)
      if (held.length > 1) broker.wire$.next(held[0]!)
    }
    expect([probe(), held.length]).toEqual([['#'], 2])
  })

  it('is not heard after its probe has ended', () => {
    const { probe, deliver, heard } = probing()
    const held = holdStatuses('n2')
    probe()
    deliver(held)
    expect([held.length, heard]).toEqual([1, []])
  })

  it('is not heard by the next run of its receiver', () => {
    const { probe, deliver, restart, heard } = probing()
    const sent: NonNullable<Broker['sent']> = (broker.sent = [])
    probe()
    restart()
    deliver(sent.map(({ bytes }) => bytes))
    expect(heard).toHaveLength(1)
  })
})

describe('wrong options get a sentence', () => {
  it.each<[() => object, string]>([
    [() => ({ peers: 'n1=127.0.0.1:7501' }), 'peers: must have only the names of the founders'],
    [() => ({ peers: 'local' }), 'peers: must have only the names of the founders'],
    [() => ({ peers: 'n1,n2' }), 'two voters survive no failure'],
    [() => ({ address: '127.0.0.1:7501' }), 'address: cannot be used with `network`'],
    [() => ({ network: broker.join('n2') }), 'network: is that of n2'],
    [() => ({ network: broker.join('n1', { cluster: 'shop' }) }), 'of the cluster shop, and this is n1 of rxraft'],
    [() => ({ network: broker.join('n1', { secret: undefined, insecure: true }), listen: '0.0.0.0' }), 'secret: is not set'],
    [() => ({ network: memoryNetwork().join('n1') }), 'network: must come from networkOver'],
    [() => ({ storage: memoryStorage(ids) }), 'storage: must come from storageOver'],
    [() => ({ storage: undefined }), 'data: is not set'],
    [() => ({ maxCommandBytes: 16 << 20 }), 'Lower maxCommandBytes, or raise maxMessageBytes of networkOver on all replicas'],
    [() => ({ network: broker.join('n1', { maxMessageBytes: 1 << 20 }) }), 'maxCommandBytes: is 4194304'],
    [() => ({ maxBytesPerMessage: 16 << 20 }), 'maxBytesPerMessage: is 16777216'],
    [() => ({ maxSnapshotChunkBytes: 16 << 20 }), 'maxSnapshotChunkBytes: is 16777216'],
    [() => ({ network: undefined, peers: 'n1=127.0.0.1:7501', maxCommandBytes: 32 << 20 }), 'The network carries only 16777216'],
    [() => ({ network: undefined, peers: 'n1=<n1>:1' }), 'write a real host, without < and >'],
    [() => ({ network: undefined, peers: { n1: { host: '<n1>', port: 1 } } }), 'peers: {"host":"<n1>","port":1} is not an address'],
    [() => ({ network: undefined, peers: 'n1=127.0.0.1:7501', address: '<n1>' }), 'address: "<n1>" is not an address'],
  ])('%#', async (options, sentence) => {
    await expect(open('n1', options())).rejects.toThrow(sentence)
  })

  it('openStore needs `data` beside its storage', async () => {
    await expect(openStore({ id: 'n1', peers: 'local', storage: storageOf('n1'), slices: { counter } })).rejects.toThrow('data: is not set')
  })
})
