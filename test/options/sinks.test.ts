import { describe, expect, it } from '@jest/globals'
import { createServer } from 'node:http'
import { EMPTY } from 'rxjs'
import { messagePortNetwork } from '../../streams/network/port/messagePortNetwork.js'
import type { MessagePortNetworkOptions } from '../../streams/network/port/options.js'
import { broadcastNetwork, type BroadcastNetworkOptions } from '../../streams/network/tabs/broadcastNetwork.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { type NetworkConformance, networkConformance } from '../../streams/testing/conformance/networkConformance.js'
import { type StorageConformance, storageConformance } from '../../streams/testing/conformance/storageConformance.js'
import { realClock } from '../../streams/base/time/clock.js'
import type { WebSocketNetworkOptions } from '../../streams/network/ws/options.js'
import { webSocketNetwork } from '../../streams/network/ws/webSocketNetwork.js'
import { rowsOf } from './table.js'

const collect = (): void => undefined
const trial = () => ({
  storage: memoryStorage(['n1']),
  losePower: collect,
  failNextWrite: collect,
  damage: collect,
})

const tables = [
  rowsOf<MessagePortNetworkOptions>({
    name: 'messagePortNetwork',
    build: messagePortNetwork,
    works: { id: 'n1', peers: {}, maxInFlight: 1, maxInFlightBytes: 1, answerTimeoutMs: 1, random: () => 0, scheduler: realClock },
    required: ['id', 'peers'],
    wrong: { id: ['N 1'], peers: [{ n2: {} }] },
  }),
  rowsOf<BroadcastNetworkOptions>({
    name: 'broadcastNetwork',
    build: broadcastNetwork,
    works: {
      id: 'n1',
      site: 'shop',
      peers: ['n2'],
      maxInFlight: 1,
      maxInFlightBytes: 1,
      answerTimeoutMs: 1,
      random: () => 0,
      scheduler: realClock,
    },
    required: ['id', 'site', 'peers'],
    wrong: { id: ['N 1'], peers: [['N 2']] },
  }),
  rowsOf<WebSocketNetworkOptions>({
    name: 'webSocketNetwork',
    build: webSocketNetwork,
    works: {
      id: 'n1',
      clusterId: 'shop',
      incarnation: '0123456789abcdef0123456789abcdef',
      server: createServer(),
      path: '/raft',
      peers: { n2: 'ws://127.0.0.1:1' },
      ca: '',
      token: 'secret',
      authenticate: () => true,
      maxFrameBytes: 1,
      maxInFlight: 1,
      maxInFlightBytes: 1,
      maxConnections: 1,
      connectTimeoutMs: 1,
      answerTimeoutMs: 1,
      idleTimeoutMs: 1,
      backoffMs: { min: 1, max: 1 },
      random: () => 0,
      scheduler: realClock,
    },
    required: ['id', 'clusterId', 'server', 'peers'],
    nullable: ['path', 'ca', 'token'],
    wrong: { id: ['N 1'], clusterId: [''], incarnation: ['a'], peers: [{ n2: 'http://a' }], token: ['a b'] },
  }),
  rowsOf<StorageConformance>({
    name: 'storageConformance',
    build: (options) => storageConformance(collect, options),
    works: {
      make: trial,
      hasIncarnation: true,
      survivesPowerLoss: false,
      losingPower: trial,
      failing: trial,
      damaged: trial,
      limitMs: 1,
    },
    required: ['make', 'hasIncarnation', 'survivesPowerLoss'],
  }),
  rowsOf<NetworkConformance>({
    name: 'networkConformance',
    build: (options) => networkConformance(collect, options),
    works: {
      make: () => ({ join: () => () => EMPTY }),
      keepsOrder: true,
      deliversAll: true,
      deliversOnce: true,
      tellsUnreachable: true,
      tellsIncarnations: true,
      provesSenders: true,
      limitMs: 1,
    },
    required: ['make', 'keepsOrder', 'deliversAll', 'deliversOnce', 'tellsUnreachable', 'tellsIncarnations', 'provesSenders'],
  }),
]

describe.each(tables)('options of $name: undefined counts as left out, another type is InvalidOption', ({ rows }) => {
  it.each(rows)('$option', ({ tried, expected }) => {
    expect(tried()).toEqual(expected)
  })
})
