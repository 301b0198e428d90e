import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { EventEmitter, once } from 'node:events'
import { Readable } from 'node:stream'
import { NEVER, of } from 'rxjs'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { onChangeMembers } from '../../../../streams/products/kv/rest/members.js'
import type { Asked } from '../../../../streams/products/kv/rest/route.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { type Answer, errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

let cluster: HttpCluster
let leader: string
let follower: string
beforeAll(async () => {
  cluster = await httpCluster()
  leader = await cluster.leader()
  follower = ['n1', 'n2', 'n3'].find((id) => id !== leader)!
  const n4 = createKvServer({ id: 'n4', network: cluster.network.join('n4'), storage: memoryStorage(noMembers) })
  n4.start()
  cluster.servers.set('n4', n4)
})
afterAll(() => {
  cluster.servers.get('n4')!.kill()
  cluster.close()
})

const change = (id: string, body: unknown): Promise<Answer> =>
  cluster.ask(id, { method: 'POST', path: '/v1/members', body: typeof body === 'string' ? body : JSON.stringify(body) })
const list = async (id: string): Promise<unknown> => JSON.parse((await cluster.ask(id, { path: '/v1/members' })).text)
const linesOf = ({ text }: Answer): ReadonlyArray<{ readonly stage?: string; readonly error?: { readonly tag: string } }> =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as { readonly stage?: string })
const stagesOf = (answer: Answer): ReadonlyArray<string | undefined> => [...new Set(linesOf(answer).map(({ stage }) => stage))]
const named = (ids: ReadonlyArray<string>) => ids.map((id) => expect.objectContaining({ id, votes: true }))
const hostStatus = async (host: string): Promise<number> => (await cluster.ask(follower, { path: '/v1/status', headers: { host } })).status

describe('the members over HTTP', () => {
  it('are the same at every server, and every server says who leads', async () => {
    const expected = { leader, joint: false, members: named(['n1', 'n2', 'n3']) }
    for (const id of ['n1', 'n2', 'n3']) expect(await list(id)).toEqual(expected)
  })

  it.each([
    ['no JSON', 'add n4', 'The body is not JSON'],
    ['no name', { add: ['N 4'] }, 'names must match'],
    ['an address without a port', { add: [{ id: 'n4', peerAddress: { host: 'x' } }] }, 'membership.add: n4'],
    ['no list', { remove: 'n1' }, 'must be a list'],
    ['no object', '7', 'must be an object'],
  ])('a change with %s is 400', async (_, body, message) => {
    const answer = await change(follower, body)
    expect([answer.status, errorOf(answer).tag]).toEqual([400, 'BadRequest'])
    expect(errorOf(answer).message).toContain(message)
  })

  it.each([
    ['that names no server', {}, 'NothingToChange'],
    ['of a stranger', { remove: ['n9'] }, 'NoMember'],
    ['that adds a member', { add: ['n1'] }, 'AlreadyMember'],
  ])('a change %s is 409, at the leader and elsewhere', async (_, body, why) => {
    for (const id of [leader, follower]) {
      const answer = await change(id, body)
      expect([answer.status, JSON.parse(answer.text)]).toEqual([409, expect.objectContaining({ why })])
      expect(errorOf(answer).tag).toBe('InvalidChange')
    }
  })

  it('a path with neither GET nor POST names the methods that it allows', async () => {
    const answer = await cluster.ask(follower, { method: 'PUT', path: '/v1/members' })
    expect([answer.status, answer.headers.allow]).toEqual([405, 'GET, HEAD, POST'])
  })

  it('a change at any server is forwarded to the leader, and its stages come back, a line each', async () => {
    expect(await hostStatus('node4.example')).toBe(403)
    const clientAddress = { host: 'node4.example', port: 7401 }
    const added = await change(follower, { add: [{ id: 'n4', clientAddress }] })
    expect([added.status, added.headers['content-type']]).toEqual([200, 'application/x-ndjson'])
    expect(stagesOf(added)).toEqual(['Added', 'CatchingUp', 'CaughtUp', 'Committed'])
    expect(linesOf(added).at(-1)).toMatchObject({ joint: false, members: named(['n1', 'n2', 'n3', 'n4']) })
    expect(await list(follower)).toMatchObject({ members: [{}, {}, {}, { id: 'n4', clientAddress }] })
  })

  it('a member answers at the address in the configuration, if `peers` does not list it', async () => {
    expect(await hostStatus('node4.example:7401')).toBe(200)
  })

  it('a change that is done skips the stages that it does not need', async () => {
    expect(stagesOf(await change(leader, { remove: ['n4'] }))).toEqual(['Committed'])
    expect(await list(follower)).toMatchObject({ members: named(['n1', 'n2', 'n3']) })
  })
})

it('a long change of members gives a keep-alive each second, while its client reads', async () => {
  const scheduler = new VirtualScheduler()
  const written: string[] = []
  const req = Object.assign(Readable.from([Buffer.from('{"add":["n5"]}')]), { headers: { 'content-length': '14' } })
  const client = Object.assign(new EventEmitter(), {
    writableNeedDrain: false,
    writeHead: () => client.emit('begun'),
    write: (text: string) => written.push(text),
  })
  const context = {
    gateway: { changeMembers: () => of({ _tag: 'Begun', first: { _tag: 'CatchingUp' }, stage$: NEVER }) },
    options: { scheduler, maxBodyBytes: 100, maxBufferedBytes: 100, answerTimeoutMs: 100 },
    buffered: { bytes: 0 },
    counted: { answers: {} },
    users: { userOf: () => undefined },
    closing$: NEVER,
  }
  onChangeMembers({ context, req, res: client } as unknown as Asked)
  await once(client, 'begun')
  scheduler.runUntil(2_000)
  client.writableNeedDrain = true
  scheduler.runUntil(9_000)
  client.emit('close')
  client.writableNeedDrain = false
  scheduler.runUntil(20_000)
  expect(written).toEqual(['\n', '\n'])
})
