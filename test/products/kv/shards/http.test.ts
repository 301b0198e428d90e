import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, type Observable, take, tap, timer, toArray } from 'rxjs'
import { backup } from '../../../../cli/commands/backup.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { httpMachines, untilSettled } from './httpMachines.js'
import { realClock } from '../../../../streams/base/time/clock.js'

const machines = ['n1', 'n2', 'n3', 'n4']
const transport = httpTransport()
let peers: Readonly<Record<string, string>>
let servers: ReadonlyArray<ShardedServer>
let revive: (id: string) => Promise<ShardedServer>
let close: () => Promise<void>

beforeAll(async () => {
  ;({ urls: peers, servers, revive, close } = await httpMachines(machines))
  await lastValueFrom(servers[3]!.divide('/users/'))
  await untilSettled(servers)
}, 30_000)

afterAll(async () => {
  transport.close()
  await close()
})

const key = encodeURIComponent('/users/ada')

describe('a sharded store over HTTP', () => {
  it('finds the group of a key at each machine', async () => {
    const put = await fetch(`${peers['n4']}/v1/kv/${key}`, { method: 'PUT', body: 'hi' })
    expect(put.status).toBe(200)
    for (const id of machines) expect(await (await fetch(`${peers[id]}/v1/kv/${key}`)).text()).toBe('hi')
    expect(await (await fetch(`${peers['n1']}/groups/2/v1/kv/${key}`)).text()).toBe('hi')
    expect((await fetch(`${peers['n1']}/groups/0/v1/kv/${key}`)).status).toBe(409)
    expect((await fetch(`${peers['n1']}/groups/9/v1/kv/a`)).status).toBe(404)
  })

  it('serves the client, from whatever machine it begins', async () => {
    for (const id of machines) {
      const other = createClient({ transport, endpoints: [peers[id]!] })
      await other.put(`/users/${id}`, id)
      await other.put(id, id)
      expect((await other.range('')).items.map((item) => item.key)).toContain(`/users/${id}`)
      other.close()
    }
  })

  it('notifies a watch of all shards what changes', async () => {
    const other = createClient({ transport, endpoints: [peers['n2']!] })
    const events$ = other.watch('') as Observable<{ events: ReadonlyArray<{ item?: { key: string } }> }>
    const heard = new Set<string | undefined>()
    const seen = firstValueFrom(
      events$.pipe(
        tap(({ events }) => heard.add(events[0]?.item?.key)),
        filter(({ events }) => events[0]?.item?.key.includes('new') === true),
        take(2),
        toArray(),
      ),
    )
    // The watch has begun in a shard once it reports a write there.
    for (const probe of ['/users/probe', 'probe']) while (!heard.has(probe)) await other.put(probe, '')
    await other.put('/users/new', '1')
    await other.put('new', '1')
    expect((await seen).map(({ events }) => events[0]!.item!.key).sort()).toEqual(['/users/new', 'new'])
    other.close()
  })

  it('does not say that nothing was done when a machine dies with a write that it was passed', async () => {
    const { leader, replicas } = (await firstValueFrom(servers[0]!.map$)).groups.find(({ group }) => group === 2)!
    const other = machines.find((id) => replicas[id] === undefined)!
    const dying = createServer((req) => req.on('data', () => undefined).on('end', () => req.socket.destroy())).listen(0, '127.0.0.1')
    await once(dying, 'listening')
    const url = peers[leader!]!
    Object.assign(peers, { [leader!]: `http://127.0.0.1:${(dying.address() as AddressInfo).port}` })
    const put = await fetch(`${peers[other]}/v1/kv/${key}`, { method: 'PUT', body: 'hi' })
    const get = await fetch(`${peers[other]}/v1/kv/${key}`)
    Object.assign(peers, { [leader!]: url })
    dying.close()
    expect([put.status, get.status]).toEqual([504, 503])
  })

  it('shows the map as docs/openapi.json has it', async () => {
    const document = JSON.parse(readFileSync(new URL('../../../../docs/openapi.json', import.meta.url), 'utf8')) as object
    const validate = new Ajv2020({ strict: false }).addSchema(document, 'openapi').getSchema('openapi#/components/schemas/Shards')!
    const isValid = validate(await (await fetch(`${peers['n1']}/v1/shards`)).json())
    expect([isValid, validate.errors]).toEqual([true, null])
  })

  it.each<[string, string | Uint8Array<ArrayBuffer>, number, RegExp]>([
    ['shards', '{"move":{"group":1e999,"to":"n1"}}', 409, /whole number/],
    ['shards', '{"move":{"group":1e999,"to":"n1","note":1}}', 409, /whole number/],
    ['shards', '{"recover":{"group":1e999,"note":1}}', 409, /whole number/],
    ['members', '{"remove":["n2"],"forced":true}', 400, /did you mean force/],
    ['shards', '{"join":"n5=host:7501"}', 409, /cannot name a machine/],
    ['shards', '{"join":{"id":"n5","clientAddress":{"host":"a:1","port":1}}}', 409, /is not a host/],
    ['shards', '{"divide":"\\ud800"}', 409, /surrogate/],
    ['shards', Uint8Array.from(Buffer.from('{"divide":"/büro/"}', 'latin1')), 400, /UTF-8/],
    ['shards', '{"drain":"n1","leave":"n2"}', 400, /one action/],
    ['members', '{"add":["n5","constructor"]}', 409, /cannot name a machine/],
    ['members', '{"move":[{"id":"n1","clientAddress":{"host":"[","port":1}}]}', 400, /is not a host/],
  ])('refuses a bad body for /v1/%s, and changes nothing: %s', async (path, body, status, says) => {
    const { epoch } = await firstValueFrom(servers[0]!.map$)
    const answer = await fetch(`${peers['n1']}/v1/${path}`, { method: 'POST', body })
    expect([answer.status, await answer.text()]).toEqual([status, expect.stringMatching(says)])
    expect(await firstValueFrom(servers[0]!.map$)).toMatchObject({ epoch })
  })

  it('does not propose what it does not know of a body', async () => {
    const body = `{"join":{"id":"n1","note":${'['.repeat(1e5)}${']'.repeat(1e5)}}}`
    expect(await (await fetch(`${peers['n1']}/v1/shards`, { method: 'POST', body })).text()).toMatch(/"done":true/)
  })

  it('keeps every group complete', async () => {
    const map = await firstValueFrom(servers[0]!.map$)
    expect(map.groups.every(isComplete)).toBe(true)
  })

  it('finds the group of a key at a machine that has not read its map yet', async () => {
    const { groups } = await firstValueFrom(servers[0]!.map$)
    const id = machines.find((one) => groups.every(({ leader }) => leader !== one))!
    const server = await revive(id)
    const asked = fetch(`${peers[id]}/v1/kv/${key}`, { method: 'PUT', body: 'hi' })
    // Our own client goes on to the next machine.
    for (const group of ['', '/groups/2']) {
      const batch = { method: 'POST', headers: { 'content-type': 'application/octet-stream' }, signal: AbortSignal.timeout(2_000) }
      expect((await fetch(`${peers[id]}${group}/v1/batch`, batch)).status).toBe(421)
    }
    server.start()
    expect((await asked).status).toBe(200)
  }, 15_000)

  it('answers at once what waits at a replica that leaves the machine', async () => {
    const [last, ...others] = servers.filter((one) => one.server(2) !== undefined)
    const waiting = last!.server(2)!
    for (const one of others) one.server(2)!.kill()
    await firstValueFrom(waiting.raft.leader$.pipe(filter((leader) => leader === null)))
    const asked = fetch(`${peers[last!.id]}/groups/2/v1/kv/${key}`, { method: 'PUT', body: 'hi' })
    await Promise.race([asked, firstValueFrom(timer(500, realClock))])
    waiting.kill()
    const answer = await asked
    expect(answer.status).toBe(503)
    expect(Number(/(\d+) ms/.exec(await answer.text())![1])).toBeLessThan(5_000)
  }, 15_000)
})

it('a machine that cannot read its map does not say that a group does not exist, so a backup asks the next one', async () => {
  const own = await httpMachines(machines, { leaderWaitMs: 200 })
  const folder = await mkdtemp(join(tmpdir(), 'rxraft-backup-'))
  try {
    await lastValueFrom(own.servers[0]!.divide('/users/'))
    await untilSettled(own.servers)
    const { groups } = await firstValueFrom(own.servers[0]!.map$)
    const id = machines.find((one) => groups.every(({ leader }) => leader !== one))!
    await own.revive(id)
    const settings = { endpoints: [id, ...machines].map((one) => own.urls[one]!) }
    const call = { args: [join(folder, 'file')], settings, options: {}, json: false, io: undefined as never }
    expect(await backup(call)).toMatchObject({ _tag: 'Done' })
    for (const path of ['/v1/backup', '/v1/kv/a', '/v1/members', '/'])
      expect([path, (await fetch(`${own.urls[id]}/groups/2${path}`)).status]).toEqual([path, 503])
  } finally {
    await own.close()
    await rm(folder, { recursive: true })
  }
}, 60_000)
