import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { httpMachines, untilSettled } from './httpMachines.js'

/* Users of group 0, as they count at every path of every machine. With four machines, one has no replica of group 0. */

const machines = ['n1', 'n2', 'n3', 'n4']
let urls: Readonly<Record<string, string>>
let close: () => Promise<void>
let tokens: Readonly<Record<'root' | 'ann', string>>

const ask = async (id: string, method: string, path: string, body?: unknown, token?: string) => {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const sent = typeof body === 'string' ? body : JSON.stringify(body)
  const answer = await fetch(`${urls[id]}${path}`, { method, headers, ...(body !== undefined && { body: sent }) })
  return { status: answer.status, text: await answer.text() }
}
const tokenOf = async (id: string, name: string): Promise<string> => {
  const { text } = await ask(id, 'POST', '/v1/login', { name, password: 'secret' })
  return (JSON.parse(text) as { readonly token: string }).token
}

beforeAll(async () => {
  const begun = await httpMachines(machines)
  ;({ urls, close } = begun)
  await lastValueFrom(begun.servers[3]!.divide('/users/'))
  await untilSettled(begun.servers)
  const changes = [
    { type: 'addUser', name: 'root', password: 'secret' },
    { type: 'grantRole', user: 'root', role: 'root' },
    { type: 'addUser', name: 'ann', password: 'secret' },
    { type: 'addRole', name: 'reader' },
    { type: 'grantPermission', role: 'reader', may: 'read', prefix: '/users/' },
    { type: 'grantRole', user: 'ann', role: 'reader' },
    { type: 'enable' },
  ]
  // Each machine takes them, whatever groups it has.
  const answers: number[] = []
  for (const [i, change] of changes.entries()) answers.push((await ask(machines[i % 4]!, 'POST', '/v1/auth', change)).status)
  if (answers.some((status) => status !== 200)) throw new Error(`changes of users were answered with ${answers.join(', ')}`)
  tokens = { root: await tokenOf('n1', 'root'), ann: await tokenOf('n4', 'ann') }
}, 60_000)

afterAll(() => close())

const key = encodeURIComponent('/users/ada')

describe.each(machines)('at %s', (id) => {
  it.each([
    ['PUT', `/v1/kv/${key}`, 'x'],
    ['GET', `/v1/kv/${key}`, undefined],
    ['PUT', `/groups/2/v1/kv/${key}`, 'x'],
    ['GET', '/groups/2/v1/kv?prefix=/users/&consistency=stale', undefined],
    ['GET', '/groups/2/v1/watch?prefix=/users/', undefined],
    ['GET', '/groups/2/v1/backup', undefined],
    ['PUT', '/v1/kv/a', 'x'],
    ['GET', '/v1/shards', undefined],
    ['POST', '/v1/shards', { drain: 'n2' }],
    ['POST', '/v1/members', { remove: ['n2'] }],
    ['POST', '/groups/2/v1/members', { remove: ['n2'] }],
    ['GET', '/v1/status', undefined],
  ])('refuses %s %s without a token', async (method, path, body) => {
    expect(await ask(id, method, path, body)).toMatchObject({ status: 401 })
  })

  it('a user may do what its roles say, and only root may move replicas', async () => {
    expect(await ask(id, 'PUT', `/v1/kv/${key}`, 'x', tokens.root)).toMatchObject({ status: 200 })
    expect(await ask(id, 'GET', `/v1/kv/${key}`, undefined, tokens.ann)).toEqual({ status: 200, text: 'x' })
    expect(await ask(id, 'PUT', `/v1/kv/${key}`, 'y', tokens.ann)).toMatchObject({ status: 403 })
    expect(await ask(id, 'POST', '/v1/shards', { join: 'n2' }, tokens.ann)).toMatchObject({ status: 403 })
    expect(await ask(id, 'POST', '/v1/shards', { join: 'n2' }, tokens.root)).toMatchObject({ status: 200 })
    expect(await ask(id, 'GET', '/v1/shards', undefined, tokens.ann)).toMatchObject({ status: 200 })
  })
})
