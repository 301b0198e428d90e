import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { compactionRequest, putRequest, rangeRequest } from '../../../streams/products/kv/etcd/messages/kv.js'
import { leaseRequest } from '../../../streams/products/kv/etcd/messages/lease.js'
import { watchRequest } from '../../../streams/products/kv/etcd/messages/watch.js'
import { seeded } from '../../../streams/testing/random.js'
import { noPut, bytes } from '../etcdCompare/draw.js'
import { noWatch } from '../etcdCompare/watches.js'
import { callOf, preface, resetOf } from './http2Frames.js'
import { mangled } from './mangled.js'

const empty = new Uint8Array(0)

/** The requests of some calls, by their paths. */
const requests: ReadonlyArray<readonly [string, Uint8Array]> = [
  ['/etcdserverpb.KV/Put', putRequest.encode({ ...noPut, key: bytes('a'), value: bytes('1') })],
  ['/etcdserverpb.KV/Range', rangeRequest.encode({ ...rangeRequest.absent, key: bytes('a') })],
  ['/etcdserverpb.KV/Compact', compactionRequest.encode({ revision: 1, physical: true })],
  ['/etcdserverpb.Watch/Watch', watchRequest.encode({ _tag: 'Create', value: { ...noWatch, key: bytes('a') } })],
  ['/etcdserverpb.Lease/LeaseKeepAlive', leaseRequest.encode({ id: 7n })],
  ['/etcdserverpb.Lease/LeaseGrant', leaseRequest.encode({ id: 7n })],
  ['/etcdserverpb.Maintenance/Snapshot', empty],
  ['/etcdserverpb.Maintenance/Status', empty],
  ['/etcdserverpb.Cluster/MemberList', empty],
  ['/v3lockpb.Lock/Lock', putRequest.encode({ ...noPut, key: bytes('l') })],
  ['/grpc.health.v1.Health/Watch', empty],
  ['/unknown', empty],
]

const inJson = (path: string, body: string): Buffer =>
  Buffer.from(`POST /v3/${path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`)

/** What whole connections of clients consist of. */
const samples: ReadonlyArray<Buffer> = [
  ...requests.map(([path, request]) => Buffer.concat([preface, callOf(1, path, request)])),
  ...requests.map(([path, request]) => Buffer.concat([preface, callOf(1, path, request), resetOf(1, 8), callOf(3, path, request)])),
  Buffer.concat([preface, ...requests.map(([path, request], i) => callOf(2 * i + 1, path, request))]),
  Buffer.from('GET /health HTTP/1.1\r\nhost: localhost\r\n\r\nGET /version HTTP/1.1\r\nhost: localhost\r\n\r\n'),
  inJson('kv/put', '{"key":"YQ==","value":"MQ=="}'),
  inJson('kv/txn', '{"compare":[{"key":"YQ=="}],"success":[{"request_range":{"key":"YQ=="}}]}'),
  inJson('watch', '{"create_request":{"key":"YQ==","start_revision":"1"}}'),
]

/**
 * Opens `count` connections to the port of a server for clients of etcd, 16 at a time. Each sends mangled bytes, and
 * then ends or breaks.
 */
export const attackPort = async (port: number, count: number, seed: number): Promise<void> => {
  const random = seeded(seed)
  let left = count
  const attack = async (): Promise<void> => {
    const socket = connect(port, '127.0.0.1')
    const closed = once(socket, 'close').catch(() => undefined)
    socket.on('error', () => undefined).resume()
    const sent = mangled(samples, random)
    const at = Math.floor(random() * sent.length)
    socket.write(sent.subarray(0, at))
    if (random() < 0.3) await pause(1)
    socket.write(sent.subarray(at))
    if (random() < 0.7) await pause(10 * random())
    if (random() < 0.5) socket.destroy()
    else socket.resetAndDestroy()
    await closed
  }
  const attacker = async (): Promise<void> => {
    while (left-- > 0) await attack()
  }
  await Promise.all(Array.from({ length: 16 }, attacker))
}
