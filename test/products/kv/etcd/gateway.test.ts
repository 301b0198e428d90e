import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { filter, firstValueFrom, lastValueFrom, Subscription } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import type { EtcdListening } from '../../../../streams/products/kv/etcd/kvEtcd.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { createClock } from '../../../../streams/base/time/clock.js'
import { ask } from '../rest/httpCluster.js'
import { listen } from './listen.js'

interface Recorded {
  readonly request: string
  readonly body?: string
  readonly status: number
  readonly type: string
  /** Each line. The ids and the term are "any". */
  readonly answer: ReadonlyArray<unknown>
}

/** What etcd 3.7.3 answered, when it was new and was asked this one by one. */
const recorded = JSON.parse(readFileSync('test/products/kv/etcd/gateway.json', 'utf8')) as ReadonlyArray<Recorded>

const lifetime = new Subscription()
let server: KvServer
let listening: EtcdListening
let url: string
beforeAll(async () => {
  server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  listening = await listen({ server, port: 0, hostNames: ['kv.example.org'] }, lifetime)
  url = `http://127.0.0.1:${listening.port}`
})
afterAll(() => lifetime.unsubscribe())

const differing: ReadonlySet<string> = new Set(['cluster_id', 'member_id', 'raft_term'])
const linesOf = (text: string): ReadonlyArray<unknown> =>
  text
    .trim()
    .split('\n')
    .map(
      (line) =>
        (line.startsWith('{') ? JSON.parse(line, (name, value: unknown) => (differing.has(name) ? 'any' : value)) : line) as unknown,
    )

it.each(['//', '//a:b', '/%', '/v3/', '/v3/%ff', '/health?%', '*'])('no path stops the server: %s', async (path) => {
  expect((await ask(url, { path })).status).toBeGreaterThanOrEqual(path.startsWith('/health') ? 200 : 400)
  expect((await ask(url, { path: '/version' })).status).toBe(200)
})

it.each(['null', '[]', '7', '"a"', '{"key":5}', '{"key":{}}', '{"key":null}', '{"key":"%"}', '{"limit":"x"}', '{"limit":1e999}', '{'])(
  'no message in JSON stops the server: %s',
  async (body) => {
    for (const path of ['/v3/kv/range', '/v3/kv/txn', '/v3/watch', '/v3/auth/user/add'])
      if (path !== '/v3/watch' || !['null', '{"key":null}'].includes(body)) await ask(url, { method: 'POST', path, body })
    expect((await ask(url, { path: '/version' })).status).toBe(200)
  },
)

describe('HTTP/1.1', () => {
  it.each(recorded)('as etcd: $request $body', async ({ request, body, status, type, answer }) => {
    const [method = '', path = ''] = request.split(' ')
    const given = await ask(url, { method, path, ...(body !== undefined && { body }) })
    expect({ status: given.status, type: given.headers['content-type'], answer: linesOf(given.text) }).toEqual({ status, type, answer })
  })

  it('has users and roles under the names of etcd', async () => {
    // What etcd 3.4.23 answered, besides the header.
    const calls: ReadonlyArray<readonly [path: string, body: object, answer: object]> = [
      ['user/list', {}, {}],
      ['user/add', { name: 'ann', password: 'x' }, {}],
      ['role/add', { name: 'reader' }, {}],
      ['role/grant', { name: 'reader', perm: { key: 'YQ==', range_end: 'Yg==', permType: 'READ' } }, {}],
      ['user/grant', { user: 'ann', role: 'reader' }, {}],
      ['user/list', {}, { users: ['ann'] }],
      ['role/list', {}, { roles: ['reader'] }],
      ['user/get', { name: 'ann' }, { roles: ['reader'] }],
      ['role/get', { role: 'reader' }, { perm: [{ key: 'YQ==', range_end: 'Yg==' }] }],
      ['user/revoke', { name: 'ann', role: 'reader' }, {}],
      ['role/revoke', { role: 'reader', key: 'YQ==', range_end: 'Yg==' }, {}],
      ['role/delete', { role: 'reader' }, {}],
      ['user/delete', { name: 'ann' }, {}],
      ['role/list', {}, {}],
    ]
    for (const [path, body, answer] of calls) {
      const { text } = await ask(url, { method: 'POST', path: `/v3/auth/${path}`, body: JSON.stringify(body) })
      expect([path, JSON.parse(text)]).toEqual([path, { header: expect.any(Object), ...answer }])
    }
  })

  it.each([
    ['cluster/member/list', {}, { members: [{ name: 'n1' }] }],
    ['maintenance/status', {}, { version: '3.7.0', storageVersion: '3.7.0' }],
    ['election/campaign', { name: 'Y2hhaXI=', value: 'YW5u' }, { leader: { name: 'Y2hhaXI=' } }],
    ['election/leader', { name: 'Y2hhaXI=' }, { kv: { value: 'YW5u' } }],
  ])('answers at %s, too', async (path, body, answer) => {
    const { text } = await ask(url, { method: 'POST', path: `/v3/${path}`, body: JSON.stringify(body) })
    expect(JSON.parse(text)).toMatchObject(answer)
  })

  it('gives a user a token for its password, which ends in time', async () => {
    let nowMs = 0
    const scheduler = createClock({ now: () => nowMs, startTimer: () => () => undefined, soon: (task) => void setImmediate(task) })
    const { port } = await listen({ server, port: 0, scheduler, tokenTtlMs: 1_000 }, lifetime)
    const post = async (path: string, body: object, authorization?: string) => {
      const headers = authorization === undefined ? {} : { authorization }
      const { text } = await ask(`http://127.0.0.1:${port}`, { method: 'POST', path: `/v3/${path}`, body: JSON.stringify(body), headers })
      return JSON.parse(text) as { readonly token?: string }
    }
    const logIn = (password: string) => post('auth/authenticate', { name: 'root', password })
    const read = (authorization?: string) => post('kv/range', { key: 'Zm9v' }, authorization)
    await post('auth/user/add', { name: 'root', password: 'right' })
    await post('auth/role/add', { name: 'root' })
    await post('auth/user/grant', { user: 'root', role: 'root' })
    expect(await logIn('right')).toMatchObject({ message: 'etcdserver: authentication is not enabled' })
    await post('auth/enable', {})
    expect(await logIn('wrong')).toMatchObject({ message: 'etcdserver: authentication failed, invalid user ID or password' })
    const { token } = await logIn('right')
    expect(await post('auth/status', {}, token)).toMatchObject({ enabled: true, authRevision: expect.any(String) })
    expect(await read()).toMatchObject({ message: 'etcdserver: user name is empty' })
    nowMs = 999
    expect(await read(token)).toMatchObject({ header: {} })
    nowMs = 1_000
    expect(await read(token)).toMatchObject({ message: 'etcdserver: invalid auth token' })
    expect(await post('auth/disable', {}, (await logIn('right')).token)).toMatchObject({ header: {} })
  })

  it.each([
    { key: '', permType: 'READ' },
    { key: 'YQ==', permType: 3 },
  ])('a role cannot get the permission %j', async (perm) => {
    const { text } = await ask(url, { method: 'POST', path: '/v3/auth/role/grant', body: JSON.stringify({ name: 'reader', perm }) })
    expect(JSON.parse(text)).toMatchObject({ message: 'etcdserver: invalid auth management' })
  })

  it('reports the version', async () => {
    const { text } = await ask(url, { path: '/version' })
    expect(JSON.parse(text)).toEqual({ etcdserver: '3.7.0', etcdcluster: '3.7.0', storage: '3.7.0' })
  })

  it.each(['{"key":', '[]', '7', '{"key":5}', '{"lease":"x"}', `{"lease":"${'9'.repeat(21)}"}`, '{"prev_kv":1}'])(
    '%s is refused',
    async (body) => {
      const { status, text } = await ask(url, { method: 'POST', path: '/v3/kv/put', body })
      expect([status, JSON.parse(text)]).toEqual([400, { code: 3, message: expect.stringMatching(/^proto: |JSON/u) }])
    },
  )
})

it('a page of another origin can neither read nor write', async () => {
  const put = { method: 'POST', path: '/v3/kv/put', body: '{"key":"Zm9v"}' }
  expect((await ask(url, { ...put, headers: { origin: 'https://evil.example' } })).status).toBe(403)
  expect((await ask(url, { ...put, headers: { host: 'evil.example' } })).status).toBe(403)
  expect((await ask(url, { ...put, headers: { host: 'kv.example.org' } })).status).toBe(200)
})

it('a watch and a client in a line end when the server stops, and it says so', async () => {
  const { revision } = server.store()
  const lock = () => ask(url, { method: 'POST', path: '/v3/lock/lock', body: '{"name":"am9icw=="}' })
  expect(JSON.parse((await lock()).text)).toMatchObject({ key: expect.any(String) })
  const waiting = lock()
  await firstValueFrom(server.store$.pipe(filter((store) => store.revision === revision + 2)))
  const watched = await fetch(`${url}/v3/watch`, { method: 'POST', body: '{"create_request":{"key":"Zm9v"}}' })
  expect(watched.headers.get('x-accel-buffering')).toBe('no')
  const reader = watched.body!.getReader()
  expect(linesOf(Buffer.from((await reader.read()).value!).toString())).toMatchObject([{ result: { created: true } }])
  const closed = lastValueFrom(listening.close(), { defaultValue: null })
  expect(linesOf(Buffer.from((await reader.read()).value!).toString())).toEqual([
    { error: { code: 14, message: 'etcdserver: server stopped' } },
  ])
  expect(JSON.parse((await waiting).text)).toEqual({ code: 14, message: 'etcdserver: server stopped' })
  await closed
})
