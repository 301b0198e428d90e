import { afterEach, describe, expect, it } from '@jest/globals'
import { connect } from 'node:net'
import { filter, firstValueFrom, Subscription } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { encodeRequests } from '../../../../streams/products/kv/batchCodec.js'
import { kvHttp } from '../../../../streams/products/kv/rest/http.js'
import { resolvedHttp } from '../../../../streams/products/kv/rest/options.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { ask, errorOf, httpCluster, type HttpCluster, listen } from './httpCluster.js'

let cleanUp: (() => void)[] = []
afterEach(() => {
  for (const clean of cleanUp) clean()
  cleanUp = []
})

const started = async (...options: Parameters<typeof httpCluster>): Promise<HttpCluster> => {
  const cluster = await httpCluster(...options)
  cleanUp.push(() => cluster.close())
  return cluster
}
const followerOf = async (cluster: HttpCluster): Promise<{ leader: string; follower: string }> => {
  const leader = await cluster.leader()
  return { leader, follower: [...cluster.servers.keys()].find((id) => id !== leader)! }
}
const put = { method: 'PUT', path: '/v1/kv/a', body: 'v' }

describe('503: no leader was found in time, and nothing was done', () => {
  it('if there is no leader', async () => {
    const cluster = await started({ leaderWaitMs: 150 }, { running: ['n1'] })
    const answers = [await cluster.ask('n1', put), await cluster.ask('n1', { path: '/v1/kv/a' })]
    expect(answers.map((answer) => [answer.status, errorOf(answer).tag, answer.headers['retry-after']])).toEqual([
      [503, 'NoLeader', '1'],
      [503, 'NoLeader', '1'],
    ])
    const health = await cluster.ask('n1', { path: '/healthz' })
    expect([health.status, errorOf(health).tag]).toEqual([503, 'NoLeader'])
    const batch = await cluster.ask('n1', { method: 'POST', path: '/v1/batch', body: new Uint8Array([0]) })
    expect([batch.status, batch.headers['rxraft-leader']]).toEqual([421, undefined])
  })

  it('a batch waits for the end of an election, and the winner reads it', async () => {
    // The clock of the HTTP servers stands still, so the election may take as long as it needs.
    const cluster = await started({ scheduler: new VirtualScheduler() })
    await cluster.leader()
    const servers = [...cluster.servers.values()]
    for (const { id } of servers) cluster.network.isolate(id)
    await Promise.all(servers.map(({ raft }) => firstValueFrom(raft.leader$.pipe(filter((leader) => leader === null)))))
    const asked = servers.map(({ id }) => cluster.ask(id, { method: 'POST', path: '/v1/batch', body: batchOf('v') }))
    await Promise.all(servers.map(({ id }) => cluster.ask(id, { path: '/healthz' })))
    cluster.network.heal()
    const answers = await Promise.all(asked)
    const winner = cluster.urlOf(servers[answers.findIndex(({ status }) => status === 200)]!.id)
    expect(answers.flatMap(({ status, headers }) => (status === 421 ? [headers['rxraft-leader']] : []))).toEqual([winner, winner])
  })

  it('a server is not ready before its store has a history, nor if it is cut off while it still knows a leader', async () => {
    const alone = await started({}, { running: ['n1'] })
    const early = await alone.ask('n1', { path: '/readyz' })
    expect([early.status, errorOf(early).tag]).toEqual([503, 'NotRunning'])

    const cluster = await started({ leaderWaitMs: 150 }, { electionTimeoutMs: { min: 2_000, max: 3_000 } })
    const { follower } = await followerOf(cluster)
    expect((await cluster.ask(follower, { path: '/readyz' })).status).toBe(200)
    cluster.network.isolate(follower)
    expect((await cluster.ask(follower, { path: '/healthz' })).status).toBe(200)
    expect((await cluster.ask(follower, { path: '/readyz' })).status).toBe(503)
  })

  it('never of a write at a follower because of HTTP: it takes the connections of the log', async () => {
    const cluster = await started({ peers: {} })
    const { follower } = await followerOf(cluster)
    expect((await cluster.ask(follower, put)).status).toBe(200)
    expect((await cluster.ask(follower, { path: '/v1/kv/a?consistency=stale' })).text).toBe('v')
  })

  it('but a request waits for a leader that is elected meanwhile', async () => {
    const network = memoryNetwork()
    const subscription = new Subscription()
    cleanUp.push(() => subscription.unsubscribe())
    const storage = () => memoryStorage(['n1', 'n2'])
    const n1 = createKvServer({ id: 'n1', network: network.join('n1'), storage: storage() })
    const never = { min: 1_000_000, max: 1_000_000 }
    const n2 = createKvServer({ id: 'n2', network: network.join('n2'), storage: storage(), electionTimeoutMs: never })
    subscription.add(() => [n1, n2].forEach((server) => server.kill()))
    n1.start()
    const { url } = await listen({ server: n1, port: 0, leaderWaitMs: 60_000, answerTimeoutMs: 60_000 }, subscription)
    const answered = ask(url, put)
    expect((await ask(url, { path: '/healthz' })).status).toBe(503)
    n2.start()
    expect((await answered).status).toBe(200)
  })
})

describe('504: the outcome is unknown', () => {
  it('of a write that the leader cannot commit; a read was only not answered', async () => {
    const cluster = await started({ answerTimeoutMs: 250 })
    const leader = await cluster.leader()
    await cluster.ask(leader, put) // It opens the session of this server.
    cluster.network.isolate(leader)
    const answers = await Promise.all([
      cluster.ask(leader, put),
      cluster.ask(leader, { path: '/v1/kv/a' }),
      cluster.ask(leader, { method: 'POST', path: '/v1/batch', body: batchOf(put.body) }),
    ])
    expect(answers.map((answer) => [answer.status, errorOf(answer).tag])).toEqual([
      [504, 'Indeterminate'],
      [503, 'NoAnswer'],
      [504, 'Indeterminate'],
    ])
  })

  it('a stale read is answered by a server that is cut off, and other reads are not', async () => {
    const cluster = await started({ answerTimeoutMs: 250, leaderWaitMs: 250 })
    const { follower } = await followerOf(cluster)
    // A server that was just started does not know yet whether there are users, and answers nothing.
    for (;;) if ((await cluster.ask(follower, { path: '/v1/kv/a?consistency=stale' })).status === 404) break
    cluster.network.isolate(follower)
    const asked = ['stale', 'lease', 'linearizable', 'newest'].map((word) =>
      cluster.ask(follower, { path: `/v1/kv/a?consistency=${word}` }),
    )
    expect((await Promise.all(asked)).map(({ status }) => status)).toEqual([404, 503, 503, 400])
    const pages = ['stale', 'newest'].map((word) => cluster.ask(follower, { path: `/v1/kv?prefix=a&consistency=${word}` }))
    const [page, refused] = await Promise.all(pages)
    expect([page!.status, refused!.status, errorOf(refused!).message]).toEqual([200, 400, 'consistency is linearizable, lease or stale.'])
  })

  it('but not of a write at a leader that is silent: it goes to the next one', async () => {
    const cluster = await started({ answerTimeoutMs: 60_000 }, { seemsTo: 'HaveSlowDisks' })
    const { leader, follower } = await followerOf(cluster)
    cluster.network.isolate(leader)
    const answered = await cluster.ask(follower, put)
    expect([answered.status, JSON.parse(answered.text)]).toEqual([200, { revision: 2 }])
  })
})

describe('429: a bound is reached, and nothing was done', () => {
  it('of requests', async () => {
    const cluster = await started({ maxRequests: 1, leaderWaitMs: 60_000 }, { running: ['n1'] })
    void cluster.ask('n1', put).catch(() => undefined) // The answer breaks off at the end.
    await untilMetric(cluster, 'n1', 'rxraft_http_requests 1')
    const second = await cluster.ask('n1', put)
    expect([second.status, errorOf(second).tag, second.headers['retry-after']]).toEqual([429, 'Overloaded', '1'])
  })

  it('of the log', async () => {
    const cluster = await started({}, { maxCommandBytes: 100 })
    const leader = await cluster.leader()
    const answered = await cluster.ask(leader, { ...put, body: 'x'.repeat(200) })
    expect([answered.status, errorOf(answered).message]).toEqual([429, expect.stringMatching(/maxCommandBytes.*split it/)])
    expect(answered.headers['retry-after']).toBeUndefined()
  })

  it('of bodies in memory', async () => {
    const cluster = await started({ maxBufferedBytes: 1_000 })
    const leader = await cluster.leader()
    expect((await cluster.ask(leader, { ...put, body: 'x'.repeat(1_001) })).status).toBe(429)
    expect((await cluster.ask(leader, { ...put, body: 'x'.repeat(1_001), headers: { 'transfer-encoding': 'chunked' } })).status).toBe(429)
    expect((await cluster.ask(leader, { ...put, body: 'x'.repeat(1_000) })).status).toBe(200)
    expect((await cluster.ask(leader, { path: '/metrics' })).text).toContain('rxraft_http_buffered_bytes 0\n')
  })
})

describe('a connection', () => {
  const opened = (url: string, bytes = '') => {
    const { hostname, port } = new URL(url)
    const socket = connect(Number(port), hostname)
    cleanUp.push(() => socket.destroy())
    socket.write(bytes)
    return new Promise<string>((resolve) => {
      let text = ''
      socket.on('data', (chunk) => (text += String(chunk)))
      socket.on('error', () => undefined)
      socket.on('close', () => resolve(text))
    })
  }

  it.each([
    ['that speaks something else', 'hello\r\n\r\n', 400, 'BadHttp'],
    ['whose URL is not percent-encoded', 'GET /v1/kv?prefix=a\x7f HTTP/1.1\r\n\r\n', 400, 'BadHttp'],
    ['with endless headers', `GET / HTTP/1.1\r\nhost: localhost\r\nx: ${'y'.repeat(30_000)}\r\n\r\n`, 431, 'HeadersTooLarge'],
  ])('%s gets an answer and is closed', async (_, bytes, status, tag) => {
    const cluster = await started({}, { running: ['n1'] })
    const answered = await opened(cluster.urlOf('n1'), bytes)
    expect(answered).toMatch(new RegExp(`^HTTP/1.1 ${status} `))
    expect(answered).toContain(`"tag":"${tag}"`)
  })

  it.each([
    ['that says nothing', ''],
    ['that does not finish its headers', 'GET / HTTP/1.1\r\n'],
  ])('%s is closed after a while', async (_, bytes) => {
    const cluster = await started({ headersTimeoutMs: 50 }, { running: ['n1'] })
    expect(await opened(cluster.urlOf('n1'), bytes)).toMatch(/^(HTTP\/1.1 408 |$)/)
  })

  it('that does not finish its body is closed after a while', async () => {
    const cluster = await started({ headersTimeoutMs: 50, requestTimeoutMs: 50 }, { running: ['n1'] })
    const answered = await opened(cluster.urlOf('n1'), 'PUT /v1/kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 10\r\n\r\nabc')
    expect(answered).toMatch(/^HTTP\/1.1 408 /)
  })

  it('that was refused is closed completely, even if its client keeps its own half open', async () => {
    const cluster = await started({ headersTimeoutMs: 50, lingerMs: 20 }, { running: ['n1'] })
    const { hostname, port } = new URL(cluster.urlOf('n1'))
    for (const bytes of ['GET / HTTP/1.1\r\n', 'hello\r\n\r\n']) {
      const socket = connect({ port: Number(port), host: hostname, allowHalfOpen: true })
      cleanUp.push(() => socket.destroy())
      socket.on('error', () => undefined).write(bytes)
      await new Promise((resolve) => socket.once('data', resolve))
    }
    await untilMetric(cluster, 'n1', 'rxraft_http_connections 1') // One of them is the connection that asks.
    expect((await cluster.ask('n1', { path: '/metrics' })).text).toContain('rxraft_http_answers_total')
  })

  it('beyond the bound of its address is closed at once, and counted; one that ends makes space', async () => {
    const cluster = await started({ maxConnectionsPerAddress: 1 }, { running: ['n1'] })
    const { hostname, port } = new URL(cluster.urlOf('n1'))
    const first = connect(Number(port), hostname)
    cleanUp.push(() => first.destroy())
    const metrics = async (): Promise<string> => {
      first.write('GET /metrics HTTP/1.1\r\nhost: localhost\r\n\r\n')
      return new Promise((resolve) => {
        let text = ''
        const onData = (chunk: Buffer): void => {
          text += String(chunk)
          if (!text.includes('bound="maxPipelined"')) return
          first.off('data', onData)
          resolve(text)
        }
        first.on('data', onData)
      })
    }
    await metrics()
    expect(await opened(cluster.urlOf('n1'))).toBe('')
    expect(await metrics()).toContain('rxraft_http_connections_refused_total{bound="maxConnectionsPerAddress"} 1\n')
    first.end()
    await new Promise((resolve) => first.once('close', resolve))
    for (;;) {
      const answered = await cluster.ask('n1', { path: '/v1/kv/a' }).catch(() => null)
      if (answered !== null) break
    }
  })

  it('beyond the bound is closed at once, and counted', async () => {
    const cluster = await started({ maxConnections: 2 }, { running: ['n1'] })
    const { hostname, port } = new URL(cluster.urlOf('n1'))
    const first = connect(Number(port), hostname)
    cleanUp.push(() => first.destroy())
    first.write('GET /metrics HTTP/1.1\r\nhost: localhost\r\n\r\n')
    await new Promise((resolve) => first.once('data', resolve))
    const second = connect(Number(port), hostname)
    cleanUp.push(() => second.destroy())
    second.write('GET /metrics HTTP/1.1\r\nhost: localhost\r\n\r\n')
    await new Promise((resolve) => second.once('data', resolve))
    expect(await opened(cluster.urlOf('n1'))).toBe('')
    first.write('GET /metrics HTTP/1.1\r\nhost: localhost\r\n\r\n')
    const metrics = await new Promise<string>((resolve) => {
      let text = ''
      first.on('data', (chunk) => {
        text += String(chunk)
        if (text.includes('connections_refused_total{bound="maxConnections"} 1')) resolve(text)
      })
    })
    expect(metrics).toContain('rxraft_http_connections_refused_total{bound="maxConnections"} 1')
  })
})

describe('a body that is too large, from a client that reads only after it has written', () => {
  /** Writes everything, then reads. Gives the answer, and whether everything could be written. */
  const uploaded = async (cluster: HttpCluster, head: string, bytes: number) => {
    const { hostname, port } = new URL(cluster.urlOf('n1'))
    const socket = connect(Number(port), hostname)
    cleanUp.push(() => socket.destroy())
    let text = ''
    socket.pause().on('data', (chunk) => (text += String(chunk)))
    const closed = new Promise<void>((resolve) => socket.on('error', () => undefined).once('close', resolve))
    socket.write(`PUT /v1/kv/a HTTP/1.1\r\nhost: localhost\r\n${head}\r\n\r\n`)
    const wasWritten = await new Promise<boolean>((resolve) => socket.write(Buffer.alloc(bytes), (error) => resolve(!error)))
    socket.resume()
    return { wasWritten, text: () => text, closed }
  }
  const MiB = 1 << 20

  it.each([
    ['of an announced length', `content-length: ${20 * MiB}`, 20 * MiB],
    ['in chunks', 'transfer-encoding: chunked\r\n\r\n1400000', 20 * MiB],
  ])('%s, is read further, and the answer arrives', async (_, head, bytes) => {
    const cluster = await started({ maxBodyBytes: 1_000, lingerMs: 60_000 }, { running: ['n1'] })
    const { wasWritten, text } = await uploaded(cluster, head.replace(/\r\n\r\n([0-9]+)$/, '\r\n\r\n$1'), bytes)
    expect(wasWritten).toBe(true)
    while (!text().includes('BodyTooLarge')) await cluster.ask('n1', { path: '/healthz' })
    expect(text()).toMatch(/^HTTP\/1.1 413 /)
  })

  it('is not read forever', async () => {
    const cluster = await started({ maxBodyBytes: 1_000, maxBatchBytes: 1_000, lingerMs: 60_000 }, { running: ['n1'] })
    const { wasWritten, closed } = await uploaded(cluster, `content-length: ${100 * MiB}`, 100 * MiB)
    expect(wasWritten).toBe(false)
    await closed
  })

  it('has a time limit', async () => {
    const cluster = await started({ maxBodyBytes: 1_000, lingerMs: 50 }, { running: ['n1'] })
    const { text, closed } = await uploaded(cluster, 'content-length: 5000', 10)
    await closed
    expect(text()).toMatch(/^HTTP\/1.1 413 /)
  })

  it('keeps its connection if it is not far beyond the bound', async () => {
    const cluster = await started({ maxBodyBytes: 1_000 }, { running: ['n1'] })
    const { hostname, port } = new URL(cluster.urlOf('n1'))
    const socket = connect(Number(port), hostname)
    cleanUp.push(() => socket.destroy())
    socket.write(`PUT /v1/kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2000\r\n\r\n`)
    await new Promise((resolve) => socket.once('data', resolve))
    socket.write(`${'x'.repeat(2_000)}GET /v1/status HTTP/1.1\r\nhost: localhost\r\n\r\n`)
    expect(String(await new Promise((resolve) => socket.once('data', resolve)))).toMatch(/^HTTP\/1.1 200 /)
  })
})

describe('listening', () => {
  it('at a port that is taken fails with a sentence that says what to do', async () => {
    const cluster = await started({}, { running: ['n1'] })
    const { port } = cluster.listening.get('n1')!
    const subscription = new Subscription()
    const failed = listen({ server: cluster.servers.get('n1')!, port }, subscription)
    await expect(failed).rejects.toEqual({
      _tag: 'AddressInUse',
      message: `Port ${port} of 127.0.0.1 is taken: stop what listens there, or choose another port.`,
    })
  })

  it('ends in good order: requests in flight are answered, watches end, the port is free', async () => {
    const cluster = await started({ answerTimeoutMs: 300 })
    const leader = await cluster.leader()
    const face = cluster.listening.get(leader)!
    // Without `from` it would need the others to begin.
    const watching = cluster.ask(leader, { path: '/v1/watch?from=1' })
    await untilMetric(cluster, leader, 'rxraft_http_watches 1')
    await cluster.ask(leader, put) // It opens the session of this server.
    cluster.network.isolate(leader)
    const inFlight = cluster.ask(leader, put)
    await untilMetric(cluster, leader, 'rxraft_http_requests 1')
    const closed = new Promise<void>((resolve) => face.close().subscribe({ complete: resolve }))
    expect((await watching).status).toBe(200)
    expect((await inFlight).status).toBe(504)
    await closed
    const again = await listen({ server: cluster.servers.get(leader)!, port: face.port }, new Subscription())
    expect(again.port).toBe(face.port)
    await new Promise<void>((resolve) => again.close().subscribe({ complete: resolve }))
  })

  it.each([
    [{ peers: { n2: 'n2.example:7402' } }, 'peers'],
    [{ maxRequests: 0 }, 'maxRequests'],
    [{ headersTimeoutMs: 9, requestTimeoutMs: 8 }, 'headersTimeoutMs'],
    [{ port: -1 }, 'port'],
    [{ hostNames: ['http://db.example'] }, 'hostNames'],
    [{ maxAnswerBytes: 0 }, 'maxAnswerBytes'],
  ])('with %j is refused', (options, name) => {
    const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
    expect(() => kvHttp({ server, port: 0, ...options })).toThrow(name)
  })

  it('an option that is undefined counts as left out', () => {
    const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
    const given = { server, port: 0, maxAnswerBytes: undefined, hostNames: undefined } as unknown as Parameters<typeof resolvedHttp>[0]
    expect(resolvedHttp(given)).toMatchObject({ maxAnswerBytes: 128 << 20, hostNames: [] })
  })
})

/** Polls the server's metrics until the condition holds, because the event happens elsewhere. */
const untilMetric = async (cluster: HttpCluster, id: string, line: string): Promise<void> => {
  for (;;) if ((await cluster.ask(id, { path: '/metrics' })).text.includes(`${line}\n`)) return
}

const batchOf = (value: string): Uint8Array =>
  encodeRequests([encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key('a'), value: Buffer.from(value), prevKv: false } })])

describe('a follower that would answer late lets the leader answer a get', () => {
  it.each([
    { seemsTo: null, passedOn: 0 },
    { seemsTo: 'HaveSlowDisks', passedOn: 1 },
    { seemsTo: 'Rebuild', passedOn: 1 },
  ] as const)('seems to: $seemsTo', async ({ seemsTo, passedOn }) => {
    const cluster = await started({}, { seemsTo })
    const { leader, follower } = await followerOf(cluster)
    await cluster.ask(leader, put)
    expect((await cluster.ask(follower, { path: put.path })).text).toBe('v')
    expect((await cluster.ask(follower, { path: '/metrics' })).text).toMatch(new RegExp(`http_passed_on_total\\S* ${passedOn}$`, 'm'))
  })
})
