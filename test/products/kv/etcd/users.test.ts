import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Etcd3 } from 'etcd3'
import { filter, firstValueFrom, from, lastValueFrom, of } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { idOf } from '../../../../streams/products/kv/etcd/context.js'
import * as members from '../../../../streams/products/kv/etcd/messages/cluster.js'
import * as maintenance from '../../../../streams/products/kv/etcd/messages/maintenance.js'
import * as turns from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import { healthRequest, healthResponse } from '../../../../streams/products/kv/etcd/services/health.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import { ask } from '../rest/httpCluster.js'
import { bytes } from '../../../harnesses/etcdCompare/draw.js'
import { answer, etcdCluster } from './etcdCluster.js'

/*
 * Users and roles, as the client etcd3 has them, at three servers. `ann` may read `a/`, and write `b`. HTTP has a user
 * of its own too, who may do nothing while the store has users.
 */

let cluster: Awaited<ReturnType<typeof etcdCluster>>
const clients: Etcd3[] = []
const clientOf = (username?: string, password = 'pass', hosts: string | string[] = [...cluster.hosts]): Etcd3 => {
  const client = new Etcd3({ hosts, ...(username !== undefined && { auth: { username, password } }) })
  clients.push(client)
  return client
}
const tokenOf = async (name: string, host: string): Promise<string> => {
  const { token } = await clientOf(undefined, '', host).auth.authenticate({ name, password: 'pass' })
  return token
}

const peerUrls = ['http://n4@10.0.0.4:7501']
const n4 = members.memberRequest.encode({ id: idOf('n4') })
const line = { name: bytes('secret'), lease: 0n }
const leader = { ...line, key: bytes('secret/1'), revision: 1 }
const nothing = new Uint8Array(0)

/** What `ann` may not do. */
const refused: ReadonlyArray<readonly [path: string, request: Uint8Array]> = [
  ['etcdserverpb.Cluster/MemberAdd', members.memberAddRequest.encode({ peerUrls, isLearner: true })],
  ['etcdserverpb.Cluster/MemberRemove', n4],
  ['etcdserverpb.Cluster/MemberPromote', n4],
  ['etcdserverpb.Cluster/MemberUpdate', members.memberUpdateRequest.encode({ id: idOf('n4'), peerUrls })],
  ['etcdserverpb.Maintenance/Snapshot', nothing],
  ['etcdserverpb.Maintenance/Hash', nothing],
  ['etcdserverpb.Maintenance/HashKV', maintenance.hashKvRequest.encode({ revision: 0 })],
  ['etcdserverpb.Maintenance/Defragment', nothing],
  ['v3lockpb.Lock/Lock', turns.lockRequest.encode(line)],
  ['v3lockpb.Lock/Unlock', turns.unlockRequest.encode({ key: leader.key })],
  ['v3electionpb.Election/Campaign', turns.campaignRequest.encode({ ...line, value: nothing })],
  ['v3electionpb.Election/Proclaim', turns.proclaimRequest.encode({ leader, value: nothing })],
  ['v3electionpb.Election/Leader', turns.leaderRequest.encode(line)],
  ['v3electionpb.Election/Observe', turns.leaderRequest.encode(line)],
  ['v3electionpb.Election/Resign', turns.resignRequest.encode({ leader })],
]

let root: Etcd3

/** Lets ann wait in the line at n1. `joined` resolves with her next key, whenever those of former waiters go. */
const admitToLine = async () => {
  await root.role('of-ann').grant({ permission: 'Readwrite', range: root.range({ prefix: 'line/' }) })
  const newest = Math.max(...[...cluster.servers.values()].map((server) => server.store().auth.revision))
  const { store$ } = cluster.servers.get('n1')!
  const { revision } = await firstValueFrom(store$.pipe(filter(({ auth }) => auth.revision >= newest)))
  const watcher = await root
    .watch()
    .prefix('line/')
    .startRevision(String(revision + 1))
    .create()
  return { joined: new Promise((resolve) => watcher.once('put', () => resolve(watcher.cancel()))).then(() => 'joined') }
}

beforeAll(async () => {
  cluster = await etcdCluster({ users: [{ name: 'operator', token: 'of-the-file', may: ['read', 'write', 'operate'] }] })
  // Followers pass requests on over HTTP, which has users already. So the first requests go to the leader itself.
  const first = clientOf(undefined, '', cluster.hostOf(cluster.leaderId))
  await first.put('secret').value('value')
  await first.put('a/1').value('one')
  await first.user('root').create('pass')
  await first.auth.roleAdd({ name: 'root' })
  await first.user('root').addRole('root')
  await first.user('ann').create('pass')
  const role = first.role('of-ann')
  await role.create()
  await role.grant({ permission: 'Read', range: first.range({ prefix: 'a/' }) })
  await role.grant({ permission: 'Readwrite', range: first.range('b') })
  await first.user('ann').addRole('of-ann')
  await first.auth.authEnable()
  root = clientOf('root')
})
afterAll(() => {
  for (const client of clients) client.close()
  cluster.close()
})

describe('users in the store', () => {
  it('may do what their roles say, at every server', async () => {
    for (const host of cluster.hosts) {
      const ann = clientOf('ann', 'pass', host)
      expect(await ann.get('a/1').string()).toBe('one')
      await ann.put('b').value('two')
      await expect(ann.get('secret').string()).rejects.toThrow('etcdserver: permission denied')
      await expect(ann.put('a/1').value('two')).rejects.toThrow('etcdserver: permission denied')
      await expect(ann.user('eve').create('pass')).rejects.toThrow('etcdserver: permission denied')
      await expect(clientOf(undefined, '', host).get('a/1').string()).rejects.toThrow('etcdserver: user name is empty')
    }
  })

  it.each(refused)('may not call %s without the right to it', async (path, request) => {
    const follower = [...cluster.clients].find(([id]) => id !== cluster.leaderId)![1]
    const refusal = (token?: string) =>
      lastValueFrom(follower.call(`/${path}`, of(request), token)).catch((error: unknown) => (error as Error).message)
    expect(await refusal()).toBe('etcdserver: user name is empty')
    expect(await refusal(await tokenOf('ann', cluster.hosts[0]!))).toBe('etcdserver: permission denied')
  })

  it('with the role root change the members, also at a follower', async () => {
    const follower = [...cluster.clients].find(([id]) => id !== cluster.leaderId)![1]
    const { token } = await root.auth.authenticate({ name: 'root', password: 'pass' })
    const added = [members.memberAddRequest, members.memberAddResponse] as const
    const removed = [members.memberRequest, members.membersResponse] as const
    const n4 = { name: 'n4', isLearner: true }
    expect(await answer(follower, '/etcdserverpb.Cluster/MemberAdd', added, { peerUrls, isLearner: true }, token)).toMatchObject({
      member: n4,
    })
    expect(await answer(follower, '/etcdserverpb.Cluster/MemberRemove', removed, { id: idOf('n4') }, token)).toMatchObject({
      members: { length: 3 },
    })
  })

  it('count for HTTP too, and those of the operator do not', async () => {
    const ids = [...cluster.servers.keys()]
    const token = await tokenOf('ann', cluster.hosts[0]!)
    const statusOf = async (id: string, path: string, by: string | null, method = 'GET', body = ''): Promise<number> =>
      (await ask(cluster.urlOf(id), { path, method, body, headers: by === null ? {} : { authorization: `Bearer ${by}` } })).status
    for (const id of ids) {
      expect(await statusOf(id, '/v1/kv/a%2F1', token)).toBe(200)
      expect(await statusOf(id, '/v1/kv/b', token, 'PUT', 'three')).toBe(200)
      expect(await statusOf(id, '/v1/kv/secret', token)).toBe(403)
      expect(await statusOf(id, '/v1/kv/secret?consistency=stale', token)).toBe(403)
      expect(await statusOf(id, '/v1/kv/secret', token, 'PUT', 'mine')).toBe(403)
      expect(await statusOf(id, '/v1/watch', token)).toBe(403)
      expect(await statusOf(id, '/v1/backup', token)).toBe(403)
      expect(await statusOf(id, '/v1/transfer', token, 'POST')).toBe(403)
      expect(await statusOf(id, '/v1/kv/a%2F1', null)).toBe(401)
      expect(await statusOf(id, '/v1/kv/a%2F1', 'of-the-file')).toBe(401)
    }
  })

  it('cannot name another user in a batch', async () => {
    const token = await tokenOf('ann', cluster.hosts[0]!)
    const transport = httpTransport()
    const read = { caller: anonymous, command: { _tag: 'Get', key: key('secret'), revision: null } } as const
    const user = { name: key('root'), authRevision: cluster.servers.get(cluster.leaderId)!.store().auth.revision }
    const repliesFor = (by: string | null) =>
      firstValueFrom(from(transport.send(cluster.urlOf(cluster.leaderId), [encodeRequest({ ...read, user })], { token: by })))
    expect(await repliesFor(token)).toEqual({ _tag: 'Answered', replies: [{ _tag: 'AuthRefused', reason: 'PermissionDenied' }] })
    expect(await repliesFor(null)).toMatchObject({ _tag: 'Denied' })
    transport.close()
  })

  it('are not disturbed by a change of roles at the same time', async () => {
    const server = cluster.servers.get(cluster.leaderId)!
    const by = (name: string) => ({ caller: anonymous, user: { name: key(name), authRevision: server.store().auth.revision } })
    const put = { _tag: 'Put', key: key('b'), value: Uint8Array.of(1), prevKv: false } as const
    const changed$ = server.submit({ ...by('root'), command: { _tag: 'ChangeAuth', change: { _tag: 'AddRole', name: key('other') } } })
    const written$ = server.submit({ ...by('ann'), command: put })
    expect([(await firstValueFrom(changed$))._tag, (await firstValueFrom(written$))._tag]).toEqual(['AuthChanged', 'Written'])
  })

  it('lose a watch with the right to read', async () => {
    await root.role('of-ann').grant({ permission: 'Read', range: root.range('watched') })
    const watcher = await clientOf('ann').watch().key('watched').create()
    const seen: string[] = []
    watcher.on('put', ({ value }) => seen.push(String(value)))
    const isOver = new Promise<Error>((resolve) => watcher.once('error', resolve))
    await root.put('watched').value('1')
    await root.role('of-ann').revoke({ permission: 'Read', range: root.range('watched') })
    await root.put('watched').value('2')
    expect((await isOver).message).toContain('etcdserver: permission denied')
    expect(seen).toEqual(['1'])
  })

  it('no longer wait for a lock or an election when they lose the right to it', async () => {
    const ann = await tokenOf('ann', cluster.hosts[0]!)
    const { token } = await root.auth.authenticate({ name: 'root', password: 'pass' })
    const [, client] = [...cluster.clients][0]!
    const line = { name: bytes('line'), lease: 0n }
    const campaign = turns.campaignRequest.encode({ ...line, value: nothing })
    const methods = [
      ['/v3lockpb.Lock/Lock', turns.lockRequest.encode(line)],
      ['/v3electionpb.Election/Campaign', campaign],
    ] as const
    await lastValueFrom(client.call('/v3electionpb.Election/Campaign', of(campaign), token))
    for (const permission of ['Read', 'Write'] as const) {
      for (const [path, request] of methods) {
        const { joined } = await admitToLine()
        const waiting = lastValueFrom(client.call(path, of(request), ann)).catch((error: unknown) => (error as Error).message)
        expect(await Promise.race([joined, waiting])).toBe('joined')
        await root.role('of-ann').grant({ permission, range: root.range({ prefix: 'line/' }) })
        expect(await waiting).toBe('etcdserver: permission denied')
      }
    }
  })

  it('may leave a line after their token has ended', async () => {
    const ann = await tokenOf('ann', cluster.hosts[0]!)
    const client = cluster.clients.get('n1')!
    const { joined } = await admitToLine()
    const waiting = client.call('/v3lockpb.Lock/Lock', of(turns.lockRequest.encode({ name: bytes('line'), lease: 0n })), ann).subscribe()
    await joined
    await root.user('ann').setPassword('pass')
    waiting.unsubscribe()
    expect(await answer(client, '/grpc.health.v1.Health/Check', [healthRequest, healthResponse], { service: '' })).toEqual({ status: 1 })
  })

  it('lose their tokens with their password', async () => {
    const token = await tokenOf('ann', cluster.hosts[1]!)
    const read = () => ask(cluster.urlOf(cluster.leaderId), { path: '/v1/kv/a%2F1', headers: { authorization: `Bearer ${token}` } })
    expect((await read()).status).toBe(200)
    await root.user('ann').setPassword('other')
    expect((await read()).status).toBe(401)
    await expect(clientOf('ann', 'pass').get('a/1').string()).rejects.toThrow('authentication failed')
    expect(await clientOf('ann', 'other').get('a/1').string()).toBe('one')
  })

  it('are gone when root disables them', async () => {
    await root.auth.authDisable()
    expect(await clientOf(undefined, '', cluster.hostOf(cluster.leaderId)).get('secret').string()).toBe('value')
  })
})
