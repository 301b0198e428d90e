import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { BehaviorSubject, filter, firstValueFrom, lastValueFrom, map, Subscription } from 'rxjs'
import type { EtcdListening } from '../../../../streams/products/kv/etcd/kvEtcd.js'
import { shardEtcd } from '../../../../streams/products/kv/etcd/shardEtcd.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { httpMachines, untilSettled } from './httpMachines.js'

/* A shard as an etcd of its own, as Kubernetes uses one for its events (--etcd-servers-overrides). */

const machines = ['n1', 'n2', 'n3', 'n4']
const prefix = '/registry/events/'
const subscription = new Subscription()
const ports = new BehaviorSubject<Readonly<Record<string, EtcdListening | null>>>({})
let urls: Readonly<Record<string, string>>
let servers: ReadonlyArray<ShardedServer>
let close: () => Promise<void>

beforeAll(async () => {
  ;({ urls, servers, close } = await httpMachines(machines))
  await lastValueFrom(servers[0]!.divide(prefix))
  await untilSettled(servers)
  for (const groups of servers) {
    const served$ = shardEtcd({ groups, prefix, port: 0, peers: urls })
    subscription.add(served$.subscribe((listening) => ports.next({ ...ports.value, [groups.id]: listening })))
  }
  await servedBy(3)
}, 60_000)

afterAll(async () => {
  subscription.unsubscribe()
  await close()
})

/** The machines that serve the shard, once they are so many. */
const servedBy = (count: number): Promise<ReadonlyArray<string>> =>
  firstValueFrom(
    ports.pipe(
      map((all) => Object.keys(all).filter((id) => all[id] !== null)),
      filter((ids) => ids.length === count && Object.keys(ports.value).length === machines.length),
    ),
  )

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const ask = async (id: string, path: string, body: unknown): Promise<Record<string, unknown>> => {
  const { host, port } = ports.value[id]!
  const answer = await fetch(`http://${host}:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
  return (await answer.json()) as Record<string, unknown>
}

describe('a shard at a port of its own', () => {
  it('takes what Kubernetes does there: events, a check of health, and the turn to compact', async () => {
    const [first, second] = await servedBy(3)
    const event = { key: base64(`${prefix}default/a`), value: base64('1') }
    // The start and the switch of its division have the revisions 3 and 4.
    expect(await ask(first!, 'kv/put', event)).toMatchObject({ header: { revision: '5' } })
    expect(await ask(second!, 'kv/range', { key: base64(prefix), range_end: base64('/registry/events0') })).toMatchObject({ count: '1' })
    expect(await ask(second!, 'kv/range', { key: base64('/registry/health') })).not.toHaveProperty('error')
    const turn = { key: base64('compact_rev_key'), value: base64('2') }
    const compacting = {
      compare: [{ key: turn.key, target: 'VERSION', result: 'EQUAL', version: '0' }],
      success: [{ request_put: turn }],
      failure: [{ request_range: { key: turn.key } }],
    }
    expect(await ask(first!, 'kv/txn', compacting)).toMatchObject({ succeeded: true })
    expect(await ask(second!, 'kv/txn', compacting)).toMatchObject({ responses: [{ response_range: { kvs: [{ version: '1' }] } }] })
  })

  it('keeps to itself what is not in the shard, and gives the rest to all clients', async () => {
    expect((await fetch(`${urls['n4']}/v1/kv/compact_rev_key`)).status).toBe(404)
    expect(await (await fetch(`${urls['n4']}/v1/kv/${encodeURIComponent(`${prefix}default/a`)}`)).text()).toBe('1')
  })

  it('leaves users to group 0, and members to the map', async () => {
    const [first] = await servedBy(3)
    expect(await ask(first!, 'auth/user/add', { name: 'ann', password: 'x' })).toMatchObject({
      message: expect.stringContaining('Group 0 holds the users'),
    })
    expect(await ask(first!, 'cluster/member/add', { peerURLs: ['http://n9@127.0.0.1:1'] })).toMatchObject({
      message: expect.stringContaining('rxraft shards'),
    })
    expect((await ask(first!, 'cluster/member/list', {}))['members']).toHaveLength(3)
  })

  it('is served where its replicas are', async () => {
    const before = await servedBy(3)
    const to = machines.find((id) => !before.includes(id))!
    await lastValueFrom(servers[0]!.move({ group: 2, from: before[0]!, to }))
    const moved$ = ports.pipe(filter((all) => all[before[0]!] === null && all[to] !== null))
    await firstValueFrom(moved$)
    expect(await ask(to, 'kv/range', { key: base64(`${prefix}default/a`) })).toMatchObject({ count: '1' })
  })

  it('cancels a watch whose keys go to another group', async () => {
    const inner = `${prefix}inner/`
    const [id] = await servedBy(3)
    const { host, port } = ports.value[id!]!
    const body = JSON.stringify({ create_request: { key: base64(`${inner}a`) } })
    const watch = await fetch(`http://${host}:${port}/v3/watch`, { method: 'POST', body })
    await ask(id!, 'kv/put', { key: base64(`${inner}a`), value: base64('1') })
    await lastValueFrom(servers[0]!.divide(inner))
    let told = ''
    for await (const piece of watch.body as AsyncIterable<Uint8Array>)
      if ((told += Buffer.from(piece).toString()).includes('canceled')) break
    expect(told).toMatch(/created[^]*events[^]*"canceled":true.*Group 3 holds/)
  }, 30_000)
})
