import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import type { Command, CommandCall } from '../../../../cli/command.js'
import { backup } from '../../../../cli/commands/backup.js'
import { compact } from '../../../../cli/commands/compact.js'
import { limits } from '../../../../cli/commands/limits.js'
import { shards } from '../../../../cli/commands/shards.js'
import { status } from '../../../../cli/commands/status.js'
import { verify } from '../../../../cli/commands/verify.js'
import { answers, groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { httpMachines, untilSettled } from './httpMachines.js'

/* The commands of operators, at machines in this process. The tests follow each other. */

const directory = mkdtempSync(join(tmpdir(), 'rxraft-operating-'))
let machines: Awaited<ReturnType<typeof httpMachines>>
let running = ['n1', 'n2', 'n3', 'n4', 'n5']

const rxraft = (command: Command, args: ReadonlyArray<string> = [], options = {}) => {
  const io = { stdout: new PassThrough().resume(), stderr: new PassThrough().resume() }
  const settings = { endpoints: running.map((id) => machines.urls[id]!) }
  return command({ args, options, settings, json: false, io } as unknown as CommandCall)
}
const mapWhen = (holds: (map: ShardMap) => boolean): Promise<ShardMap> =>
  firstValueFrom(machines.servers.find(({ id }) => id === running[0])!.map$.pipe(filter(holds)))
const readiness = (): Promise<number[]> => Promise.all(running.map(async (id) => (await fetch(`${machines.urls[id]}/readyz`)).status))

beforeAll(async () => {
  machines = await httpMachines(running)
  for (const prefix of ['/ü/', '/ü/x/']) await lastValueFrom(machines.servers[0]!.divide(Buffer.from(prefix)))
  await untilSettled(machines.servers)
  for (const key of ['a', '/ü/a', '/ü/x/a'])
    await fetch(`${machines.urls['n1']}/v1/kv/${encodeURIComponent(key)}`, { method: 'PUT', body: '1' })
}, 60_000)

afterAll(async () => {
  await machines.close()
  rmSync(directory, { recursive: true })
})

it('`limits` and `compact --keep` concern all groups, and `compact` with a revision says that it does not', async () => {
  const each = (details: object) => ({ _tag: 'Done', details: { groups: [0, 2, 3].map((group) => ({ group, ...details })) } })
  expect(await rxraft(limits, [], { valueBytes: '5000' })).toMatchObject(each({ valueBytes: 5_000 }))
  expect(await rxraft(compact, ['2'])).toMatchObject({ _tag: 'Done', text: expect.stringContaining('group 0 alone') })
  expect(await rxraft(compact, [], { keep: '1' })).toMatchObject(each({ compactRevision: expect.any(Number) }))
}, 30_000)

it('a group without its majority fails `status` and `backup`, leaves the machines ready, and is recovered', async () => {
  expect(await readiness()).toEqual([200, 200, 200, 200, 200])
  const { groups } = await mapWhen(() => true)
  const [ofRoot, ofInner] = [groups[0]!.wanted, groups[2]!.wanted]
  // The other groups lose one replica at most.
  const pairs = running.flatMap((a) => running.filter((b) => b > a).map((b) => [a, b]))
  const within = (pair: ReadonlyArray<string>, wanted: ReadonlyArray<string>): boolean => pair.every((id) => wanted.includes(id))
  const lost = pairs.find((pair) => within(pair, groups[1]!.wanted) && !within(pair, ofRoot) && !within(pair, ofInner))!
  for (const server of machines.servers) if (lost.includes(server.id)) server.kill()
  running = running.filter((id) => !lost.includes(id))
  await mapWhen((map) => lost.every((id) => !answers(map, id)) && [0, 3].every((group) => running.includes(groupIn(map, group)!.leader!)))

  expect(await rxraft(status)).toMatchObject({ reason: 'NoLeader', message: expect.stringMatching(/^Group 2 .* "\/ü\/" are not served/) })
  expect(await readiness()).toEqual([200, 200, 200])
  const file = join(directory, 'backup')
  // A server gives one backup at a time, and refuses a second one.
  const whole = await rxraft(backup, [`${file}.whole`])
  const partial = await rxraft(backup, [file], { partial: true })
  expect(whole).toMatchObject({ _tag: 'Refused', message: expect.stringContaining('Group 2 (/ü/) gives no backup') })
  const lacking = {
    text: expect.stringContaining('IT LACKS THE KEYS OF GROUP 2'),
    details: { keys: 2, groups: [{}, { missing: true }, {}] },
  }
  expect([partial, await rxraft(verify, [file])]).toMatchObject([lacking, lacking])

  expect(await rxraft(shards, ['recover', '2'])).toMatchObject({ _tag: 'Done', text: expect.stringContaining('WRITES MAY BE LOST') })
  expect(await rxraft(status)).toMatchObject({ _tag: 'Done', details: { groups: [{ keys: 1 }, { keys: 1 }, { keys: 1 }] } })
}, 60_000)

it('an operator logs in while group 0 has no majority, and recovers it', async () => {
  const own = await httpMachines(['n1', 'n2', 'n3', 'n4', 'n5'])
  const post = (id: string, path: string, body: unknown, token?: string): Promise<Response> =>
    fetch(`${own.urls[id]}${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    })
  try {
    const { map$ } = own.servers[0]!
    await untilSettled(own.servers)
    const { groups } = await firstValueFrom(map$)
    const root = { name: 'root', password: 'secret' }
    for (const change of [{ type: 'addUser', ...root }, { type: 'grantRole', user: 'root', role: 'root' }, { type: 'enable' }])
      expect((await post('n1', '/v1/auth', change)).status).toBe(200)
    const lost = groups[0]!.wanted.filter((id) => id !== 'n1').slice(0, 2)
    for (const server of own.servers) if (lost.includes(server.id)) server.kill()
    await firstValueFrom(map$.pipe(filter((map) => lost.every((id) => !answers(map, id)))))
    expect((await post('n1', '/v1/login', { ...root, password: 'wrong' })).status).toBe(401)
    const { token } = (await (await post('n1', '/v1/login', root)).json()) as { readonly token: string }
    expect((await post('n1', '/v1/shards', { recover: { group: 0 } })).status).toBe(401)
    expect(await (await post('n1', '/v1/shards', { recover: { group: 0 } }, token)).text()).toContain('{"done":true}')
    expect([(await post('n1', '/v1/kv/a/append', 1)).status, (await post('n1', '/v1/kv/a/append', 1, token)).status]).toEqual([401, 200])
  } finally {
    await own.close()
  }
}, 60_000)
