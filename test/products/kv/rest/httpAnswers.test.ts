import { afterEach, describe, expect, it } from '@jest/globals'
import { connect, type Socket } from 'node:net'
import { firstValueFrom, from, Subscription } from 'rxjs'
import { anonymous, type KvCommand, type KvRequest } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { ask, errorOf, httpCluster, type HttpCluster, listen } from './httpCluster.js'

let cleanUp: (() => void)[] = []
afterEach(() => {
  for (const clean of cleanUp) clean()
  cleanUp = []
})

const MiB = 1 << 20

const started = async (...[http, servers]: Parameters<typeof httpCluster>) => {
  const cluster = await httpCluster(http, { keepsLeader: true, ...servers })
  cleanUp.push(() => cluster.close())
  const leader = await cluster.leader()
  return { cluster, leader, follower: [...cluster.servers.keys()].find((id) => id !== leader)! }
}

/** Values of 1 MiB under one prefix, more than the buffers of a connection hold. */
const filled = async (options: Parameters<typeof httpCluster>[0] = {}, values = 12) => {
  const all = await started(options)
  for (let i = 0; i < values; i++)
    await all.cluster.ask(all.leader, { method: 'PUT', path: `/v1/kv/p${i}`, body: String(i % 10).repeat(MiB) })
  return all
}

/** A connection that writes, and reads only when the test asks it to. */
const connected = (url: string, text: string): Socket => {
  const { hostname, port } = new URL(url)
  const socket = connect(Number(port), hostname)
  cleanUp.push(() => socket.destroy())
  socket.on('error', () => undefined)
  socket.pause().write(text)
  return socket
}
const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`
const range = '/v1/kv?prefix=p'

const metric = async (cluster: HttpCluster, id: string, name: string): Promise<number> => {
  const { text } = await cluster.ask(id, { path: '/metrics' })
  return Number(new RegExp(`^rxraft_${name.replace(/[{}]/g, '\\$&')} (\\d+)$`, 'm').exec(text)![1])
}
/** Polls until the condition holds, because the event happens elsewhere. */
const until = async (isSo: () => Promise<boolean>): Promise<void> => {
  while (!(await isSo()));
}
const answerBytes = (cluster: HttpCluster, id: string): Promise<number> => metric(cluster, id, 'http_answer_bytes')

describe('a range that is sent in slices', () => {
  it('has the same JSON as before, in chunks, at every server', async () => {
    const { cluster, leader, follower } = await filled({}, 2)
    await cluster.ask(leader, { method: 'PUT', path: '/v1/kv/p%C3%BC', body: 'short' })
    const [here, there] = await Promise.all([leader, follower].map((id) => cluster.ask(id, { path: range })))
    const { revision, kvs, more } = JSON.parse(here!.text) as { revision: number; kvs: ReadonlyArray<{ value: string }>; more: boolean }
    expect(`${JSON.stringify({ revision, kvs, more })}\n`).toBe(here!.text)
    expect(kvs.map(({ value }) => Buffer.from(value, 'base64').toString())).toEqual(['0'.repeat(MiB), '1'.repeat(MiB), 'short'])
    expect([there!.status, there!.text === here!.text]).toEqual([200, true])
    for (const { headers } of [here!, there!]) {
      expect(headers).toMatchObject({ 'content-type': 'application/json', 'transfer-encoding': 'chunked' })
      expect(headers['content-length']).toBeUndefined()
    }
    expect(await answerBytes(cluster, leader)).toBe(0)
  })

  it('is refused with a status before it begins', async () => {
    const { cluster, follower } = await started()
    const refused = await cluster.ask(follower, { path: `${range}&revision=99` })
    expect([refused.status, errorOf(refused).tag]).toEqual([400, 'FutureRevision'])
  })
})

describe('clients that read nothing', () => {
  it('hold their answers within the bound; beyond it reads are 503, writes are not', async () => {
    const { cluster, leader } = await filled({ maxAnswerBytes: 12 * MiB })
    const deaf = connected(cluster.urlOf(leader), get(range))
    await until(async () => (await answerBytes(cluster, leader)) > 12 * MiB)
    const refused = [await cluster.ask(leader, { path: range }), await cluster.ask(leader, { path: '/v1/kv/p1' })]
    expect(refused.map((answer) => [answer.status, errorOf(answer).tag, answer.headers['retry-after']])).toEqual([
      [503, 'NoRoom', '1'],
      [503, 'NoRoom', '1'],
    ])
    expect((await cluster.ask(leader, { method: 'PUT', path: '/v1/kv/w', body: 'w' })).status).toBe(200)
    expect((await cluster.ask(leader, { method: 'HEAD', path: range })).status).toBe(200)
    expect((await cluster.ask(leader, { method: 'HEAD', path: '/v1/kv/p1' })).headers['content-length']).toBe(String(MiB))
    deaf.destroy()
    await until(async () => (await answerBytes(cluster, leader)) === 0)
    expect((await cluster.ask(leader, { path: range })).status).toBe(200)
  })

  it('leave no space for the values of a transaction: one that wrote is in doubt', async () => {
    const { cluster, leader } = await filled({ maxAnswerBytes: 12 * MiB })
    connected(cluster.urlOf(leader), get(range))
    await until(async () => (await answerBytes(cluster, leader)) > 12 * MiB)
    const read = { type: 'get', key: 'p1' }
    const write = { type: 'put', key: 'w', text: 'w' }
    const answers = [[read], [read, write], [write]].map((then) =>
      cluster.ask(leader, { method: 'POST', path: '/v1/txn', body: JSON.stringify({ then }) }),
    )
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual([503, 504, 200])
  })

  it('also count with single values', async () => {
    const { cluster, leader } = await filled({ maxAnswerBytes: 2 * MiB }, 1)
    const deaf = [1, 2, 3, 4].map(() => connected(cluster.urlOf(leader), get('/v1/kv/p0').repeat(20)))
    await until(async () => (await answerBytes(cluster, leader)) >= MiB)
    await until(async () => (await cluster.ask(leader, { path: '/v1/kv/p0' })).status === 503)
    expect(await answerBytes(cluster, leader)).toBeLessThanOrEqual(2 * MiB + 5_000)
    for (const socket of deaf) socket.destroy()
    await until(async () => (await answerBytes(cluster, leader)) === 0)
  })

  it('are closed after a while, and then hold nothing', async () => {
    const { cluster, leader, follower } = await filled({ answerStallMs: 50 })
    for (const id of [leader, follower]) {
      const deaf = connected(cluster.urlOf(id), get(range))
      const closed = new Promise((resolve) => deaf.once('close', resolve))
      await until(async () => (await metric(cluster, id, 'http_answers_cut_total')) > 0)
      deaf.resume()
      await closed
      await until(async () => (await answerBytes(cluster, id)) === 0)
      expect(await metric(cluster, id, 'http_answers_cut_total')).toBeGreaterThan(0)
    }
  })

  it('get everything when they continue to read', async () => {
    const { cluster, leader, follower } = await filled()
    for (const id of [leader, follower]) {
      const slow = connected(cluster.urlOf(id), get(range).replace('\r\n\r\n', '\r\nconnection: close\r\n\r\n'))
      await until(async () => (await answerBytes(cluster, id)) > 12 * MiB)
      let length = 0
      slow.on('data', (chunk: Buffer) => (length += chunk.length)).resume()
      await new Promise((resolve) => slow.once('close', resolve))
      expect(length).toBeGreaterThan(16 * MiB)
    }
  })
})

describe('pipelined requests', () => {
  it('are executed one after another: an answer is made only when the one before it is sent', async () => {
    const { cluster, leader } = await filled()
    connected(cluster.urlOf(leader), get(range).repeat(40))
    await until(async () => (await answerBytes(cluster, leader)) > 12 * MiB)
    expect(await answerBytes(cluster, leader)).toBeLessThan(13 * MiB)
    expect(await metric(cluster, leader, 'http_requests')).toBe(0)
  })

  it('see the effects of earlier ones', async () => {
    const { cluster, leader } = await started()
    const put = 'PUT /v1/kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 5\r\n\r\nthere'
    const socket = connected(
      cluster.urlOf(leader),
      `${put}${get('/v1/kv/a')}${get('/healthz').replace('\r\n\r\n', '\r\nconnection: close\r\n\r\n')}`,
    )
    let text = ''
    socket.on('data', (chunk) => (text += String(chunk))).resume()
    await new Promise((resolve) => socket.once('close', resolve))
    expect(text).toMatch(/^HTTP\/1.1 200 [^]*"revision"[^]*HTTP\/1.1 200 [^]*\r\nthere[^]*HTTP\/1.1 200 [^]*"ok":true/)
  })

  it.each([
    ['on one connection', { maxPipelined: 2 }, 'maxPipelined'],
    ['on all of them', { maxRequests: 2 }, 'maxPipelined'],
  ])('beyond the bound %s close it', async (_, options, bound) => {
    const { cluster, leader } = await filled(options)
    const socket = connected(cluster.urlOf(leader), get(range).repeat(4))
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.resume()
    await closed
    expect(await metric(cluster, leader, `http_connections_refused_total{bound="${bound}"}`)).toBe(1)
    const within = connected(cluster.urlOf(leader), get('/healthz').repeat(3))
    const answered = new Promise<void>((resolve) => {
      let text = ''
      within.on('data', (chunk) => {
        text += String(chunk)
        if (text.split('"ok":true').length === 4) resolve()
      })
    })
    within.resume()
    await answered
  })
})

describe('HEAD', () => {
  it('of a range reads nothing', async () => {
    const subscription = new Subscription()
    cleanUp.push(() => subscription.unsubscribe())
    const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
    subscription.add(() => server.kill())
    server.start()
    const asked: KvRequest[] = []
    const submit = (request: KvRequest) => {
      asked.push(request)
      return server.submit(request)
    }
    const { url } = await listen({ server: { ...server, submit }, port: 0 }, subscription)
    expect(await ask(url, { method: 'HEAD', path: range })).toMatchObject({ status: 200, text: '' })
    expect(asked).toMatchObject([{ command: { _tag: 'Range', limit: 0 } }])
  })
})

describe('the answer', () => {
  it('to a write is sent, however little space there is', async () => {
    const { cluster, follower } = await filled({ maxAnswerBytes: 1 })
    connected(cluster.urlOf(follower), get(range))
    await until(async () => (await answerBytes(cluster, follower)) > 100_000)
    expect((await cluster.ask(follower, { method: 'PUT', path: '/v1/kv/w', body: 'w' })).status).toBe(200)
    expect((await cluster.ask(follower, { path: '/v1/kv/w' })).status).toBe(503)
  })
})

describe('a batch', () => {
  it('whose replies find no space makes clients repeat reads, and says that writes may have been done', async () => {
    const { cluster, leader } = await filled({ maxAnswerBytes: 12 * MiB })
    const transport = httpTransport()
    cleanUp.push(() => transport.close())
    const commands: ReadonlyArray<KvCommand> = [
      { _tag: 'Get', key: key('p3'), revision: null },
      { _tag: 'Put', key: key('p1'), value: new Uint8Array(1), prevKv: true },
      { _tag: 'Put', key: key('p2'), value: new Uint8Array(1), prevKv: false },
      { _tag: 'Get', key: key('absent'), revision: null },
    ]
    const send = () =>
      firstValueFrom(
        from(
          transport.send(
            cluster.urlOf(leader),
            commands.map((command) => encodeRequest({ caller: anonymous, command })),
          ),
        ),
      )
    const deaf = connected(cluster.urlOf(leader), get(range))
    await until(async () => (await answerBytes(cluster, leader)) > 12 * MiB)
    expect(await send()).toMatchObject({
      _tag: 'Answered',
      replies: [{ _tag: 'Overloaded', limit: 'maxAnswerBytes' }, { _tag: 'Indeterminate' }, { _tag: 'Written' }, { _tag: 'Got', kv: null }],
    })
    deaf.destroy()
    await until(async () => (await answerBytes(cluster, leader)) === 0)
    await cluster.ask(leader, { method: 'PUT', path: '/v1/kv/p1', body: 'x'.repeat(MiB) })
    expect(await send()).toMatchObject({ replies: [{ kv: { value: { length: MiB } } }, { prevKv: { value: { length: MiB } } }, {}, {}] })
    await until(async () => (await answerBytes(cluster, leader)) === 0)
  })
})
