import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { httpMachines, untilSettled } from './httpMachines.js'

/* What the comparison (compare/) does not reach: groups and machines that do not answer, and the forms of a watch. */

const machines = ['n1', 'n2', 'n3', 'n4']
let store: Awaited<ReturnType<typeof httpMachines>>
/** A machine without a replica of the shard. */
let outside: string

const ask = (path: string, init?: RequestInit): Promise<Response> => fetch(`${store.urls[outside]}${path}`, init)
const shard = async () => (await firstValueFrom(store.servers[0]!.map$)).groups.find(({ group }) => group === 2)!

beforeAll(async () => {
  store = await httpMachines(machines, { answerTimeoutMs: 3_000 })
  await lastValueFrom(store.servers[0]!.divide('/ü/'))
  await untilSettled(store.servers)
  const { wanted } = await shard()
  outside = machines.find((id) => !wanted.includes(id))!
  for (const key of ['/a', '/ü/1', '/ü/2']) await ask(`/v1/kv/${encodeURIComponent(key)}`, { method: 'PUT', body: 'v' })
}, 60_000)

afterAll(() => store.close())

/** The status of a watch, and its text up to `end`. */
const watched = async (query: string, end: string, headers = {}) => {
  const [response] = (await once(get(`${store.urls[outside]}/v1/watch?${query}`, { headers }), 'response')) as [IncomingMessage]
  let text = ''
  for await (const piece of response) if ((text += String(piece)).includes(end)) break
  return { status: response.statusCode, text }
}

describe('the router behind HTTP', () => {
  it('lists the parts', async () => {
    expect(await (await ask('/v1/parts')).json()).toEqual([{ prefix: expect.stringMatching(/%C3%BC/i), group: 2 }])
  })

  it('goes on with a watch after the id of several groups, and refuses one revision for them', async () => {
    const { text } = await watched('prefix=%2F', '\n\n')
    const id = /^id: (0:\d+,2:\d+)$/m.exec(text)![1]!
    await ask('/v1/kv/%2F%C3%BC%2F3', { method: 'PUT', body: 'v' })
    expect((await watched(`prefix=%2F&from=${id}`, '/ü/3')).text.match(/"key":"[^"]*"/g)).toEqual(['"key":"/ü/3"'])
    expect(await watched('prefix=%2F&from=1000', '}')).toMatchObject({ status: 422, text: expect.stringContaining('CrossShard') })
    expect(await watched('prefix=%2F&from=0:1,x', '}')).toMatchObject({ status: 400 })
    expect(await watched('prefix=%2Fa&from=2:1,0:1', '}')).toMatchObject({ status: 400 })
  })

  it('refuses a bound of revisions for several shards, and names their keys as text', async () => {
    expect(await (await ask('/v1/kv?prefix=%2F&minModRevision=2')).json()).toMatchObject({
      keys: ['/', '/ü/'],
      error: { tag: 'CrossShard', message: expect.stringContaining('"/ü/"') },
    })
  })

  it('gives a client of release 131b461f one group and its parts', async () => {
    expect((await watched('prefix=%2F&from=1000', '}', { accept: 'text/event-stream' })).text).toContain('event: parts')
  })

  it('does not take curl for such a client', async () => {
    const { status } = await watched('prefix=%2F&from=1000', '}', { accept: 'text/event-stream', 'user-agent': 'curl/8' })
    expect(status).toBe(422)
  })

  it('leaves a leader that hangs, or answers in time that it does not know', async () => {
    const leader = (await shard()).leader!
    const hanging = createServer(() => undefined).listen(0, '127.0.0.1')
    await once(hanging, 'listening')
    const url = store.urls[leader]!
    store.urls[leader] = `http://127.0.0.1:${(hanging.address() as AddressInfo).port}`
    const key = '/v1/kv/%2F%C3%BC%2F1'
    const put = { method: 'PUT', body: 'v' }
    const answers = await Promise.all([ask(`${key}?consistency=stale`), ask(key, put), ask(`/groups/2${key}`), ask(`/groups/2${key}`, put)])
    store.urls[leader] = url
    hanging.close().closeAllConnections()
    expect(answers.map(({ status }) => status)).toEqual([200, 504, 503, 504])
  }, 20_000)

  it('serves a shard while group 0 is down, and gives no range without it', async () => {
    for (const machine of store.servers) machine.server(0)?.kill()
    const body = JSON.stringify({ then: [{ type: 'put', key: '/ü/4', text: 'v' }] })
    const answers = await Promise.all([
      ask('/v1/txn', { method: 'POST', body }),
      ask('/v1/kv?prefix=%2F%C3%BC%2F'),
      ask('/v1/kv?prefix=%2F'),
    ])
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 503])
  }, 20_000)
})
