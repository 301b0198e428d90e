import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Etcd3 } from 'etcd3'
import { Subscription } from 'rxjs'
import { etcdCluster } from './etcdCluster.js'
import { listen } from './listen.js'

/*
 * The client of etcd for Node, as its users have it, against three servers. Two of them are followers, which pass
 * writes on to the leader.
 */

let cluster: Awaited<ReturnType<typeof etcdCluster>>
let client: Etcd3

beforeAll(async () => {
  cluster = await etcdCluster()
  client = new Etcd3({ hosts: [...cluster.hosts] })
})

afterAll(() => {
  client.close()
  cluster.close()
})

describe('the client etcd3', () => {
  it('writes, reads and deletes', async () => {
    await client.put('kv/a').value('1')
    await client.put('kv/b').value('2')
    expect(await client.get('kv/a').string()).toBe('1')
    expect(await client.getAll().prefix('kv/').sort('Key', 'Descend').keys()).toEqual(['kv/b', 'kv/a'])
    expect((await client.delete().prefix('kv/')).deleted).toBe('2')
    expect(await client.get('kv/a').string()).toBeNull()
  })

  it('writes at a follower that cannot reach its leader over HTTP', async () => {
    const [, follower] = [...cluster.servers].find(([id]) => id !== cluster.leaderId)!
    const listening = new Subscription()
    const { port } = await listen({ server: follower, port: 0, peers: {} }, listening)
    const near = new Etcd3({ hosts: `127.0.0.1:${port}` })
    await near.put('near').value('1')
    expect(await client.get('near').string()).toBe('1')
    near.close()
    listening.unsubscribe()
  })

  it('watches', async () => {
    const watcher = await client.watch().prefix('watched/').create()
    const seen: string[] = []
    const isDeleted = new Promise<void>((resolve) => {
      watcher.on('put', ({ key, value }) => seen.push(`${String(key)}=${String(value)}`))
      watcher.on('delete', () => resolve())
    })
    await client.put('watched/a').value('1')
    await client.put('watched/b').value('2')
    await client.delete().key('watched/a')
    await isDeleted
    expect(seen).toEqual(['watched/a=1', 'watched/b=2'])
    await watcher.cancel()
  })

  it('has transactions', async () => {
    await client.put('door').value('open')
    const close = () => client.if('door', 'Value', '==', 'open').then(client.put('door').value('closed')).else(client.get('door')).commit()
    expect([(await close()).succeeded, (await close()).succeeded]).toEqual([true, false])
    const counted = client.stm().transact(async (tx) => {
      const count = (await tx.get('count').number()) ?? 0
      await tx.put('count').value(count + 1)
      return count + 1
    })
    expect([await counted, await client.get('count').number()]).toEqual([1, 1])
  })

  it('has leases: the keys go with them', async () => {
    const lease = client.lease(60)
    await lease.put('leased').value('1')
    expect(await client.get('leased').string()).toBe('1')
    await lease.revoke()
    expect(await client.get('leased').string()).toBeNull()
  })

  it('has locks and elections', async () => {
    const lock = client.lock('lock').ttl(60)
    await lock.acquire()
    await expect(client.lock('lock').acquire()).rejects.toThrow('Failed to acquire a lock on lock')
    await lock.release()
    const election = client.election('election', 60)
    const campaign = election.campaign('me')
    await new Promise((resolve) => campaign.once('elected', () => resolve(null)))
    expect(await election.leader()).toBe('me')
    await campaign.resign()
  })

  it('keeps to a namespace', async () => {
    const inside = client.namespace('app/')
    await inside.put('a').value('1')
    expect(await inside.getAll().strings()).toEqual({ a: '1' })
    expect(await client.get('app/a').string()).toBe('1')
  })

  it('gets errors in the words of etcd', async () => {
    await expect(client.put('').value('1')).rejects.toThrow('etcdserver: key is not provided')
    await expect(client.put('a').value('1').lease(12345)).rejects.toThrow('etcdserver: requested lease not found')
    await expect(client.get('a').revision(1_000_000)).rejects.toThrow('etcdserver: mvcc: required revision is a future revision')
    await expect(client.auth.authEnable()).rejects.toThrow('etcdserver: root user does not exist')
  })
})
