import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { filter, firstValueFrom, lastValueFrom, NEVER, type Observable, of, tap, toArray } from 'rxjs'
import { noMembers } from '../../src/raft/state/configuration.js'
import { peersOverHttp } from '../../streams/kv/former/peers/peersOverHttp.js'
import { Connector } from '../../streams/base/http/connector.js'
import { createKvServer } from '../../streams/kv/server/kvServer.js'
import { memoryStorage } from '../../streams/raft/storage/memory/memoryStorage.js'
import { type Answer, httpCluster, type HttpCluster } from '../api/rest/httpCluster.js'

/* Servers of former releases know no `raft.ask`. They are asked over HTTP. */

let cluster: HttpCluster
let leader: string
let follower: string
beforeAll(async () => {
  cluster = await httpCluster({}, { seemsTo: 'BeOfFormerReleases' })
  leader = await cluster.leader()
  follower = ['n1', 'n2', 'n3'].find((id) => id !== leader)!
})
afterAll(() => cluster.close())

const post = (path: string, body = ''): Promise<Answer> => cluster.ask(follower, { method: 'POST', path, body })

describe('a follower among servers of a former release', () => {
  it('writes as ever, and renews leases at the leader', async () => {
    const path = '/v1/leases/00000000000000a1'
    expect((await cluster.ask(follower, { method: 'PUT', path: `${path}?ttlMs=60000` })).status).toBe(200)
    expect(JSON.parse((await post(path)).text)).toEqual({ lease: '00000000000000a1', ttlMs: 60_000 })
  })

  it('shows the figures of all', async () => {
    const leaving = new AbortController()
    const { body } = await fetch(`${cluster.urlOf(follower)}/v1/dashboard`, { signal: leaving.signal })
    const { value } = await body!.pipeThrough(new TextDecoderStream()).getReader().read()
    leaving.abort()
    expect(value!.match(/"role":"(Leader|Follower)"/g)).toHaveLength(3)
  })

  it('has the leader change the members, and tells the stages', async () => {
    const n4 = createKvServer({ id: 'n4', network: cluster.network.join('n4'), storage: memoryStorage(noMembers) })
    n4.start()
    const { status, text } = await post('/v1/members', '{"add":["n4"]}')
    const lines = text.split('\n').filter((line) => line !== '')
    expect([status, JSON.parse(lines.at(-1)!)]).toMatchObject([200, { stage: 'Committed', members: [{}, {}, {}, { id: 'n4' }] }])
    const refused = await post('/v1/members', '{"add":["n4"]}')
    expect([refused.status, JSON.parse(refused.text)]).toMatchObject([409, { error: { tag: 'InvalidChange' }, why: 'AlreadyMember' }])
    expect((await post('/v1/members', '{"remove":["n4"]}')).status).toBe(200)
    n4.kill()
  })

  it('has the leader hand over', async () => {
    const refused = await post('/v1/transfer?to=n9')
    expect([refused.status, JSON.parse(refused.text)]).toMatchObject([400, { error: { tag: 'NotVoter' } }])
    expect(JSON.parse((await post(`/v1/transfer?to=${follower}`)).text)).toMatchObject({ leader: follower })
    await firstValueFrom(cluster.servers.get(follower)!.raft.role$.pipe(filter((role) => role === 'Leader')))
  })
})

/** The other servers seem to answer there. */
const peersOver = (url: string | null, run: object = {}) => {
  const raft = { state$: of({ lastRuns: [{ id: 'n2', run }] }), readIndex: () => NEVER } as never
  return peersOverHttp({ server: { id: 'n1', raft }, connector: new Connector(), addresses: { urlOf: () => url } })
}

describe('if a server of a former release gives no answer', () => {
  const by = { user: null, token: null }
  const asked = async (answer: (req: IncomingMessage, res: ServerResponse) => void): Promise<ReadonlyArray<unknown>> => {
    const server = createServer((req, res) => void req.resume().on('end', () => answer(req, res)))
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const peers = peersOver(url)
    const told: ReadonlyArray<Observable<unknown>> = [
      peers.changeMembers('n2', {}, by)!,
      peers.transfer('n2', null, by)!,
      peers.metrics('n2', null)!,
    ]
    const all = await Promise.all(told.map((one$) => lastValueFrom(one$.pipe(toArray()))))
    server.close()
    return all
  }
  const unknown = { _tag: 'Indeterminate' }

  it.each([
    ['since it has broken off', (req: IncomingMessage) => req.socket.destroy(), unknown],
    ['since it does not know', (_: IncomingMessage, res: ServerResponse) => res.writeHead(504).end(), unknown],
    ['since it does not lead', (_: IncomingMessage, res: ServerResponse) => res.writeHead(421).end(), { _tag: 'NotLeader' }],
    [
      'to this user',
      (_: IncomingMessage, res: ServerResponse) => res.writeHead(403).end(),
      { _tag: 'AuthRefused', reason: 'PermissionDenied' },
    ],
  ])('%s, that is told', async (_, answer, expected) => {
    expect(await asked(answer)).toMatchObject([[expected], [expected], []])
  })

  it.each([
    ['whose address is not known', peersOver(null)],
    ['of this release', peersOver('http://127.0.0.1:1', { answers: true })],
  ])('a server %s is not asked so', (_, peers) => {
    expect([peers.changeMembers('n2', {}, by), peers.transfer('n2', null, by), peers.metrics('n2', null)]).toEqual([null, null, null])
  })
})

describe('servers behind a network that their user wrote', () => {
  const renewing = async (prepare: (cluster: HttpCluster) => void = () => undefined) => {
    const kinds = new Set<string>()
    const own = await httpCluster(
      {},
      { around: (network) => (message$, user) => network(message$.pipe(tap(({ _tag }) => kinds.add(_tag))), user) },
    )
    const leading = await own.leader()
    prepare(own)
    const at = leading === 'n1' ? 'n2' : 'n1'
    const path = '/v1/leases/00000000000000a1'
    while ((await own.ask(at, { method: 'PUT', path: `${path}?ttlMs=60000` })).status === 503);
    const { status } = await own.ask(at, { method: 'POST', path })
    own.close()
    return { status, hasAsked: kinds.has('Ask') }
  }

  it('send it no kind of message that came after bc0cd008', async () => {
    expect(await renewing()).toEqual({ status: 200, hasAsked: false })
  })

  it.each([
    ['do not know', (peers: Record<string, string>, id: string) => Reflect.deleteProperty(peers, id)],
    ['cannot reach', (peers: Record<string, string>, id: string) => (peers[id] = peers[id]!.replace('127.0.0.1', '[::1]'))],
  ])('ask over it if they %s the address of the leader', async (_, change) => {
    expect(await renewing(({ peers }) => Object.keys(peers).forEach((id) => change(peers, id)))).toEqual({ status: 200, hasAsked: true })
  })
})
