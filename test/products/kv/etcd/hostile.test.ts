import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type IncomingHttpHeaders } from 'node:http2'
import { connect as connectPlain, type Socket } from 'node:net'
import { filter, finalize, firstValueFrom, lastValueFrom, Subscription, VirtualTimeScheduler } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import { framed } from '../../../../streams/products/kv/etcd/framing.js'
import { flags, frame } from '../../../../streams/products/kv/etcd/http2/frame.js'
import { putRequest, rangeRequest } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { lockRequest } from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import type { KvEtcdTuning } from '../../../../streams/products/kv/etcd/options.js'
import { healthRequest } from '../../../../streams/products/kv/etcd/services/health.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { attackPort } from '../../../harnesses/fuzz/etcdPort.js'
import { headersOf, preface, resetOf } from '../../../harnesses/fuzz/http2Frames.js'
import { ask } from '../rest/httpCluster.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { listen } from './listen.js'

/* What clients may do wrong, by accident or on purpose. */

const lifetime = new Subscription()
let server: KvServer
let port: number
beforeAll(async () => {
  server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  port = (await listening()).port
})
afterAll(() => lifetime.unsubscribe())

const listening = (tuning: Partial<KvEtcdTuning> = {}) => listen({ server, port: 0, ...tuning }, lifetime)
const version = async (at = port): Promise<number> => (await ask(`http://127.0.0.1:${at}`, { path: '/version' })).status

const socketTo = (at: number): Socket => {
  const socket = connectPlain(at, '127.0.0.1').on('error', () => undefined)
  lifetime.add(() => socket.destroy())
  return socket.resume()
}
const sessionTo = (at: number): ClientHttp2Session => {
  const session = connect(`http://127.0.0.1:${at}`).on('error', () => undefined)
  lifetime.add(() => session.destroy())
  return session
}
/** Begins a call, and sends no end of its requests. */
const begin = (session: ClientHttp2Session, path: string): ClientHttp2Stream => {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' }
  return session.request(headers, { endStream: false }).on('error', () => undefined)
}
const closeOf = (stream: ClientHttp2Stream): Promise<unknown> => new Promise((resolve) => stream.once('close', resolve))
const statusOf = (stream: ClientHttp2Stream): Promise<unknown> =>
  new Promise((resolve) => {
    const note = (headers: IncomingHttpHeaders): void => {
      if (headers['grpc-status'] !== undefined) resolve(headers['grpc-message'] ?? headers['grpc-status'])
    }
    stream.on('response', note).on('trailers', note).resume()
  })

describe('a server goes on', () => {
  it.each([
    [
      'a call that is reset as soon as it begins',
      [frame('headers', flags.endHeaders, 1, headersOf('/etcdserverpb.KV/Put')), resetOf(1, 8)],
    ],
    [
      'a reset with an error',
      [frame('headers', flags.endHeaders, 1, headersOf('/unknown', { 'content-type': 'text/html' })), resetOf(1, 2)],
    ],
  ])('after %s', async (_, frames) => {
    const socket = socketTo(port)
    // The answer to a ping comes after all that was caused before it.
    socket.write(Buffer.concat([preface, ...frames, frame('ping', 0, 0, Buffer.alloc(8))]))
    await once(socket, 'data')
    socket.destroy()
    expect(await version()).toBe(200)
  })

  it('after mangled connections', async () => {
    await attackPort(port, 300, 1)
    expect(await version()).toBe(200)
  })
})

describe('a call ends', () => {
  it('with an error if it has no request', async () => {
    const stream = begin(sessionTo(port), '/etcdserverpb.KV/Range')
    stream.end()
    expect(await statusOf(stream)).toBe('grpc: the call ended without a request')
  })

  it('if its method is not POST', async () => {
    const stream = sessionTo(port).request({ ':method': 'HEAD', ':path': '/etcdserverpb.KV/Range', 'content-type': 'application/grpc' })
    const [headers] = (await once(stream, 'response')) as unknown[]
    expect(headers).toMatchObject({ ':status': 405 })
  })

  it('with a short sentence, even if its path is long', async () => {
    const path = `/${'%'.repeat(10_000)}`
    const sentence = await statusOf(begin(sessionTo(port), path))
    expect(decodeURIComponent(String(sentence))).toBe(`unknown method ${path}`.slice(0, 1_000))
  })

  it('with its answer, even if the client goes on sending', async () => {
    const stream = begin(sessionTo(port), '/grpc.health.v1.Health/Check')
    const closed = closeOf(stream)
    stream.write(framed(healthRequest.encode({ service: 'x' })))
    expect(await statusOf(stream)).toBe('unknown service')
    await closed
  })

  it('with its connection, if the client answers no ping', async () => {
    const scheduler = new VirtualTimeScheduler(undefined, 60_000)
    const { port: at } = await listening({ scheduler })
    const session = sessionTo(at)
    const socket = socketTo(at)
    // Other than Node's client, it answers no ping.
    socket.write(preface)
    const closed = once(socket, 'close')
    await Promise.all([once(session, 'connect'), once(socket, 'data')])
    const pinged = once(session, 'ping')
    scheduler.flush()
    await pinged
    expect(await version(at)).toBe(200)
    scheduler.maxFrames = 120_000
    scheduler.flush()
    await closed
    expect(session.destroyed).toBe(false)
  })

  it('when the server stops, if its request has not come', async () => {
    const { port: at, ...serving } = await listening()
    const stream = begin(sessionTo(at), '/etcdserverpb.KV/Range')
    await once(stream, 'ready')
    expect(await version(at)).toBe(200)
    const status = statusOf(stream)
    const closed = lastValueFrom(serving.close(), { defaultValue: null })
    expect(await status).toBe('etcdserver: server stopped')
    stream.end()
    await closed
  })
})

it('a client that does not leave cannot keep a server from stopping', async () => {
  const scheduler = new VirtualTimeScheduler(undefined, 9_999)
  const { port: at, ...serving } = await listening({ scheduler })
  const socket = connectPlain({ port: at, host: '127.0.0.1', allowHalfOpen: true }).resume()
  socket.write(preface)
  await once(socket, 'data')
  let hasClosed = false
  const closed = lastValueFrom(serving.close().pipe(finalize(() => (hasClosed = true))), { defaultValue: null })
  await once(socket, 'end')
  scheduler.flush()
  expect(hasClosed).toBe(false)
  scheduler.maxFrames = 10_000
  scheduler.flush()
  await closed
  socket.destroy()
})

describe('bounded are', () => {
  it('the connections', async () => {
    const { port: at } = await listening({ maxConnections: 1 })
    await once(socketTo(at), 'connect')
    expect(await once(socketTo(at), 'close')).toEqual([false])
  })

  it('the calls', async () => {
    const session = sessionTo((await listening({ maxRequests: 1, maxWatches: 1 })).port)
    const [, , third] = [1, 2, 3].map(() => begin(session, '/etcdserverpb.Watch/Watch'))
    await closeOf(third!)
    expect(third!.rstCode).toBe(7)
  })

  it('the probes whose clients take no answer, which keep no call out', async () => {
    const { port: at } = await listening({ maxRequests: 1, maxWatches: 1 })
    const stingy = connect(`http://127.0.0.1:${at}`, { settings: { initialWindowSize: 0 } }).on('error', () => undefined)
    lifetime.add(() => stingy.destroy())
    const probe = () => stingy.request({ ':path': '/livez' }).on('error', () => undefined)
    await Promise.all([probe(), probe()].map((stream) => once(stream, 'response')))
    const put = begin(sessionTo(at), '/etcdserverpb.KV/Put')
    put.end(framed(putRequest.encode({ ...noPut, key: bytes('after probes') })))
    expect(await Promise.race([statusOf(put), closeOf(put)])).toBe('0')
  })

  it('the clients that wait for a lock', async () => {
    const { port: at } = await listening({ maxWatches: 1 })
    const lock = (): ClientHttp2Stream => {
      const stream = begin(sessionTo(at), '/v3lockpb.Lock/Lock')
      stream.end(framed(lockRequest.encode({ name: bytes('jobs'), lease: 0n })))
      return stream
    }
    expect(await statusOf(lock())).toBe('0')
    // Two wait, and there is only one watch.
    expect(await Promise.race([lock(), lock()].map(statusOf))).toBe('etcdserver: too many requests')
  })

  it('the long answers in memory: the next ones wait, and all come whole', async () => {
    const { port: at } = await listening({ maxBufferedBytes: 1 })
    const put = begin(sessionTo(at), '/etcdserverpb.KV/Put')
    put.end(framed(putRequest.encode({ ...noPut, key: bytes('long'), value: Buffer.alloc(1 << 20) })))
    expect(await statusOf(put)).toBe('0')
    const statuses = Array.from({ length: 8 }, () => {
      const stream = begin(sessionTo(at), '/etcdserverpb.KV/Range')
      stream.end(framed(rangeRequest.encode({ ...rangeRequest.absent, key: bytes('long') })))
      return statusOf(stream)
    })
    expect(await Promise.all(statuses)).toEqual(Array(8).fill('0'))
  })

  it('the answers that clients do not read: one that takes nothing is cut when another waits', async () => {
    const scheduler = new VirtualTimeScheduler(undefined, 0)
    const { port: at } = await listening({ maxBufferedBytes: 1, scheduler })
    const put = begin(sessionTo(port), '/etcdserverpb.KV/Put')
    put.end(framed(putRequest.encode({ ...noPut, key: bytes('long'), value: Buffer.alloc(1 << 20) })))
    expect(await statusOf(put)).toBe('0')
    const read = (): ClientHttp2Stream => {
      const stream = begin(sessionTo(at), '/etcdserverpb.KV/Range')
      stream.end(framed(rangeRequest.encode({ ...rangeRequest.absent, key: bytes('long') })))
      return stream
    }
    const slow = read()
    await once(slow, 'response')
    const [closed, status] = [closeOf(slow), statusOf(read())]
    while (!slow.closed) {
      // Meanwhile the clients answer pings.
      await version(at)
      scheduler.maxFrames += 10_000
      scheduler.flush()
    }
    slow.resume()
    await closed
    expect([slow.rstCode, await status]).toEqual([2, '0'])
  })
})

it.each([
  ['/health', 200, '{"health":"true","reason":""}'],
  ['/livez?verbose', 200, '[+]serializable_read ok\nok\n'],
  ['/metrics', 405, ''],
])('a GET of %s over HTTP/2 gets %d, because Kubernetes sends its probes that way', async (path, status, body) => {
  const stream = sessionTo(port).request({ ':path': path })
  const [headers] = (await once(stream, 'response')) as unknown[]
  expect([headers, Buffer.concat(await stream.toArray()).toString()]).toMatchObject([{ ':status': status }, body])
})
