import { afterEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net'
import { filter, firstValueFrom, from, NEVER, ReplaySubject, Subject, Subscription, take, toArray } from 'rxjs'
import { WebSocket, WebSocketServer } from 'ws'
import { certify, newAuthority } from '../../../cli/certificates/certificate.js'
import { messageSeq, nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { type NetworkEvent, unknownUser } from '../../../streams/network/network.js'
import { knownIncarnation } from '../../../streams/network/tcp/options.js'
import { numbered } from '../../../streams/testing/conformance/everyMessage.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { greetingHeaders } from '../../../streams/network/ws/headers.js'
import { type WebSocketNetworkOptions, webSocketSettings } from '../../../streams/network/ws/options.js'
import { webSocketNetwork } from '../../../streams/network/ws/webSocketNetwork.js'
import { host, incarnationOf } from '../tcp/cluster.js'

/* What test/testing/conformance does not say of the network over WebSockets: strangers, mistakes and bounds. */

let lifetime = new Subscription()
afterEach(() => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
})

type Chosen = Partial<WebSocketNetworkOptions>
const identity = (id: string) => ({ id, clusterId: 'test', incarnation: incarnationOf(id === 'n1' ? 'a' : 'b') })

const start = async (id: string, options: Chosen = {}) => {
  const server = options.server ?? createServer()
  server.listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const message$ = new Subject<Message>()
  const event$ = new ReplaySubject<NetworkEvent>(100)
  const network = webSocketNetwork({
    peers: {},
    token: 'of-the-cluster',
    backoffMs: { min: 1, max: 20 },
    ...identity(id),
    ...options,
    server,
  })
  lifetime.add(from(network(message$, unknownUser)).subscribe(event$))
  lifetime.add(() => server.close())
  const next = <Tag extends NetworkEvent['_tag']>(tag: Tag) =>
    firstValueFrom(event$.pipe(filter((event): event is Extract<NetworkEvent, { _tag: Tag }> => event._tag === tag)))
  return { port, url: `ws://${host}:${port}`, event$, message$, next }
}

/** The headers by which n1 calls n2. */
const headersOf = (options: Chosen = {}) => {
  const settings = webSocketSettings({
    server: createServer(),
    peers: {},
    authenticate: () => true,
    token: 'of-the-cluster',
    ...identity('n1'),
    ...options,
  })
  return greetingHeaders(nodeId('n2'), { ...settings, incarnation: knownIncarnation(settings, unknownUser), constants: {} })
}

const connect = (url: string, headers: Record<string, string>) => {
  const socket = new WebSocket(url, { headers })
  lifetime.add(() => socket.terminate())
  socket.on('error', () => undefined)
  return socket
}

/** Sends until it arrives. */
const exchange = async (n1: Awaited<ReturnType<typeof start>>, n2: Awaited<ReturnType<typeof start>>) => {
  const sending = setInterval(() => n1.message$.next(numbered(nodeId('n1'), nodeId('n2'), 7)), 5)
  lifetime.add(() => clearInterval(sending))
  return n2.next('Received')
}

it('a network needs a token, unless it has `authenticate`', () => {
  const options = { ...identity('n1'), server: createServer(), peers: {} }
  expect(() => webSocketNetwork(options)).toThrow('token: must be given')
  expect(() => webSocketNetwork({ ...options, authenticate: () => true })).not.toThrow()
})

it.each([['of-staging'], [null]])('a server with the token %s is refused by default', async (token) => {
  const n2 = await start('n2')
  await start('n1', { token, authenticate: () => true, peers: { n2: n2.url } })
  expect(await n2.next('Rejected')).toMatchObject({ reason: expect.stringContaining('the token of n1 is refused') })
})

it('a token that no header can carry is refused', () => {
  expect(() => headersOf({ token: 'two words' })).toThrow('token: must be visible ASCII characters without spaces')
})

describe('a stranger gets no WebSocket, and learns a code only', () => {
  const authenticate = (token: string | null, caller: string): boolean => {
    if (token === 'bad') throw new Error('no such token')
    return token === `secret of ${caller}`.replaceAll(' ', '-')
  }
  const token = 'secret-of-n1'

  it.each([
    ['has no greeting', {}, 'frame'],
    ['greets with something else', { 'x-rxraft-greeting': 'e30' }, 'frame'],
    ['is of another cluster', headersOf({ clusterId: 'shop', token }), 'cluster'],
    ['has another bound for frames', headersOf({ maxFrameBytes: 5, token }), 'constants'],
    ['has no token', headersOf({ token: null }), 'token'],
    ['has the token of another server', headersOf({ token: 'secret-of-n3' }), 'token'],
    ['has a token at which the judge throws', headersOf({ token: 'bad' }), 'token'],
  ])('that %s', async (_what, headers, code) => {
    const n2 = await start('n2', { authenticate })
    const socket = connect(n2.url, headers as Record<string, string>)
    const [, answer] = (await once(socket, 'unexpected-response')) as [unknown, { statusCode: number; headers: object }]
    expect(answer).toMatchObject({ statusCode: 403, headers: { 'x-rxraft-refusal': JSON.stringify({ code }) } })
    expect((await n2.next('Rejected')).kind).toBe(code === 'frame' ? 'frame' : 'handshake')
    // The server goes on.
    const n1 = await start('n1', { token, peers: { n2: n2.url } })
    expect((await exchange(n1, n2)).message.from).toBe('n1')
  })

  it('and a server that is refused tells its operator what to do', async () => {
    const n2 = await start('n2', { authenticate })
    const n1 = await start('n1', { peers: { n2: n2.url } })
    expect(await n1.next('Rejected')).toEqual({
      _tag: 'Rejected',
      from: 'n2',
      kind: 'handshake',
      reason: 'n2 hung up: n2 does not accept the token of n1: give n1 the token of n2, or one that its function authenticate accepts.',
    })
  })
})

describe('a server that was let in and makes a mistake loses its connection, and the network goes on', () => {
  it.each([
    ['text', 'hello'],
    ['no JSON', Buffer.from('{\n')],
    ['null', Buffer.from('null\n')],
    ['a message that is none', Buffer.from('{"_tag":"Message","run":null}\nxx')],
    ['a frame that is too long', Buffer.alloc(10_000)],
  ])('%s', async (_what, data) => {
    const n2 = await start('n2', { maxFrameBytes: 5_000 })
    const socket = connect(n2.url, headersOf({ maxFrameBytes: 5_000 }))
    await once(socket, 'open')
    const hello = { _tag: 'Hello', session: 1, from: 'n1', incarnation: null, constants: {}, isAnswer: true }
    socket.send(Buffer.from(`${JSON.stringify(hello)}\n`))
    socket.send(data)
    await once(socket, 'close')
    expect((await n2.next('Rejected')).from).toBe('n1')
    const n1 = await start('n1', { maxFrameBytes: 5_000, peers: { n2: n2.url } })
    expect((await exchange(n1, n2)).message.from).toBe('n1')
  })
})

describe('a connection', () => {
  it('at another path than the one of the network is refused', async () => {
    const n2 = await start('n2', { path: '/raft' })
    const [, answer] = (await once(connect(n2.url, headersOf()), 'unexpected-response')) as [unknown, { statusCode: number }]
    expect(answer.statusCode).toBe(400)
    const n1 = await start('n1', { peers: { n2: `${n2.url}/raft` } })
    expect((await exchange(n1, n2)).message.from).toBe('n1')
  })

  it('replaces an older one of the same server, and stays when that ends', async () => {
    const n2 = await start('n2')
    const first = connect(n2.url, headersOf())
    await once(first, 'message') // The greeting of n2.
    const later = connect(n2.url, headersOf())
    await Promise.all([once(first, 'close'), once(later, 'message')])
    later.send(
      Buffer.from(`${JSON.stringify({ _tag: 'Hello', session: 1, from: 'n1', incarnation: null, constants: {}, isAnswer: false })}\n`),
    )
    const [answer] = (await once(later, 'message')) as [Buffer]
    expect(JSON.parse(answer.toString())).toMatchObject({ _tag: 'Hello', from: 'n2', isAnswer: true })
  })

  it('that is lost soon is tried again later and later; after one that lasted, soon', async () => {
    const scheduler = new VirtualScheduler()
    const waits$ = new ReplaySubject<number>(100)
    const schedule = scheduler.schedule.bind(scheduler)
    scheduler.schedule = (work, delay, state) => {
      if ([7, 14, 28].includes(delay!)) waits$.next(delay!)
      return schedule(work, delay, state)
    }
    const server = createServer().listen(0, host)
    await once(server, 'listening')
    lifetime.add(() => server.close())
    const n2 = new WebSocketServer({ server })
    const { port } = server.address() as AddressInfo
    const greeted = async () => {
      const [socket] = (await once(n2, 'connection')) as [WebSocket]
      await once(socket, 'message')
      return socket
    }
    let next = greeted()
    await start('n1', { peers: { n2: `ws://${host}:${port}` }, scheduler, random: () => 0, backoffMs: { min: 7, max: 28 } })
    const waits: number[] = []
    for (const lastsMs of [0, 27, 0, 28, 0]) {
      const socket = await next
      next = greeted()
      scheduler.runUntil(scheduler.now() + lastsMs)
      socket.terminate()
      const wait = (await firstValueFrom(waits$.pipe(take(waits.length + 1), toArray()))).at(-1)!
      waits.push(wait)
      scheduler.runUntil(scheduler.now() + wait)
    }
    expect(waits).toEqual([7, 14, 28, 7, 14])
  })
})

describe('bounds', () => {
  it('one more connection than `maxConnections` is refused, also while the first is judged', async () => {
    const n2 = await start('n2', { maxConnections: 1, authenticate: () => new Promise(() => undefined) })
    connect(n2.url, headersOf())
    const late = connect(n2.url, headersOf())
    await once(late, 'unexpected-response')
    expect((await n2.next('Rejected')).kind).toBe('limit')
  })

  it('a server whose token is judged for longer than `connectTimeoutMs` is refused', async () => {
    const scheduler = new VirtualScheduler()
    const asked$ = new ReplaySubject<string>(1)
    const authenticate = (_: string | null, caller: string) => {
      asked$.next(caller)
      return new Promise<boolean>(() => undefined)
    }
    const n2 = await start('n2', { scheduler, connectTimeoutMs: 40, authenticate })
    const refused = once(connect(n2.url, headersOf()), 'unexpected-response')
    expect(await firstValueFrom(asked$)).toBe('n1')
    const received: NetworkEvent[] = []
    n2.event$.subscribe((event) => received.push(event))
    scheduler.runUntil(39)
    expect(received).toEqual([])
    scheduler.runUntil(40)
    expect(received).toMatchObject([{ _tag: 'Rejected', from: 'n1', reason: expect.stringContaining('the token of n1 is refused') }])
    await refused
  })

  it('a call that is not answered within `connectTimeoutMs` ends', async () => {
    const scheduler = new VirtualScheduler()
    const mute = createTcpServer().listen(0, host)
    lifetime.add(() => mute.close())
    await once(mute, 'listening')
    const called = once(mute, 'connection') as Promise<[Socket]>
    const url = `ws://${host}:${(mute.address() as AddressInfo).port}`
    await start('n1', { scheduler, connectTimeoutMs: 40, peers: { n2: url } })
    const [socket] = await called
    const closed = once(socket.resume(), 'close')
    scheduler.runUntil(40)
    await closed
    expect(socket.destroyed).toBe(true)
  })

  it('a connection on which nothing arrives for `idleTimeoutMs` is closed', async () => {
    const scheduler = new VirtualScheduler()
    const n2 = await start('n2', { scheduler, idleTimeoutMs: 30 })
    const opening = n2.next('Unreachable')
    const socket = connect(n2.url, headersOf())
    socket.once('message', () => scheduler.runUntil(30)) // It is the greeting of n2.
    await once(socket, 'close')
    n2.message$.next(numbered(nodeId('n2'), nodeId('n1'), 1))
    scheduler.runUntil(31)
    expect((await opening).peer).toBe('n1')
  })

  it('a message that is too long ends the network with a sentence', async () => {
    const n1 = await start('n1', { maxFrameBytes: 5 })
    n1.message$.next(numbered(nodeId('n1'), nodeId('n2'), 1))
    await expect(firstValueFrom(n1.event$)).rejects.toMatchObject({ _tag: 'NetworkFailed', peer: 'n2' })
  })

  it('an answer beside Raft that is too long is only dropped', async () => {
    const n2 = await start('n2', { maxFrameBytes: 5_000 })
    const n1 = await start('n1', { maxFrameBytes: 5_000, peers: { n2: n2.url } })
    const { from, to, term } = numbered(nodeId('n1'), nodeId('n2'), 1)
    n1.message$.next({ _tag: 'Answer', from, to, term, re: messageSeq(1), data: new Uint8Array(5_000) })
    expect((await exchange(n1, n2)).message._tag).not.toBe('Answer')
  })

  it('a connection that could not be accepted is reported, and the next one is accepted', async () => {
    const server = createServer()
    const n2 = await start('n2', { server })
    server.emit('error', new Error('too many open files'))
    const reason = 'a connection could not be accepted (too many open files)'
    expect(await n2.next('Rejected')).toEqual({ _tag: 'Rejected', from: null, kind: 'limit', reason })
    const n1 = await start('n1', { peers: { n2: n2.url } })
    expect((await exchange(n1, n2)).message.from).toBe('n1')
  })

  it('a port that is taken ends the network with a sentence', async () => {
    const { port } = await start('n1')
    const server = createServer()
    const network = webSocketNetwork({ ...identity('n2'), peers: {}, token: 'a', server })
    const failed = firstValueFrom(from(network(NEVER)))
    server.listen(port, host)
    await expect(failed).rejects.toMatchObject({ _tag: 'AddressInUse', message: expect.stringContaining(`Port ${port} of ${host}`) })
  })
})

describe('TLS', () => {
  const valid = { from: new Date(0), until: new Date(Date.UTC(2100, 0)) }

  it('is that of an HTTPS server; a certificate of another authority is reported', async () => {
    const authority = await newAuthority('test', valid)
    const { cert, key } = await certify(authority, { name: 'localhost', proves: ['localhost'] }, valid)
    const n2 = await start('n2', { server: createHttpsServer({ cert, key }) })
    const peers = { n2: `wss://localhost:${n2.port}` }
    const careless = await start('n1', { peers })
    expect(await careless.next('Rejected')).toMatchObject({ from: 'n2', kind: 'handshake', reason: expect.stringContaining('certificate') })
    const n1 = await start('n1', { peers, ca: authority.cert })
    expect((await exchange(n1, n2)).message.from).toBe('n1')
  })
})
