import { afterAll, describe, expect, it } from '@jest/globals'
import { EMPTY, of } from 'rxjs'
import { key, withPrefix } from '../../src/products/service/key.js'
import { defaultLimits, limitsFrom } from '../../src/products/kv/limits.js'
import { revision } from '../../src/products/kv/ids.js'
import { emptyStore } from '../../src/products/kv/store.js'
import { type KvEtcdOptions, resolvedEtcd } from '../../streams/products/kv/etcd/options.js'
import type { Client } from '../../streams/products/kv/client/client.js'
import { createClient } from '../../streams/products/kv/client/createClient.js'
import { type KvHttpOptions, resolvedHttp } from '../../streams/products/kv/rest/options.js'
import { httpTransport } from '../../streams/products/kv/client/http/httpTransport.js'
import { memoryTransport } from '../../streams/products/kv/memoryTransport.js'
import { createKvServer, type KvServerOptions } from '../../streams/products/kv/server/kvServer.js'
import { kvStateMachine } from '../../streams/products/kv/server/stateMachine.js'
import { watchStore } from '../../streams/products/kv/server/watch.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { defaultTuning } from '../../streams/server/options/options.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { realClock } from '../../streams/base/time/clock.js'
import { outcomeOf, rowsOf } from './table.js'

const network = memoryNetwork()
const server = createKvServer({ id: 'n1', network: network.join('n1'), storage: memoryStorage(['n1']) })
const random = (): number => 0

const { scheduler, server: _, ...httpDefaults } = resolvedHttp({ server, port: 0 })

const { scheduler: _scheduler, server: _server, ...etcdDefaults } = resolvedEtcd({ server, port: 0 })

/** A key/value server decides itself who forwards, and knows the version of its commands. */
const { forwardProposals: _forwards, stateMachineVersion: _version, ...kvTuning } = defaultTuning

const tables = [
  rowsOf({
    name: 'createClient',
    build: createClient,
    works: {
      transport: memoryTransport([server]),
      endpoints: ['n1'],
      timeoutMs: 1,
      attemptTimeoutMs: 1,
      backoffMs: { min: 1, max: 2 },
      maxInFlight: 1,
      maxQueued: 1,
      maxBatch: 1,
      maxBatchBytes: 1,
      maxBatchesInFlight: 1,
      session: true,
      watchIdleMs: 1,
      scheduler: realClock,
      random,
    },
    required: ['transport', 'endpoints'],
    wrong: {
      endpoints: [[5]],
      backoffMs: [
        { min: '1', max: 2 },
        { min: 3, max: 2 },
        { min: 0, max: 2 },
      ],
      timeoutMs: [0],
      transport: [{}],
    },
  }),
  rowsOf<KvHttpOptions>({
    name: 'kvHttp',
    build: resolvedHttp,
    works: { ...httpDefaults, scheduler, server, steps: './steps', cluster: 'shop' },
    required: ['server', 'port'],
    nullable: ['tls', 'users', 'steps', 'groups'],
    wrong: {
      tls: [{}, { cert: 'c', key: 'k' }],
      port: [65_536],
      peers: [[], { n1: 5 }, { n1: 'n1:80' }],
      hostNames: [[5], ['http://db']],
      maxRequests: [0],
      server: [{}],
    },
  }),
  rowsOf<KvEtcdOptions>({
    name: 'kvEtcd',
    build: resolvedEtcd,
    works: { ...etcdDefaults, scheduler, server },
    required: ['server', 'port'],
    nullable: ['tls', 'users'],
    wrong: { tls: [{}, { cert: 'c', key: 'k' }], port: [65_536], peers: [[]], clientUrls: [[]], maxRequests: [0], server: [{}] },
  }),
  rowsOf({
    name: 'httpTransport',
    build: (options: Parameters<typeof httpTransport>[0] & object) => httpTransport(options).close(),
    works: { tls: {}, token: 't', maxFreeSockets: 1, keepAliveMs: 1, maxAnswerBytes: 1 },
    nullable: ['token'],
    wrong: { tls: [{ cert: 'no certificate' }, { ca: '' }] },
  }),
  rowsOf({
    name: 'memoryTransport',
    build: (options: Parameters<typeof memoryTransport>[1] & object) => memoryTransport([server], options),
    works: { scheduler: realClock, progressMs: 1 },
  }),
  rowsOf({
    name: 'kvStateMachine',
    build: kvStateMachine,
    works: { limits: {}, scheduler: realClock, maxAppliesPerSlice: 1 },
    wrong: { limits: Object.keys(defaultLimits).flatMap((name) => ['5', Number.NaN, -1, null].map((limit) => ({ [name]: limit }))) },
  }),
  rowsOf({
    name: 'watchStore',
    build: (options: Parameters<typeof watchStore>[2]) => watchStore(of(emptyStore()), realClock, options),
    works: {
      range: withPrefix(key('')),
      fromRevision: revision(1),
      paused$: EMPTY,
      maxBehind: 1,
      progressMs: 1,
      asked$: EMPTY,
      joinBytes: 1,
    },
    required: ['range'],
  }),
  rowsOf<KvServerOptions>({
    name: 'createKvServer',
    build: createKvServer,
    works: {
      ...kvTuning,
      fastReads: true,
      oneWayCommits: true,
      tolerateSlowness: true,
      id: 'n1',
      group: 7,
      network: network.join('n1'),
      storage: memoryStorage(['n1']),
      state: kvStateMachine,
      imagesFromBytes: 1_000,
      scheduler: realClock,
      random,
      step: checkedStep,
      limits: {},
      sessionTtlMs: 1,
      maxReads: 1,
      maxRangeKeys: 1,
      maxRangeBytes: 1,
      maxBatchReplyBytes: 1,
      snapshots: {},
      lost: ['n2'],
      compaction: { keepRevisions: 0, everyMs: 1 },
      quotaBytes: 1,
      otherBytes: () => 0,
      hashCheckMs: 1,
      firstLimits: {},
    },
    required: ['id', 'network', 'storage'],
    nullable: ['compaction', 'quotaBytes', 'hashCheckMs', 'leases', 'firstLimits'],
    wrong: {
      compaction: [{ keepRevisions: '5', everyMs: 1 }, { keepRevisions: 5 }, { keepRevisions: 5, everyMs: 0 }],
      limits: [{ maxKeyBytes: '5' }],
      firstLimits: [{ maxKeyBytes: -1 }],
      snapshots: [{ everyEntries: '5' }, { everyBytes: Number.NaN }],
    },
  }),
]

describe.each(tables)('options of $name: undefined counts as left out, another type is InvalidOption', ({ rows }) => {
  it.each(rows)('$option', ({ tried, expected }) => {
    expect(tried()).toEqual(expected)
  })
})

describe('limits that are undefined count as left out', () => {
  const none = Object.fromEntries(Object.keys(defaultLimits).map((name) => [name, undefined])) as object
  it('by the store', () => expect(limitsFrom(none)).toEqual(defaultLimits))
  it('by createKvServer', () => {
    const options = { id: 'n1', network: network.join('n1'), storage: memoryStorage(['n1']), limits: none }
    expect(outcomeOf(() => createKvServer(options))).toBe('works')
  })
})

describe('options of a call', () => {
  afterAll(() => client.close())
  const client = createClient({ transport: memoryTransport([server]), endpoints: ['n1'] })
  const wrong: ReadonlyArray<unknown> = ['5', Number.NaN, -1, 0, null]
  const withTimeout = (timeoutMs: unknown) => ({ timeoutMs }) as { readonly timeoutMs: number }

  it.each<[string, (client: Client, options: { readonly timeoutMs: number }) => Promise<unknown>]>([
    ['put', (made, options) => made.put('k', 'v', options)],
    ['append', (made, options) => made.append('k', 'v', options)],
    ['delete', (made, options) => made.delete('k', options)],
    ['compareAndSet', (made, options) => made.compareAndSet('k', 'v', { ...options, revision: 0 })],
    ['get', (made, options) => made.get('k', options)],
    ['range', (made, options) => made.range('k', options)],
  ])('%s rejects with InvalidOption', async (__, call) => {
    for (const value of wrong)
      await expect(call(client, withTimeout(value))).rejects.toMatchObject({ name: 'InvalidOption', option: 'timeoutMs' })
  })

  it('range rejects with InvalidOption for a limit that would give an empty page', async () => {
    for (const limit of wrong)
      await expect(client.range('k', { limit } as object)).rejects.toMatchObject({ name: 'InvalidOption', option: 'limit' })
  })

  it('range rejects with InvalidOption for an order, a bound or a switch that cannot be', async () => {
    const rows = {
      sortBy: ['name', 1],
      descending: ['yes'],
      keysOnly: [1],
      countOnly: [0],
      minModRevision: [-1, '5'],
      maxCreateRevision: [0.5],
    }
    for (const [option, values] of Object.entries(rows))
      for (const value of values)
        await expect(client.range('k', { [option]: value } as object)).rejects.toMatchObject({ name: 'InvalidOption', option })
  })

  it.each<[string, string, (value: unknown) => unknown]>([
    ['execute', 'timeoutMs', (value) => client.execute({ _tag: 'Register' }, withTimeout(value))],
    ['scan', 'timeoutMs', (value) => client.scan('k', withTimeout(value))],
    ['load', 'timeoutMs', (value) => client.load([], withTimeout(value))],
    ['load', 'maxInFlight', (value) => client.load([], { maxInFlight: value } as object)],
    ['watch', 'timeoutMs', (value) => client.watch('k', withTimeout(value))],
    ['watch', 'fromRevision', (value) => client.watch('k', { fromRevision: value === 0 ? -1 : value } as object)],
  ])('%s throws InvalidOption: %s', (__, option, call) => {
    for (const value of wrong) expect(() => call(value)).toThrow(expect.objectContaining({ name: 'InvalidOption', option }))
  })

  it.each<[string, () => unknown]>([
    ['execute', () => client.execute({ _tag: 'Register' }, withTimeout(undefined))],
    ['scan', () => client.scan('k', withTimeout(undefined))],
    ['load', () => client.load([], { ...withTimeout(undefined), maxInFlight: undefined } as object)],
    ['watch', () => client.watch('k', { fromRevision: undefined } as object)],
  ])('%s treats undefined as an option that is left out', (__, call) => {
    expect(outcomeOf(call)).toBe('works')
  })
})
