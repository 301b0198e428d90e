import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { idOf } from '../../../../streams/products/kv/etcd/context.js'
import {
  memberAddRequest,
  memberAddResponse,
  memberListRequest,
  memberRequest,
  membersResponse,
  memberUpdateRequest,
} from '../../../../streams/products/kv/etcd/messages/cluster.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { answer, type EtcdCluster, etcdCluster } from './etcdCluster.js'

let cluster: EtcdCluster
let follower: string
let server: KvServer
beforeAll(async () => {
  cluster = await etcdCluster()
  const leader = await cluster.leader()
  follower = ['n1', 'n2', 'n3'].find((id) => id !== leader)!
  server = createKvServer({ id: 'n4', network: cluster.network.join('n4'), storage: memoryStorage(noMembers) })
})
afterAll(() => {
  server.kill()
  cluster.close()
})

const at = () => cluster.clients.get(follower)!
const list = () => answer(at(), '/etcdserverpb.Cluster/MemberList', [memberListRequest, membersResponse], { linearizable: true })
const add = (peerUrls: ReadonlyArray<string>, isLearner: boolean) =>
  answer(at(), '/etcdserverpb.Cluster/MemberAdd', [memberAddRequest, memberAddResponse], { peerUrls, isLearner })
const promote = (name: string) => answer(at(), '/etcdserverpb.Cluster/MemberPromote', [memberRequest, membersResponse], { id: idOf(name) })
const remove = (name: string) => answer(at(), '/etcdserverpb.Cluster/MemberRemove', [memberRequest, membersResponse], { id: idOf(name) })
const update = (name: string, peerUrls: ReadonlyArray<string>) =>
  answer(at(), '/etcdserverpb.Cluster/MemberUpdate', [memberUpdateRequest, membersResponse], { id: idOf(name), peerUrls })

const url = 'http://10.0.0.4:7501'

describe('the members, for clients of etcd at a follower,', () => {
  it('are listed with the addresses for clients', async () => {
    const known: Readonly<Record<string, ReadonlyArray<string>>> = {
      [follower]: [`http://${cluster.hostOf(follower)}`],
      n1: ['http://10.0.0.1:2379'],
    }
    const members = ['n1', 'n2', 'n3'].map((name) => ({ name, clientUrls: known[name] ?? [], isLearner: false }))
    expect(await list()).toMatchObject({ members })
  })

  it('grow by a learner, which votes when it is promoted, and shrink', async () => {
    const n4 = { id: idOf('n4'), name: 'n4', peerUrls: [url], isLearner: true }
    expect(await add(['http://n4@10.0.0.4:7501?client=7401'], true)).toMatchObject({ member: n4, members: [{}, {}, {}, n4] })
    expect(await list()).toMatchObject({ members: [{}, {}, {}, n4] })
    server.start()
    expect(await promote('n4')).toMatchObject({ members: [{}, {}, {}, { name: 'n4', isLearner: false }] })
    expect(await list()).toMatchObject({ members: [{}, {}, {}, { name: 'n4', isLearner: false }] })
    expect(await remove('n4')).toMatchObject({ members: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }] })
    expect(await list()).toMatchObject({ members: { length: 3 } })
  })

  it('a learner that lacks a part of the log is not promoted', async () => {
    expect(await add(['http://n5@10.0.0.4:7501'], true)).toMatchObject({ member: { name: 'n5' } })
    expect(await promote('n5')).toBe('etcdserver: can only promote a learner member which is in sync with leader')
  })

  it('refuse what etcd refuses, in its words', async () => {
    expect(await add(['http://n1@10.0.0.9:7501'], false)).toBe('etcdserver: member ID already exist')
    expect(await add(['http://n6@10.0.0.4:7501'], false)).toBe('etcdserver: Peer URLs already exists')
    for (const invalid of ['nonsense', 'ftp://n6@10.0.0.6:7501'])
      expect(await add([invalid], false)).toBe('etcdserver: given member URLs are invalid')
    expect(await add(['http://n6@10.0.0.6:7501?client=http'], false)).toBe('etcdserver: given member URLs are invalid')
    expect(await add([url], false)).toBe('name the new server in its URL, as in http://n4@10.0.0.4:7501?client=7401')
    expect(await promote('n1')).toBe('etcdserver: can only promote a learner member')
    expect([await promote('n9'), await remove('n9'), await update('n9', [])]).toEqual(Array(3).fill('etcdserver: member not found'))
    expect(await update('n5', ['http://10.0.0.9:7501'])).toContain('n5 keeps its address')
  })
})
