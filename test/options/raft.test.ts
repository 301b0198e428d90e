import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EMPTY, NEVER } from 'rxjs'
import { newAuthority } from '../../cli/certificates/certificate.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { nodeId } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { make } from '../../streams/products/lab/make.js'
import { labNetwork } from '../../streams/products/lab/network.js'
import type { LabOptions } from '../../streams/products/lab/options.js'
import { memoryPersister } from '../../streams/products/lab/persister.js'
import { memoryNetwork, type MemoryNetworkOptions } from '../../streams/network/memory/memoryNetwork.js'
import { tcpNetwork } from '../../streams/network/tcp/tcpNetwork.js'
import { createRaft } from '../../streams/server/createRaft.js'
import { defaultTuning, type RaftOptions } from '../../streams/server/options/options.js'
import { bootstrap, type Bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { bootstrapToJoin, type BootstrapToJoin } from '../../streams/storage/disk/bootstrapToJoin.js'
import { type DiskOptions, diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { nodeFileSystem } from '../../streams/storage/disk/fileSystem.js'
import { recoverCluster, type Recovery } from '../../streams/products/recovery/recoverCluster.js'
import { memoryStorage, type MemoryStorageOptions } from '../../streams/storage/memory/memoryStorage.js'
import { createClock, realClock } from '../../streams/base/time/clock.js'
import { bytes } from '../../streams/wire/codec.js'
import { rowsOf } from './table.js'

const random = (): number => 0
const incarnation = '0123456789abcdef0123456789abcdef'
const authority = await newAuthority('test', { from: new Date(0), until: new Date(1_000) })
const address = { host: '10.0.0.1', port: 7501 }
const directory = mkdtempSync(join(tmpdir(), 'rxraft-options-'))
afterAll(() => rmSync(directory, { recursive: true }))

const configuration = votersOnly([nodeId('n1')])

const tables = [
  rowsOf<RaftOptions>({
    name: 'createRaft',
    build: createRaft,
    works: {
      ...defaultTuning,
      fastReads: false,
      oneWayCommits: false,
      tolerateSlowness: false,
      id: 'n1',
      group: 7,
      answer: () => NEVER,
      network: memoryNetwork().join('n1'),
      storage: memoryStorage(['n1']),
      stateMachine: () => NEVER,
      snapshots: {},
      lost: ['n2'],
      codec: bytes,
      scheduler: realClock,
      random,
      step: checkedStep,
    },
    required: ['id', 'network', 'storage'],
    nullable: ['leases'],
    wrong: {
      snapshots: [{ everyEntries: '5' }, { everyBytes: -1 }],
      codec: [{}],
      lost: [['n1'], ['N2'], [2]],
      storage: [{}],
      electionTimeoutMs: [{ min: '300', max: 600 }],
      leases: [{}, { maxClockDrift: 1 }, { maxClockDrift: -0.1 }, true],
    },
  }),
  rowsOf({
    name: 'tcpNetwork',
    build: tcpNetwork,
    works: {
      id: 'n1',
      clusterId: 'c',
      incarnation,
      listen: { host: '127.0.0.1', port: 0 },
      peers: {},
      tls: { ca: authority.cert, ...authority },
      secret: null,
      insecure: false,
      constants: {},
      maxFrameBytes: 1,
      maxQueueMessages: 1,
      maxQueueBytes: 1,
      maxConnections: 1,
      maxConnectionsPerAddress: 1,
      connectTimeoutMs: 1,
      handshakeTimeoutMs: 1,
      idleTimeoutMs: 1,
      backoffMs: { min: 1, max: 1 },
      metricsMs: 1,
      random,
      scheduler: realClock,
    },
    required: ['id', 'clusterId', 'listen', 'peers'],
    nullable: ['tls', 'secret'],
    wrong: {
      secret: ['short', []],
      tls: [{}, { ca: authority.cert }, { ca: '', ...authority }, { ...authority, ca: authority.cert, key: 'no key' }],
      listen: [{ host: 'h' }, { host: 'h', port: '80' }, { port: 80 }],
      peers: [{ n2: null }, { n2: 'n2:80' }, { n2: { host: 'n2', port: -1 } }],
      backoffMs: [{ min: 2, max: 1 }],
    },
  }),
  rowsOf<MemoryNetworkOptions>({
    name: 'memoryNetwork',
    build: memoryNetwork,
    works: {
      delayMs: { min: 0, max: 1 },
      loss: 0,
      duplication: 0,
      reordering: 0,
      scheduler: realClock,
      random,
      maxInFlight: 1,
      tellsEnds: true,
    },
    wrong: {
      loss: [1.5],
      delayMs: [
        { min: 2, max: 1 },
        { min: '0', max: 1 },
      ],
    },
  }),
  rowsOf<MemoryStorageOptions>({
    name: 'memoryStorage',
    build: (options) => memoryStorage(['n1'], options),
    works: { writeMs: 1, scheduler: realClock, failAtWrite: 1, maxBytes: 1, onAbandon: 'kept', random, incarnation },
    required: ['scheduler'], // where writes take time
    wrong: { onAbandon: ['burnt'], incarnation: ['x'] },
  }),
  rowsOf<DiskOptions>({
    name: 'diskStorage',
    build: (options) => diskStorage(directory, options),
    works: {
      id: 'n1',
      clusterId: 'c',
      segmentBytes: 1,
      growBytes: 1,
      markAfterMs: 1,
      scheduler: realClock,
      fileSystem: nodeFileSystem,
      notify: () => undefined,
    },
    wrong: { segmentBytes: [0, 2 ** 40] },
  }),
  rowsOf<Bootstrap>({
    name: 'bootstrap',
    build: (options) => bootstrap(directory, options),
    works: { id: 'n1', clusterId: 'c', configuration, incarnation },
    required: ['id', 'clusterId', 'configuration'],
    wrong: { configuration: [['n1']], incarnation: ['x'] },
  }),
  rowsOf<Recovery>({
    name: 'recoverCluster',
    build: (options) => recoverCluster(directory, options),
    works: {
      from: diskStorage(directory),
      clusterId: 'c',
      incarnation,
      peerAddress: address,
      clientAddress: address,
      commands: [],
      withoutRoot: false,
    },
    required: ['from'],
    wrong: { incarnation: ['x'], peerAddress: [{ host: '10.0.0.1' }] },
  }),
  rowsOf<BootstrapToJoin>({
    name: 'bootstrapToJoin',
    build: (options) => bootstrapToJoin(directory, options),
    works: { id: 'n1', clusterId: 'c', incarnation },
    required: ['id', 'clusterId'],
    wrong: { incarnation: ['x'] },
  }),
  rowsOf({
    name: 'createClock',
    build: createClock,
    works: { now: () => 0, startTimer: () => () => undefined, soon: () => undefined, wallNow: () => 0 },
    required: ['now', 'startTimer', 'soon'],
  }),
  rowsOf({
    name: 'labNetwork',
    build: labNetwork,
    works: { servers: 3, scheduler: realClock, random },
    required: ['servers'],
  }),
  rowsOf<LabOptions>({
    name: 'make',
    build: (options) => make([{ call: () => EMPTY }], 0, memoryPersister(), {}, options).kill(),
    works: {
      scheduler: realClock,
      random,
      codec: bytes as NonNullable<LabOptions['codec']>,
      heartbeatMs: 1,
      electionTimeoutMs: { min: 400, max: 800 },
      commitNoticeMs: 1,
      step: checkedStep,
    },
    wrong: { electionTimeoutMs: [{ min: '2', max: 3 }] },
  }),
]

describe.each(tables)('options of $name: undefined counts as left out, another type is InvalidOption', ({ rows }) => {
  it.each(rows)('$option', ({ tried, expected }) => {
    expect(tried()).toEqual(expected)
  })
})
