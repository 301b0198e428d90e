import { request } from 'node:http'
import { Etcd3 } from 'etcd3'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { key } from '../../../src/products/service/key.js'
import { byPath, mayWait } from '../../../streams/products/kv/etcd/routes.js'
import { routes } from '../../../streams/products/kv/rest/routes.js'
import { encodeRequests } from '../../../streams/products/kv/batchCodec.js'
import { send } from './replicas.js'
import type { Table } from './table.js'

/* The two ports of the key/value service. */

export const get = { caller: anonymous, command: { _tag: 'Get', key: key('a'), revision: null } satisfies KvCommand }

/** A leader keeps the timer of a revoked lease until the lease's end, or for a minute. */
export const leaseMs = 4_000
let leases = 0

export const restTable = (name: string, port: number, isSharded: boolean): Table => {
  const expecting = async (statuses: ReadonlyArray<number>, ...request: [string, string, (string | Uint8Array)?, boolean?]) => {
    const status = await send(port, ...request)
    if (!statuses.includes(status)) throw new Error(`The status is ${status}.`)
  }
  const done = (...request: [string, string, (string | Uint8Array)?, boolean?]) => expecting([200], ...request)
  const refused = (path: string, body: object) => () => expecting([400, 401, 404, 409, 412], 'POST', path, JSON.stringify(body))
  const plain = ['/v1/kv', '/v1/members', '/v1/auth', '/v1/users', '/v1/roles', '/v1/status', '/metrics', '/healthz', '/livez', '/readyz']
  const optional = ['/v1/parts', '/v1/shards', '/v1/steps', '/', '/main.js', '/main.css', '/LICENSES.txt']
  const lease = (method: string) => async () => {
    const path = `/v1/leases/${String(++leases).padStart(16, '0')}`
    await done('PUT', `${path}?ttlMs=${leaseMs}`)
    if (method === 'GET' || method === 'POST') await done(method, path)
    await done('DELETE', path)
  }
  const rows = {
    ...Object.fromEntries(plain.map((path) => [`GET ${path}`, () => done('GET', path)])),
    ...Object.fromEntries(optional.map((path) => [`GET ${path}`, () => expecting([200, 400, 404], 'GET', path)])),
    ...Object.fromEntries(['GET', 'PUT', 'POST', 'DELETE'].map((method) => [`${method} /v1/leases/*`, lease(method)])),
    'PUT /v1/kv/*': () => done('PUT', '/v1/kv/a', 'value'),
    'POST /v1/kv/*/append': () => done('POST', '/v1/kv/a/append', '!'),
    'GET /v1/kv/*': () => done('GET', '/v1/kv/a'),
    'GET /v1/kv/* of a missing key': () => expecting([404], 'GET', `/v1/kv/${Math.random()}`),
    'DELETE /v1/kv/*': () => expecting([200, 404], 'DELETE', '/v1/kv/b'),
    'GET /v1/watch': () => done('GET', '/v1/watch?prefix=a', undefined, true),
    'GET /v1/dashboard': () => expecting([404], 'GET', '/v1/dashboard', undefined, true),
    'GET /v1/backup': () => expecting([200, 429, 503], 'GET', '/v1/backup'),
    'POST /v1/session': 'A session is data, and stays until `sessionTtlMs` has passed.',
    'POST /v1/txn': () => done('POST', '/v1/txn', JSON.stringify({ then: [{ type: 'put', key: 'a', text: 'value' }] })),
    'POST /v1/batch': () =>
      expecting([200, 421], 'POST', isSharded ? '/groups/0/v1/batch' : '/v1/batch', encodeRequests([encodeRequest(get)])),
    'POST /v1/members': refused('/v1/members', { promote: ['n9'] }),
    'POST /v1/transfer': refused('/v1/transfer?to=n9', {}),
    'POST /v1/login': refused('/v1/login', { name: 'ann', password: 'wrong' }),
    'POST /v1/auth': refused('/v1/auth', {}),
    'POST /v1/shards': refused('/v1/shards', { drain: 'n9' }),
    'GET of an unknown path': () => expecting([404], 'GET', `/${Math.random()}`),
  }
  return { name, members: routes.map(({ method, path }) => `${method} ${path}`), rows, repeats: 30 }
}

/** The other tables have no dashboard. */
export const dashboardTable = (port: number): Table => ({
  name: 'a dashboard',
  members: [],
  rows: {
    // The first answer may take a second, and the visitor does not wait for it.
    'GET /v1/dashboard': async () => {
      const asked = request({
        host: '127.0.0.1',
        port,
        path: '/v1/dashboard',
        agent: false,
        signal: AbortSignal.timeout(20),
      })
      await new Promise((resolve) => asked.on('error', resolve).on('close', resolve).end())
    },
  },
})

/** The JSON gateway calls the methods of gRPC. Most of those that would change the cluster refuse an empty request. */
export const etcdTable = (name: string, port: number): Table => {
  const [key, value] = [btoa('a'), btoa('value')]
  const bodies: Readonly<Record<string, object>> = {
    '/v3/kv/put': { key, value },
    '/v3/kv/range': { key },
    '/v3/kv/deleterange': { key },
    '/v3/kv/txn': { success: [{ request_put: { key, value } }] },
    '/v3/watch': { create_request: { key } },
    '/v3/lease/grant': { ID: 1, TTL: 600 },
    '/v3/lease/keepalive': { ID: 1 },
    // The hash of a password would take most of the time.
    '/v3/auth/user/add': { options: { no_password: true } },
    '/v3/auth/user/changepw': { hashedPassword: value },
    '/v3/lock/lock': { name: value, lease: 1 },
    '/v3/election/campaign': { name: key, lease: 1, value },
    '/v3/election/observe': { name: key },
  }
  const client = new Etcd3({ hosts: `127.0.0.1:${port}` })
  const post = (path: string, method: string) => () => send(port, 'POST', path, JSON.stringify(bodies[path] ?? {}), mayWait(method))
  const rows = {
    ...Object.fromEntries([...byPath].map(([path, method]) => [path, post(path, method)])),
    'gRPC put': () => client.put('a').value('value').exec(),
    'gRPC get': () => client.get('a').string(),
    'gRPC watch': async () => (await client.watch().key('a').create()).cancel(),
  }
  return { name, members: [...byPath.keys()], rows, repeats: 30 }
}
