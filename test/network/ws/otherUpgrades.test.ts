import { afterEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { WebSocket } from 'ws'
import { SocketServer } from '../../../streams/network/ws/socketServer.js'

let server: Server
afterEach(() => server.close().closeAllConnections())

/** As Java's client asks. */
const post = async (path: string) => {
  const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAEAAEAA' }
  const asking = request({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, path, method: 'POST', headers, agent: false })
  const [response] = (await once(asking.end('the body'), 'response')) as [IncomingMessage]
  return `${response.statusCode} ${await text(response)}`
}

describe("an application's server with two of ours", () => {
  const open = async () => {
    server = createServer((req, res) => void text(req).then((body) => res.end(`${req.url} got ${body}`)))
    const guests = ['/raft', '/store'].map((path) => new SocketServer({ server, path }))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return guests
  }

  it('answers a request that offers h2c as usual, at any path, and still takes WebSockets', async () => {
    const [first, second] = await open()
    expect([await post('/orders'), await post('/store')]).toEqual(['200 /orders got the body', '200 /store got the body'])
    const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}/store`)
    await once(socket, 'open')
    socket.terminate()
    first!.close()
    expect(await post('/orders')).toBe('200 /orders got the body')
    second!.close()
    expect([await post('/orders'), server.listenerCount('upgrade')]).toEqual(['200 /orders got the body', 0])
  })

  it('gets that offer if it listens for upgrades itself', async () => {
    await open()
    server.on('upgrade', (_, socket) => socket.end('HTTP/1.1 418 Mine\r\ncontent-length: 0\r\n\r\n'))
    expect(await post('/orders')).toBe('418 ')
  })
})
