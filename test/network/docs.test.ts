import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { portSettings } from '../../streams/network/port/options.js'
import { tcpSettings } from '../../streams/network/tcp/options.js'
import { webSocketSettings } from '../../streams/network/ws/options.js'
import { defaultsIn, numbersIn } from '../docs/defaults.js'
import { host, incarnationOf } from './tcp/cluster.js'

const page = readFileSync(new URL('../../docs/network.md', import.meta.url), 'utf8')
const sections = page.split(/^(?=## )/m)
const isOf = (title: string) => (section: string) => section.startsWith(`## ${title}`)
const [ports = '', webSockets = ''] = ['Ports', 'WebSockets'].map((title) => sections.find(isOf(title)))
const others = sections.filter((section) => section !== ports && section !== webSockets).join('')

/** The bounds and times in the tables of a text, with their defaults. */
const boundsIn = (text: string): object =>
  Object.fromEntries(Object.entries(defaultsIn(text)).filter(([name, value]) => /^max|Ms$/.test(name) && typeof value === 'number'))

it('the page names every bound of the TCP network with its default', () => {
  const settings = tcpSettings({ id: 'n1', clusterId: 'test', incarnation: incarnationOf('a'), listen: { host, port: 0 }, peers: {} })
  expect(boundsIn(others)).toEqual({ ...numbersIn(settings), maxInFlight: 16_384 })
})

it('the page names every bound of the network over ports with its default', () => {
  expect(boundsIn(ports)).toEqual(numbersIn(portSettings({ id: 'n1', peers: {} })))
})

it('the page names every bound of the network over WebSockets with its default', () => {
  const settings = webSocketSettings({
    id: 'n1',
    clusterId: 'test',
    incarnation: incarnationOf('a'),
    server: createServer(),
    peers: {},
    token: 'a',
  })
  expect(boundsIn(webSockets)).toEqual(numbersIn(settings))
})
