import { afterEach, expect, it, jest } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { Subscription } from 'rxjs'
import { WebSocket, WebSocketServer } from 'ws'
import { realClock } from '../../../streams/base/time/clock.js'
import { SocketServer } from '../../../streams/network/ws/socketServer.js'
import { stranger } from '../../products/store/serve/sockets.js'

let lifetime = new Subscription()
afterEach(() => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
  jest.restoreAllMocks()
})

/** An HTTP server with our WebSockets at /store, and perhaps those of another library at /chat. */
const shared = async (hasChat = true) => {
  const server = createServer((_, res) => res.end('page')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const store = new SocketServer({ server, path: '/store' })
  store.on('connection', (socket) => socket.send('store'))
  const chat = new WebSocketServer({ noServer: true })
  chat.on('connection', (socket) => socket.send('chat'))
  if (hasChat)
    server.on('upgrade', (req, socket, head) => {
      // It asks a database first.
      if (req.url === '/chat') setTimeout(() => chat.handleUpgrade(req, socket, head, (page) => chat.emit('connection', page, req)), 20)
    })
  lifetime.add(() => {
    for (const socket of [...store.clients, ...chat.clients]) socket.terminate()
    server.close()
  })
  const { port } = server.address() as AddressInfo
  return { port, url: `ws://127.0.0.1:${port}` }
}

const firstMessage = async (url: string): Promise<string> => {
  const [message] = (await once(new WebSocket(url), 'message')) as [Buffer]
  return message.toString()
}

it('leaves the WebSockets at other paths of a server to others', async () => {
  const { url } = await shared()
  expect(await Promise.all([firstMessage(`${url}/store`), firstMessage(`${url}/chat`)])).toEqual(['store', 'chat'])
})

it('refuses a wrong path at once, if there are no other listeners', async () => {
  const { url } = await shared(false)
  expect((await stranger(`${url}/none`)).socket.readyState).toBe(3)
})

it('refuses what the others have left unanswered, also on a connection that had an answer before', async () => {
  const delays: unknown[] = []
  const schedule = realClock.schedule.bind(realClock)
  jest.spyOn(realClock, 'schedule').mockImplementation(((work: () => void, delayMs: number) => {
    delays.push(delayMs)
    return schedule(work, 50)
  }) as never)
  const { port, url } = await shared()
  const socket = connect(port, '127.0.0.1')
  const answers = text(socket)
  const head = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: a\r\n`
  socket.write(`${head('/')}\r\n`)
  socket.write(`${head('/none')}connection: upgrade\r\nupgrade: websocket\r\n\r\n`)
  expect(await firstMessage(`${url}/chat`)).toBe('chat')
  expect(await answers).toContain('HTTP/1.1 400')
  expect(delays).toEqual([10_000, 10_000])
})
