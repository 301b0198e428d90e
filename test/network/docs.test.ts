import { expect, it } from '@jest/globals'
import { createServer } from 'node:http'
import { resolvedMemoryNetwork } from '../../streams/network/memory/options.js'
import { portSettings } from '../../streams/network/port/options.js'
import { tcpSettings } from '../../streams/network/tcp/options.js'
import { webSocketSettings } from '../../streams/network/ws/options.js'
import { statedDefaultsOf } from '../docs/api.js'
import { numbersIn } from '../docs/defaults.js'
import { host, incarnationOf } from './tcp/cluster.js'

it('the doc comments state every bound of the TCP network with its default', () => {
  const settings = tcpSettings({ id: 'n1', clusterId: 'test', incarnation: incarnationOf('a'), listen: { host, port: 0 }, peers: {} })
  expect(statedDefaultsOf('TcpNetworkOptions')).toMatchObject(numbersIn(settings))
})

it('the doc comments state every bound and fault of the network in memory with its default', () => {
  expect(statedDefaultsOf('MemoryNetworkOptions')).toMatchObject(numbersIn(resolvedMemoryNetwork({})))
})

it('the doc comments state every bound of the network over ports with its default', () => {
  expect(statedDefaultsOf('MessagePortNetworkOptions')).toMatchObject(numbersIn(portSettings({ id: 'n1', peers: {} })))
})

it('the doc comments state every bound of the network over WebSockets with its default', () => {
  const settings = webSocketSettings({
    id: 'n1',
    clusterId: 'test',
    incarnation: incarnationOf('a'),
    server: createServer(),
    peers: {},
    token: 'a',
  })
  expect(statedDefaultsOf('WebSocketNetworkOptions')).toMatchObject(numbersIn(settings))
})
