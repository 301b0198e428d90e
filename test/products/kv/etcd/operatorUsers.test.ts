import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, map, NEVER, startWith, Subscription } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import { authenticateResponse, passwordRequest } from '../../../../streams/products/kv/etcd/messages/auth.js'
import * as members from '../../../../streams/products/kv/etcd/messages/cluster.js'
import { headerResponse, putRequest, putResponse, rangeRequest, rangeResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import * as maintenance from '../../../../streams/products/kv/etcd/messages/maintenance.js'
import { lockRequest, lockResponse } from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import { watchRequest, watchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import type { KvUser } from '../../../../streams/products/kv/auth/access.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { noWatch } from '../../../harnesses/etcdCompare/watches.js'
import { answer } from './etcdCluster.js'
import { listen } from './listen.js'

/* The users of `--users` at etcd's port: they may do the same as over HTTP. */

const users: ReadonlyArray<KvUser> = [
  { name: 'reader', token: 'of-reader', may: ['read'] },
  { name: 'writer', token: 'of-writer', may: ['write'] },
  { name: 'operator', token: 'of-operator', may: ['operate'] },
]
const lifetime = new Subscription()
let client: GrpcClient
beforeAll(async () => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  lifetime.add(() => server.kill())
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  client = new GrpcClient((await listen({ server, port: 0, users }, lifetime)).port)
  lifetime.add(() => client.close())
})
afterAll(() => lifetime.unsubscribe())

const { empty } = maintenance
const key = bytes('k')
const calls: Readonly<Record<string, (token?: string) => Promise<unknown>>> = {
  get: (token) => answer(client, '/etcdserverpb.KV/Range', [rangeRequest, rangeResponse], { ...rangeRequest.absent, key }, token),
  list: (token) =>
    answer(client, '/etcdserverpb.Cluster/MemberList', [members.memberListRequest, members.membersResponse], { linearizable: true }, token),
  status: (token) => answer(client, '/etcdserverpb.Maintenance/Status', [empty, maintenance.statusResponse], {}, token),
  backup: (token) => answer(client, '/etcdserverpb.Maintenance/Snapshot', [empty, maintenance.snapshotResponse], {}, token),
  watch: async (token) => {
    const create = watchRequest.encode({ _tag: 'Create', value: { ...noWatch, key } })
    const received$ = client.call('/etcdserverpb.Watch/Watch', NEVER.pipe(startWith(create)), token).pipe(map(watchResponse.decode))
    const received = await firstValueFrom(received$)
    return received.canceled ? received.cancelReason : received
  },
  put: (token) => answer(client, '/etcdserverpb.KV/Put', [putRequest, putResponse], { ...noPut, key }, token),
  compact: (token) => answer(client, '/etcdserverpb.Maintenance/Defragment', [empty, headerResponse], {}, token),
  lock: (token) => answer(client, '/v3lockpb.Lock/Lock', [lockRequest, lockResponse], { name: key, lease: 0n }, token),
}

it.each([
  ['of-reader', ['get', 'list', 'status', 'backup', 'watch'], 'etcdserver: permission denied'],
  ['of-writer', ['put'], 'etcdserver: permission denied'],
  ['of-operator', ['compact'], 'etcdserver: permission denied'],
  ['unknown', [], 'etcdserver: invalid auth token'],
  [undefined, [], 'etcdserver: user name is empty'],
])('with the token %s a client may %j', async (token, allowed, refusal) => {
  const received: Record<string, unknown> = {}
  for (const [name, call] of Object.entries(calls)) received[name] = await call(token)
  const refused = Object.keys(calls).filter((name) => !(allowed as ReadonlyArray<string>).includes(name))
  expect(received).toMatchObject(Object.fromEntries(refused.map((name) => [name, refusal])))
  expect(Object.keys(received).filter((name) => typeof received[name] === 'object')).toEqual(allowed)
})

it('a client may log in with a name and a token, as etcdctl does with --user', async () => {
  const logIn = (name: string, password: string) =>
    answer(client, '/etcdserverpb.Auth/Authenticate', [passwordRequest, authenticateResponse], { name, password })
  expect(await logIn('reader', 'of-reader')).toMatchObject({ token: 'of-reader' })
  for (const [name, password] of [
    ['reader', 'of-writer'],
    ['reader', ''],
    ['nobody', 'of-reader'],
  ] as const)
    expect(await logIn(name, password)).toBe('etcdserver: authentication failed, invalid user ID or password')
})
