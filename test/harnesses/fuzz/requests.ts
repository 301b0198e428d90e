import { request } from 'node:http'
import { lastValueFrom, of, takeUntil, timer } from 'rxjs'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import { key, withPrefix } from '../../../src/products/service/key.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { byPath } from '../../../streams/products/kv/etcd/routes.js'
import { encodeRequests } from '../../../streams/products/kv/batchCodec.js'
import { routes } from '../../../streams/products/kv/rest/routes.js'
import type { GrpcClient } from '../etcdCompare/client.js'
import { mangled } from './mangled.js'
import { bodies, etcdBodies, headers, queries } from './samples.js'
import { anyProtobuf, mangledJson, oneOf, type Random, texts } from './values.js'

/** Where a server listens, and the token of a user who may do everything. */
export interface Target {
  readonly httpPort: number
  readonly etcdPort: number
  readonly grpc: GrpcClient
  readonly token: string | undefined
}

/** Draws a request and sends it. Resolves when it has ended, in whatever way. */
export type Send = (target: Target, random: Random) => Promise<unknown>

/** A client leaves after this time, or soon after the beginning of its answer: a lock or a watch would go on. */
const timeoutMs = 400
const readingMs = 20

interface Drawn {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
}

const overHttp = (port: number, { body, ...options }: Drawn): Promise<unknown> =>
  new Promise((resolve) => {
    const asking = request({ ...options, host: '127.0.0.1', port, agent: false, signal: AbortSignal.timeout(timeoutMs) })
    asking.on('response', (response) => {
      response.on('error', () => undefined).resume()
      setTimeout(() => asking.destroy(), readingMs)
    })
    asking.on('error', resolve).on('close', resolve).end(body)
  })

/** Each byte beyond ASCII as it is, or percent-encoded. */
const inUrl = (text: string, random: Random): string =>
  Buffer.from(text)
    .toString('latin1')
    .replace(random() < 0.8 ? /[^\w.-]/g : /[^!-~\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)

/** A share of the fields, some with other values. */
const someOf = (fields: object, share: number, random: Random): ReadonlyArray<readonly [string, string]> =>
  Object.entries(fields)
    .filter(() => random() < share)
    .map(([name, value]) => [name, inUrl(random() < 0.3 ? oneOf(texts, random) : String(value), random)])

const commands: ReadonlyArray<KvCommand> = [
  { _tag: 'Register' },
  { _tag: 'Put', key: key('a'), value: Uint8Array.of(1), prevKv: true },
  { _tag: 'Range', range: withPrefix(key('a')), revision: null, limit: 5, keysOnly: false, count: true },
]
const requests = commands.map((command) => encodeRequest({ caller: anonymous, command }))

/** Every kind of command has a number in front, so other numbers and bytes reach those without a sample. */
const batch = (random: Random): Uint8Array => {
  const bytes = encodeRequests(Array.from({ length: 8 }, () => mangled(requests, random)))
  return random() < 0.2 ? mangled([bytes], random) : bytes
}

const ofRoutes = routes.map(({ method, path }): Send => ({ httpPort, token }, random) => {
  const name = random() < 0.3 ? inUrl(oneOf(texts, random), random) : path.includes('leases') ? '00000000000000a1' : 'a'
  const group = random() < 0.1 ? `/groups/${oneOf(['0', '1', '2', '9999999999'], random)}` : ''
  const query = someOf(queries[path] ?? {}, random(), random).map((pair) => pair.join('='))
  const samples = bodies[path] ?? [{}]
  const drawn = Object.fromEntries(
    someOf(headers, oneOf([0, 0, 0.3], random), random).map(([field, value]) => [field, value.replaceAll('%22', '"').replace('%20', ' ')]),
  )
  return overHttp(httpPort, {
    method: random() < 0.1 ? oneOf(['HEAD', 'OPTIONS', 'PATCH'], random) : method,
    path: `${group}${path.replace('*', () => name)}?${query.join('&')}`,
    headers: { ...(token !== undefined && { authorization: `Bearer ${token}` }), ...drawn },
    ...(method !== 'GET' && { body: path === '/v1/batch' ? batch(random) : mangledJson(oneOf(samples, random), random) }),
  })
})

const ofProbes = ['/health', '/livez', '/readyz', '/readyz/non_learner', '/version', '/metrics'].map(
  (path): Send =>
    ({ etcdPort }, random) => {
      const query = someOf({ verbose: '', exclude: 'NOSPACE', serializable: true }, 0.3, random).map((pair) => pair.join('='))
      return overHttp(etcdPort, { method: 'GET', path: `${path}?${query.join('&')}`, headers: {} })
    },
)

const ofGateway = [...byPath.keys()].map((path): Send => ({ etcdPort, token }, random) => {
  const [, ...samples] = etcdBodies.find(([pattern]) => pattern.test(path))!
  const body = mangledJson(oneOf(samples, random), random)
  return overHttp(etcdPort, { method: 'POST', path, headers: token === undefined ? {} : { authorization: token }, body })
})

const methods = [
  ...new Set(byPath.values()),
  '/etcdserverpb.KV/RangeStream',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]

const ofGrpc = methods.map(
  (path): Send =>
    ({ grpc, token }, random) =>
      lastValueFrom(grpc.call(path, of(anyProtobuf(random), anyProtobuf(random)), token).pipe(takeUntil(timer(timeoutMs)))).catch(String),
)

/** Each route of the HTTP port and each method of etcd's port. Those that take more input come more often. */
export const everyRequest: ReadonlyArray<Send> = [
  ...ofRoutes.flatMap((send, i) => Array<Send>(routes[i]!.path in bodies || routes[i]!.path in queries ? 4 : 1).fill(send)),
  ...ofProbes,
  ...ofGateway,
  ...ofGrpc,
]
