import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { filter, firstValueFrom, lastValueFrom, Subscription } from 'rxjs'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import type { EtcdListening } from '../../../../streams/products/kv/etcd/kvEtcd.js'
import { shardEtcd } from '../../../../streams/products/kv/etcd/shardEtcd.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { httpMachines } from '../shards/httpMachines.js'

/* The members of a store that may get shards. Its map names them, so each door changes the map, or refuses. */

const machines = ['n1', 'n2', 'n3', 'n4']
const subscription = new Subscription()
let urls: Readonly<Record<string, string>>
let servers: ReadonlyArray<ShardedServer>
let close: () => Promise<void>

beforeAll(async () => {
  ;({ urls, servers, close } = await httpMachines(machines))
  // Group 0 leaves n4.
  await firstValueFrom(servers[3]!.servers$.pipe(filter((here) => !here.has(0))))
  // Its leader is the one that the map prefers.
  await firstValueFrom(servers[0]!.map$.pipe(filter(({ groups: [root] }) => isComplete(root!) && root!.leader === root!.preferredLeader)))
}, 30_000)
afterAll(async () => {
  subscription.unsubscribe()
  await close()
})

const ask = async (id: string, path: string, body?: unknown) => {
  const answer = await fetch(`${urls[id]}${path}`, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) })
  const lines = (await answer.text()).split('\n').filter((line) => line !== '')
  return { status: answer.status, lines: lines.map((line) => JSON.parse(line) as Record<string, unknown>) }
}
const named = (ids: ReadonlyArray<string>) => ids.map((id) => expect.objectContaining({ id }))
const refusal = (says: string) => ({
  status: 409,
  lines: [{ error: { tag: 'NotRearranged', message: expect.stringContaining(says) } }],
})

describe('the members of a sharded store', () => {
  it.each(machines)('are its machines, as %s lists them', async (id) => {
    expect(await ask(id, '/v1/members')).toMatchObject({ status: 200, lines: [{ members: named(machines) }] })
  })

  it.each(machines)('are ready, with and without group 0: %s', async (id) => {
    // A follower may not know yet that the history has begun.
    while ((await ask(id, '/readyz')).status !== 200);
    expect(await ask(id, '/v1/status')).toMatchObject({
      status: 200,
      lines: [{ id, group: id === 'n4' ? 1 : 0, leader: expect.any(String) }],
    })
  })

  it.each(machines)('have metrics of all groups on %s, with each name once', async (id) => {
    const text = await (await fetch(`${urls[id]}/metrics`)).text()
    const names = [...text.matchAll(/^# HELP (\S+)/gm)].map(([, name]) => name)
    expect(new Set(names).size).toBe(names.length)
    const groups = [...text.matchAll(/^rxraft_has_leader(?:{group="(\d+)"})? 1$/gm)].map(([, group]) => Number(group ?? 0))
    expect(groups.sort()).toEqual(id === 'n4' ? [1] : [0, 1])
  })

  it.each(['/groups/0/v1/members', '/groups/0/v1/transfer', '/v1/transfer'])(
    'do not change by POST %s, which the map would undo',
    async (path) => {
      expect(await ask('n1', path, { remove: ['n2'] })).toMatchObject(refusal('rxraft shards'))
    },
  )

  it('do not change by a client of etcd', async () => {
    const groups = (await firstValueFrom(servers[0]!.map$)).groups
    const leader = servers.find(({ id }) => id === groups[0]!.leader)!
    const { host, port } = await new Promise<EtcdListening>((resolve) =>
      subscription.add(
        shardEtcd({ groups: leader, prefix: '', port: 0, peers: urls }).subscribe((listening) => listening && resolve(listening)),
      ),
    )
    const call = async (path: string, body: unknown) => {
      const answer = await fetch(`http://${host}:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
      return (await answer.json()) as { readonly members?: ReadonlyArray<{ readonly ID: string; readonly name: string }> }
    }
    const { members = [] } = await call('cluster/member/list', {})
    const { ID } = members.find(({ name }) => name !== leader.id)!
    for (const [path, body] of [
      ['cluster/member/add', { peerURLs: ['http://n9@127.0.0.1:1'] }],
      ['cluster/member/remove', { ID }],
      ['maintenance/transfer-leadership', { targetID: ID }],
    ] as const)
      expect(await call(path, body)).toMatchObject({ code: 9, message: expect.stringContaining('rxraft shards') })
  })

  it('send a client on if one does not take requests of the others', async () => {
    const { leader } = (await firstValueFrom(servers[0]!.map$)).groups[0]!
    const strict = createServer((_, res) => res.writeHead(403, { 'rxraft-uncertified': 'true' }).end()).listen(0, '127.0.0.1')
    await once(strict, 'listening')
    const url = urls[leader!]!
    const strictUrl = `http://127.0.0.1:${(strict.address() as AddressInfo).port}`
    Object.assign(urls, { [leader!]: strictUrl })
    const answer = await fetch(`${urls['n4']}/v1/kv/a`)
    Object.assign(urls, { [leader!]: url })
    strict.close()
    expect([answer.status, answer.headers.get('rxraft-leader')]).toEqual([421, strictUrl])
  })

  it('leave and come back', async () => {
    expect(await ask('n1', '/v1/members', { promote: ['n4'] })).toMatchObject(refusal('add and remove machines'))
    expect(await ask('n1', '/v1/members', { remove: ['n9'] })).toMatchObject(refusal('no machine n9'))
    const left = await ask('n4', '/v1/members', { remove: ['n1'] })
    expect(left).toMatchObject({ status: 200, lines: expect.arrayContaining([{ stage: 'Left', group: 0, machine: 'n1' }]) })
    expect(left.lines.at(-1)).toMatchObject({ stage: 'Committed', members: named(['n2', 'n3', 'n4']) })
    const back = await ask('n2', '/v1/members', { add: ['n1'] })
    expect(back.lines.at(-1)).toMatchObject({ stage: 'Committed', members: expect.arrayContaining(named(machines)) })
    // Another server of group 0 answers for n1 now.
    await lastValueFrom(servers[1]!.drain(machines.find((id) => id !== 'n1' && servers[Number(id[1]) - 1]!.server(0) !== undefined)!))
    await firstValueFrom(servers[0]!.servers$.pipe(filter((here) => here.has(0))))
    while ((await ask('n1', '/v1/status')).status !== 200);
    while ((await ask('n1', '/readyz')).status !== 200);
  })
})
