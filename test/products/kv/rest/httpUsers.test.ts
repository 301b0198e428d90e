import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { BehaviorSubject, firstValueFrom, from, Subscription } from 'rxjs'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvUser } from '../../../../streams/products/kv/auth/access.js'
import { encodeRequests } from '../../../../streams/products/kv/batchCodec.js'
import { createClient } from '../../../../streams/kv.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import { ask, type Ask, errorOf, httpCluster, type HttpCluster, listen } from './httpCluster.js'

const users: ReadonlyArray<KvUser> = [
  { name: 'reader', token: 'token-of-reader', may: ['read'] },
  { name: 'writer', token: 'token-of-writer', may: ['write'] },
  { name: 'operator', token: 'token-of-operator', may: ['operate'] },
]
const app = 'https://app.example'

let cluster: HttpCluster
let leader: string
let follower: string
beforeAll(async () => {
  cluster = await httpCluster({ users, corsOrigins: [app] })
  leader = await cluster.leader()
  follower = [...cluster.servers.keys()].find((id) => id !== leader)!
})
afterAll(() => cluster.close())

const bearer = (user: string | null) => (user === null ? {} : { authorization: `Bearer token-of-${user}` })
const batch = (command: KvCommand): Ask => ({
  method: 'POST',
  path: '/v1/batch',
  body: encodeRequests([
    encodeRequest({ caller: anonymous, command: { _tag: 'Get', key: key('k'), revision: null } }),
    encodeRequest({ caller: anonymous, command }),
  ]),
})
const put: KvCommand = { _tag: 'Put', key: key('k'), value: new Uint8Array(1), prevKv: false }

describe('a server with users', () => {
  const free: ReadonlyArray<readonly [string, Ask]> = [['health', { path: '/healthz' }]]
  const reads: ReadonlyArray<readonly [string, Ask]> = [
    ['get', { path: '/v1/kv/k' }],
    ['range', { path: '/v1/kv' }],
    ['status', { path: '/v1/status' }],
    ['members', { path: '/v1/members' }],
    ['metrics', { path: '/metrics' }],
    ['backup', { path: '/v1/backup' }],
  ]
  const writes: ReadonlyArray<readonly [string, Ask]> = [
    ['put', { method: 'PUT', path: '/v1/kv/k', body: 'v' }],
    ['append', { method: 'POST', path: '/v1/kv/k/append', body: 'v' }],
    ['delete', { method: 'DELETE', path: '/v1/kv/other' }],
    ['session', { method: 'POST', path: '/v1/session' }],
  ]
  const operations: ReadonlyArray<readonly [string, Ask]> = [
    ['change of members', { method: 'POST', path: '/v1/members', body: '{}' }],
    ['transfer', { method: 'POST', path: '/v1/transfer?to=n99' }],
  ]
  const refused = [401, 403]
  const statusOf = async (id: string, user: string | null, request: Ask): Promise<number> =>
    (await cluster.ask(id, { ...request, headers: bearer(user) })).status

  it.each([
    ...free.map(([name, request]) => ({ name, request, allowed: [null, 'stranger', 'reader', 'writer', 'operator'] })),
    ...reads.map(([name, request]) => ({ name, request, allowed: ['reader'] })),
    ...writes.map(([name, request]) => ({ name, request, allowed: ['writer'] })),
    ...operations.map(([name, request]) => ({ name, request, allowed: ['operator'] })),
  ])('$name is for $allowed', async ({ request, allowed }) => {
    for (const user of [null, 'stranger', 'reader', 'writer', 'operator'])
      for (const id of [leader, follower]) {
        const status = await statusOf(id, user, request)
        expect({ user, id, isRefused: refused.includes(status) }).toEqual({ user, id, isRefused: !allowed.includes(user as string) })
      }
  })

  it('looks at each command of a batch', async () => {
    const statuses = async (command: KvCommand) =>
      Promise.all([null, 'reader', 'writer', 'operator'].map((user) => statusOf(leader, user, batch(command))))
    const before = cluster.servers.get(leader)!.store().revision
    expect(await statuses(put)).toEqual([401, 403, 403, 403]) // it also reads
    expect(await statuses({ _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: true })).toEqual([401, 403, 403, 403])
    expect(await statuses({ _tag: 'Get', key: key('k'), revision: null })).toEqual([401, 200, 403, 403])
    expect(cluster.servers.get(leader)!.store().revision).toBe(before)
  })

  it.each([
    ['does nothing', {}, [401, 200, 200, 200]],
    ['only compares', { if: [{ key: 'k', version: 1 }] }, [401, 200, 403, 403]],
    ['reads', { then: [{ type: 'get', key: 'k' }] }, [401, 200, 403, 403]],
    ['writes', { then: [{ type: 'put', key: 'k', text: '' }] }, [401, 403, 200, 403]],
    ['writes only in its else', { else: [{ type: 'put', key: 'k', text: '' }] }, [401, 403, 200, 403]],
    ['reads and writes', { then: [{ type: 'put', key: 'k', text: '' }], else: [{ type: 'get', key: 'k' }] }, [401, 403, 403, 403]],
    ['compares a value and writes', { if: [{ key: 'k', text: 'a' }], then: [{ type: 'delete', key: 'k' }] }, [401, 403, 403, 403]],
    ['compares a revision and writes', { if: [{ key: 'k', version: 1 }], then: [{ type: 'delete', key: 'k' }] }, [401, 403, 200, 403]],
  ])('looks at each operation of a transaction: one that %s', async (_, txn, expected) => {
    const request: Ask = { method: 'POST', path: '/v1/txn', body: JSON.stringify(txn) }
    for (const id of [leader, follower])
      expect(await Promise.all([null, 'reader', 'writer', 'operator'].map((user) => statusOf(id, user, request)))).toEqual(expected)
  })

  it('notifies a client at once what it may not do, and a watch too', async () => {
    const clientOf = (token: string) =>
      createClient({ transport: httpTransport({ token }), endpoints: Object.values(cluster.peers), timeoutMs: 20_000 })
    const [reader, stranger] = [clientOf('token-of-reader'), clientOf('token-of-stranger')]
    await expect(reader.put('k', 'w')).rejects.toMatchObject({
      reason: { _tag: 'Denied', message: expect.stringContaining('reader may read') },
    })
    await expect(stranger.get('k')).rejects.toMatchObject({ reason: { _tag: 'Denied' } })
    await expect(firstValueFrom(from(stranger.watch('k', { fromRevision: 1 })))).rejects.toMatchObject({ reason: { _tag: 'Denied' } })
    await expect(reader.get('k')).resolves.toBeDefined()
    const mixed = createClient({
      transport: httpTransport({ token: 'token-of-reader' }),
      endpoints: [cluster.urlOf(leader)],
      session: false,
    })
    const [read, written] = await Promise.allSettled([mixed.get('k'), mixed.put('k', 'w')])
    expect([read.status, written.status]).toEqual(['fulfilled', 'rejected'])
    mixed.close()
    reader.close()
    stranger.close()
  })

  it('knows new users without a restart, and forgets old ones', async () => {
    const subscription = new Subscription()
    const users$ = new BehaviorSubject(users)
    const { url } = await listen({ server: cluster.servers.get(leader)!, port: 0, users: users$ }, subscription)
    users$.next([{ name: 'late', token: 'token-of-late', may: ['read'] }])
    const statuses = await Promise.all(
      ['late', 'reader'].map(async (user) => (await ask(url, { path: '/v1/status', headers: bearer(user) })).status),
    )
    expect(statuses).toEqual([200, 401])
    subscription.unsubscribe()
  })
})

describe('a page of an allowed origin', () => {
  it('asks first, without a token, and then reads the answer', async () => {
    const headers = { origin: app, 'access-control-request-method': 'PUT', 'access-control-request-headers': 'authorization,if-match' }
    const preflight = await cluster.ask(leader, { method: 'OPTIONS', path: '/v1/kv/k', headers })
    expect(preflight).toMatchObject({
      status: 200,
      headers: { 'access-control-allow-origin': app, 'access-control-allow-headers': 'authorization,if-match', vary: 'origin' },
    })
    // With the same headers, a write is no question.
    expect((await cluster.ask(leader, { method: 'PUT', path: '/v1/kv/k', headers })).status).toBe(401)
    const answer = await cluster.ask(leader, { path: '/v1/kv', headers: { origin: app, ...bearer('reader') } })
    expect(answer).toMatchObject({ status: 200, headers: { 'access-control-allow-origin': app } })
    expect((await cluster.ask(leader, { path: '/v1/kv', headers: { origin: app } })).status).toBe(401)
    // An HTTP client has headers, and no flags.
    expect((await cluster.ask(leader, { path: '/v1/kv' })).text).toMatch(/^(?!.* \(?--).*authorization: Bearer/)
  })

  it('is not one of another origin', async () => {
    const origin = 'https://app.example.evil'
    const answer = await cluster.ask(leader, { path: '/v1/kv', headers: { origin, ...bearer('reader') } })
    expect([answer.status, errorOf(answer).tag, answer.headers['access-control-allow-origin']]).toEqual([403, 'ForeignOrigin', undefined])
  })
})
