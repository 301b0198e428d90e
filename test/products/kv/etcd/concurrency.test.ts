import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { filter, firstValueFrom, map, ReplaySubject, take, toArray } from 'rxjs'
import { key, withPrefix } from '../../../../src/products/service/key.js'
import { range } from '../../../../src/products/kv/query.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { leaseGrantRequest, leaseGrantResponse } from '../../../../streams/products/kv/etcd/messages/lease.js'
import { headerResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import * as turns from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import type { MessageOf } from '../../../../streams/products/kv/etcd/protobuf.js'
import { healthRequest, healthResponse } from '../../../../streams/products/kv/etcd/services/health.js'
import type { Held } from '../../../../streams/products/kv/client/waitQueue.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import { bytes } from '../../../harnesses/etcdCompare/draw.js'
import { answer, type EtcdCluster, etcdCluster, responses } from './etcdCluster.js'

let cluster: EtcdCluster
beforeAll(async () => {
  cluster = await etcdCluster()
  await cluster.leader()
  for (const id of [1n, 2n])
    await answer(at('n1'), '/etcdserverpb.Lease/LeaseGrant', [leaseGrantRequest, leaseGrantResponse], { id, ttl: 60 })
})
afterAll(() => cluster.close())

const at = (id: string) => cluster.clients.get(id)!
const name = bytes('jobs')
const lockCodecs = [turns.lockRequest, turns.lockResponse] as const
const unlock = (held: string) => answer(at('n1'), '/v3lockpb.Lock/Unlock', [turns.unlockRequest, headerResponse], { key: bytes(held) })
/** Emits when so many stand in the line, as `n1` knows it. */
const inLine = (count: number) => firstValueFrom(cluster.servers.get('n1')!.store$.pipe(filter((store) => countOf(store) === count)))
const countOf = (store: KvStore): number => {
  const ranged = range(store, withPrefix(key('jobs/')))
  return either.isRight(ranged) ? ranged.right.kvs.length : 0
}

const elected = [turns.campaignRequest, turns.campaignResponse] as const
const campaign = (lease: bigint, value: string) =>
  answer(at('n2'), '/v3electionpb.Election/Campaign', elected, { name, lease, value: bytes(value) })
const leader = () => answer(at('n3'), '/v3electionpb.Election/Leader', [turns.leaderRequest, turns.leaderResponse], { name })

describe('the services Lock and Election', () => {
  it('a lock passes from a client of etcd to one of ours, and back', async () => {
    const transport = httpTransport()
    const client = createClient({ transport, endpoints: Object.values(cluster.peers) })
    expect(await answer(at('n1'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 1n })).toMatchObject({ key: bytes('jobs/1') })
    const ours$ = new ReplaySubject<Held>(1)
    const ours = client.lock('jobs').subscribe(ours$)
    await inLine(2)
    const theirs = answer(at('n3'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 2n })
    await inLine(3)
    await unlock('jobs/1')
    expect((await firstValueFrom(ours$)).key).toMatch(/^jobs\//)
    ours.unsubscribe()
    expect(await theirs).toMatchObject({ key: bytes('jobs/2') })
    await unlock('jobs/2')
    client.close()
    transport.close()
  })

  it('a client that gives up leaves the line', async () => {
    await answer(at('n1'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 1n })
    const waiting = responses(at('n1'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 2n }).subscribe()
    await inLine(2)
    waiting.unsubscribe()
    expect(countOf(await inLine(1))).toBe(1)
    await unlock('jobs/1')
  })

  it('a lock needs a lease that is there, or none', async () => {
    expect(await answer(at('n1'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 9n })).toBe('etcdserver: requested lease not found')
    const own = (await answer(at('n1'), '/v3lockpb.Lock/Lock', lockCodecs, { name, lease: 0n })) as MessageOf<typeof turns.lockResponse>
    await unlock(Buffer.from(own.key).toString())
  })

  it('an election has one leader after the other, and reports each value', async () => {
    expect(await leader()).toBe('election: no leader')
    const observed$ = responses(at('n3'), '/v3electionpb.Election/Observe', [turns.leaderRequest, turns.leaderResponse], { name })
    const seen = firstValueFrom(
      observed$.pipe(
        map(({ kv }) => Buffer.from(kv!.value).toString()),
        take(3),
        toArray(),
      ),
    )
    const first = (await campaign(1n, 'a')) as MessageOf<typeof turns.campaignResponse>
    expect(first.leader).toMatchObject({ name, key: bytes('jobs/1'), lease: 1n })
    const second = campaign(2n, 'b')
    await inLine(2)
    const proclaimed = { leader: first.leader, value: bytes('c') }
    const proclaim = () => answer(at('n1'), '/v3electionpb.Election/Proclaim', [turns.proclaimRequest, headerResponse], proclaimed)
    expect(await proclaim()).toMatchObject({ header: {} })
    expect(await leader()).toMatchObject({ kv: { value: bytes('c'), lease: 1n } })
    const resigned = await answer(at('n1'), '/v3electionpb.Election/Resign', [turns.resignRequest, headerResponse], {
      leader: first.leader,
    })
    expect(resigned).toMatchObject({ header: { revision: expect.any(Number) } })
    expect(await second).toMatchObject({ leader: { key: bytes('jobs/2') } })
    expect(await proclaim()).toBe('election: not leader')
    expect(await seen).toEqual(['a', 'c', 'b'])
  })
})

describe("gRPC's service Health", () => {
  const codecs = [healthRequest, healthResponse] as const

  it('says that a server with a leader serves', async () => {
    expect(await answer(at('n1'), '/grpc.health.v1.Health/Check', codecs, { service: '' })).toEqual({ status: 1 })
    expect(await answer(at('n1'), '/grpc.health.v1.Health/Check', codecs, { service: 'x' })).toBe('unknown service')
    expect(await firstValueFrom(responses(at('n1'), '/grpc.health.v1.Health/Watch', codecs, { service: 'x' }))).toEqual({ status: 3 })
  })
})
