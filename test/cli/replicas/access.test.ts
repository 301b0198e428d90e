import { afterAll, describe, expect, it } from '@jest/globals'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { certify, newAuthority } from '../../../cli/certificates/certificate.js'
import { framesOf } from '../../../streams/replica/admin/frames.js'
import { adminFrame } from '../../../streams/replica/admin/protocol.js'
import { maxCallers } from '../../../streams/replica/admin/serve.js'
import { frameOf, frameType } from '../../../streams/network/tcp/frame.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())

const day = (n: number): Date => new Date(Date.now() + n * 86_400_000)
const valid = { from: day(-1), until: day(1) }
const [authority, foreign] = [await newAuthority('own', valid), await newAuthority('own', valid)]
let files = 0
const file = (text: string): string => site.file(`file-${files++}`, text)

/** Each has the subject n1, which must not count. */
const holder = async (proves: ReadonlyArray<string>, by = authority, validity = valid) => {
  const tls = { ca: authority.cert, ...(await certify(by, { name: 'n1', proves }, validity)) }
  return { tls, env: { RXRAFT_CA: file(tls.ca), RXRAFT_CERT: file(tls.cert), RXRAFT_KEY: file(tls.key) } }
}
const [n1, n2, client] = [await holder(['n1']), await holder(['n2']), await holder([])]
const [secret, nextSecret] = ['s'.repeat(32), 'n'.repeat(32)]

const callers = {
  nothing: {},
  'the secret': { RXRAFT_SECRET: secret },
  'the next secret in a file': { RXRAFT_SECRET_FILE: file(`\ufeff${nextSecret}\r\n`) },
  'another secret': { RXRAFT_SECRET: 'x'.repeat(32) },
  "a member's certificate": n1.env,
  "a client's certificate": client.env,
  'the certificate of a server that is not a member': n2.env,
  'a wildcard': (await holder(['*'])).env,
  'an expired certificate': (await holder(['n1'], authority, { from: day(-2), until: day(-1) })).env,
  'a certificate of another authority': (await holder(['n1'], foreign)).env,
  'no trust in the authority of the replica': { ...n1.env, RXRAFT_CA: file(foreign.cert) },
}

const ports = await freePorts(12)
const replicaAt = async (port: number, options: object) => {
  const peers = peersAt([port])
  const store = await site.open('n1', { peers, ...options })
  return { store, port, peers, start: (env: object, line: string) => start({ ...env, RXRAFT_REPLICAS: `127.0.0.1:${port}` }, line) }
}
const [withSecret, withTls, withNeither] = await Promise.all([
  replicaAt(ports[0]!, { secret: [secret, nextSecret] }),
  replicaAt(ports[1]!, { tls: n1.tls }),
  replicaAt(ports[2]!, {}),
])

describe.each([
  ['a secret', withSecret, ['the secret', 'the next secret in a file']],
  ['certificates', withTls, ["a member's certificate"]],
  ['neither', withNeither, ['nothing']],
])('a replica with %s', (_, replica, allowed) => {
  const all = Object.entries(callers)

  it.each(all.filter(([name]) => allowed.includes(name)))(
    'serves a caller with %s',
    async (name, env) => {
      await replica.store.dispatch(box.noted(name)).result()
      expect(await replica.start(env, 'state box note').ended).toMatchObject({ value: name })
    },
    30_000,
  )

  it.each(all.filter(([name]) => !allowed.includes(name)))(
    'gives nothing to a caller with %s',
    async (_name, env) => {
      const backup = join(site.root, 'denied')
      for (const line of [
        'status',
        'member list',
        'member remove n1',
        'transfer',
        'activate 2',
        `backup ${backup}`,
        'state --stale',
        'follow',
        'dispatch box/noted 1',
      ])
        expect({ line, ...(await replica.start(env, line).ended) }).toMatchObject({ line, code: 1, reason: 'Denied', out: '' })
      expect(existsSync(backup)).toBe(false)
      expect(await replica.store.read((state) => state.box.note)).not.toBe(1)
    },
    30_000,
  )
})

describe('certificates', () => {
  it.each([
    ['none', {}],
    ["a client's", client.tls],
  ])('a caller with %s that does not wait for a welcome gets only the refusal', async (_, tls) => {
    const socket = connect({ host: '127.0.0.1', port: withTls.port, rejectUnauthorized: false, ...tls })
    socket.write(Buffer.concat([frameOf(frameType.admin, new Uint8Array(0)), adminFrame({ _tag: 'Backup' })]))
    const got: string[] = []
    for await (const { payload } of framesOf(socket, 1 << 20)) got.push(payload.toString())
    expect(got).toEqual(['{"code":"certificate"}'])
  })

  it('one counts while its replica is a member, also for a command that runs', async () => {
    const { store, peers } = withTls
    await site.open('n2', { peers, tls: n2.tls, address: `127.0.0.1:${ports[3]}` })
    await until(() => store.health().learners.length === 1)
    await store.dispatch(box.noted('admitted')).result()
    const following = withTls.start(n2.env, 'follow')
    await following.following()
    expect(await withTls.start(n2.env, 'member remove n2').ended).toMatchObject({ code: 0 })
    await store.dispatch(box.noted('private')).result()
    expect(await following.ended).toMatchObject({ reason: 'Denied', out: '' })
    expect(await withTls.start(n2.env, 'status').ended).toMatchObject({ reason: 'Denied' })
  }, 30_000)

  it('an empty replica takes those of the founders or only its own, and says what it waits for', async () => {
    const empty = await replicaAt(ports[4]!, { peers: peersAt(ports.slice(4, 7)), tls: n1.tls })
    expect(await empty.start(n1.env, 'status').ended).toMatchObject({ code: 5, out: expect.stringContaining('n2 and n3') })
    expect(await empty.start(n2.env, 'status').ended).toMatchObject({ reason: 'NoLeader' })
    for (const { env } of [await holder(['n4']), client]) expect(await empty.start(env, 'status').ended).toMatchObject({ reason: 'Denied' })
    empty.store.kill()
    const joining = await replicaAt(ports[8]!, { peers: `n2=127.0.0.1:${ports[5]}`, address: `127.0.0.1:${ports[8]}`, tls: n1.tls })
    expect(await joining.start(n1.env, 'status').ended).toMatchObject({ reason: 'NoLeader' })
    for (const { env } of [n2, client]) expect(await joining.start(env, 'status').ended).toMatchObject({ reason: 'Denied' })
    joining.store.kill()
  })

  it("`rxraft found` needs a founder's certificate, and takes it from the settings of a server", async () => {
    const peers = peersAt(ports.slice(9))
    const first = await replicaAt(ports[9]!, { peers, tls: n1.tls, mayFound: false })
    for (const id of ['n2', 'n3']) await site.open(id, { peers, tls: (await holder([id])).tls, mayFound: false })
    for (const env of [{}, client.env, callers['the secret']])
      expect(await first.start(env, 'found').ended).toMatchObject({ code: 1, reason: 'Denied' })
    const { RXRAFT_CA, RXRAFT_CERT, RXRAFT_KEY } = n2.env
    const ofPeer = { RXRAFT_PEER_CA: RXRAFT_CA, RXRAFT_PEER_CERT: RXRAFT_CERT, RXRAFT_PEER_KEY: RXRAFT_KEY }
    const ofServer = {
      ...client.env,
      ...ofPeer,
      RXRAFT_PEERS: peers.replace(/:(\d+)/g, (all, port) => `${all}/${port - 10_000}`),
      RXRAFT_DATA: site.root,
    }
    expect(await start(ofServer, 'found').ended).toMatchObject({ code: 0, isNew: true })
    expect(await first.start(n1.env, 'found').ended).toMatchObject({ code: 0, isNew: false })
  }, 30_000)

  it('the command asks no replica whose certificate has another name', async () => {
    const misnamed = await replicaAt(ports[7]!, { tls: n2.tls })
    expect(await misnamed.start(n1.env, 'state').ended).toMatchObject({ message: expect.stringContaining('does not name n1') })
  })

  it('the command refuses half of one, and one beside a secret', async () => {
    for (const env of [{ RXRAFT_CA: n1.env.RXRAFT_CA }, { ...n1.env, RXRAFT_SECRET: secret }])
      expect(await withTls.start(env, 'status').ended).toMatchObject({ code: 2 })
  })
})

it('a replica refuses a caller too many', async () => {
  const all = Array.from({ length: maxCallers }, () => withNeither.start({}, 'follow --limit 1'))
  await Promise.all(all.map(({ following }) => following()))
  expect(await withNeither.start({}, 'state').ended).toMatchObject({ reason: 'Overloaded' })
  await withNeither.store.dispatch(box.noted(2)).result()
  for (const { ended } of all) expect(await ended).toMatchObject({ commands: 1 })
})
