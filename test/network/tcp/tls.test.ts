import { afterEach, describe, expect, it } from '@jest/globals'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect as connectPlain, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { type ConnectionOptions, connect, createServer, type TLSSocket } from 'node:tls'
import { BehaviorSubject } from 'rxjs'
import { certify, newAuthority } from '../../../cli/certificates/certificate.js'
import type { Address } from '../../../src/raft/state/address.js'
import { frameType } from '../../../streams/network/tcp/frame.js'
import type { Credentials } from '../../../streams/base/tls/credentials.js'
import { closeAll, connected, hello, host, messageFrame, nowhere, type Peer, raw, start, vote } from './cluster.js'
import { ignoreStalls } from '../../stalls.js'

ignoreStalls()

afterEach(closeAll)

const day = (n: number): Date => new Date(Date.now() + n * 86_400_000)
const valid = { from: day(-1), until: day(1) }
const expired = { from: day(-2), until: day(-1) }

const authority = await newAuthority('test', valid)
const foreign = await newAuthority('test', valid)
const next = await newAuthority('next', valid)

const credentialsOf = async (id: string, by = authority, validity = valid, ca = authority): Promise<Credentials> => ({
  ca: ca.cert,
  ...(await certify(by, { name: id, proves: [id] }, validity)),
})
const [ofN1, ofN2, ofN3] = [await credentialsOf('n1'), await credentialsOf('n2'), await credentialsOf('n3')]
const expiredN2 = await credentialsOf('n2', authority, expired)
const foreignN2 = await credentialsOf('n2', foreign)
const ofAll = await credentialsOf('*')
const ofClient = { ca: authority.cert, ...(await certify(authority, { name: 'n2', proves: [] }, valid)) }
const nextN1 = await credentialsOf('n1', next, valid, next)

const messagesOf = ({ events }: Peer) => events.filter(({ _tag }) => _tag === 'Received')

/** n1, which knows n2, with TLS. */
const n1Alone = (options: Parameters<typeof start>[2] = {}): Promise<Peer> => start('n1', { n2: nowhere }, { tls: ofN1, ...options })

const callWith = ({ port }: Address, options: ConnectionOptions): TLSSocket =>
  connect({ host, port, rejectUnauthorized: false, ...options })

describe('servers with certificates of one authority', () => {
  it('talk to each other', async () => {
    const peersOfN1: Record<string, Address> = { n2: nowhere }
    const n1 = await start('n1', peersOfN1, { tls: ofN1 })
    const n2 = await start('n2', { n1: n1.address }, { tls: ofN2 })
    peersOfN1['n2'] = n2.address
    await Promise.all([connected(n1), connected(n2)])
    for (let i = 1; i <= 100; i++) n1.send(vote('n1', 'n2', i))
    expect(await n2.received(100)).toEqual(Array.from({ length: 100 }, (_, i) => i + 1))
    expect([...n1.events, ...n2.events].filter(({ _tag }) => _tag === 'Rejected')).toEqual([])
  })
})

describe('a caller', () => {
  const sayAll = (socket: Socket): void => void socket.write(Buffer.concat([hello(), messageFrame(vote('n2', 'n1', 1))]))

  it('with a certificate that names it is heard', async () => {
    const n1 = await n1Alone()
    sayAll(callWith(n1.address, ofN2))
    expect(await n1.event('Received')).toMatchObject({ message: vote('n2', 'n1', 1) })
  })

  const advice = "a server needs a valid certificate of the cluster's authority, with its name as DNS name."

  it.each([
    ['an expired one', expiredN2, 'its certificate is not accepted (CERT_HAS_EXPIRED)'],
    ['one of another authority', foreignN2, 'its certificate is not accepted (CERT_SIGNATURE_FAILURE)'],
    ['one of another server', ofN3, 'its certificate does not name n2, but DNS:n3'],
    ['one for every name', ofAll, 'its certificate does not name n2, but DNS:*'],
    ['one of a client', ofClient, 'its certificate does not name n2, but no server'],
    ['none', {}, 'it shows no certificate'],
  ])('with %s is told so, and no message of it arrives', async (_, credentials, reason) => {
    const n1 = await n1Alone()
    const socket = callWith(n1.address, credentials)
    const caller = raw(socket)
    sayAll(socket)
    expect(await caller.json(frameType.close)).toEqual({ code: 'certificate' })
    await caller.closed
    const rejected = n1.events.filter(({ _tag }) => _tag === 'Rejected')
    expect(rejected).toEqual([{ _tag: 'Rejected', from: expect.any(String), kind: 'handshake', reason: `${reason}: ${advice}` }])
    expect(messagesOf(n1)).toEqual([])
  })

  it.each([
    ['TLS 1.2', (address: Address) => callWith(address, { ...ofN2, maxVersion: 'TLSv1.2' })],
    ['no TLS', ({ port }: Address) => connectPlain({ host, port })],
  ])('that speaks %s is cut off, and no message of it arrives', async (_, callAt) => {
    const n1 = await n1Alone()
    const socket = callAt(n1.address)
    const caller = raw(socket)
    sayAll(socket)
    await caller.closed
    expect(await n1.event('Rejected')).toMatchObject({ kind: 'handshake', reason: expect.stringMatching(/^it does not speak TLS 1.3 \(/) })
    expect(messagesOf(n1)).toEqual([])
    await n1.metrics(({ connections }) => connections === 0)
  })

  it('that never begins with TLS makes space for a server', async () => {
    const n1 = await n1Alone({ maxConnections: 2 })
    const silent = [1, 2].map(() => raw(connectPlain({ host, port: n1.address.port })))
    await n1.metrics(({ connections }) => connections === 2)
    sayAll(callWith(n1.address, ofN2))
    await silent[0]!.closed
    expect(await n1.event('Received')).toMatchObject({ message: vote('n2', 'n1', 1) })
  })

  it('that never begins with TLS is cut off in time', async () => {
    const n1 = await n1Alone({ handshakeTimeoutMs: 50 })
    await raw(connectPlain({ host, port: n1.address.port })).closed
    expect(await n1.event('Rejected')).toMatchObject({ kind: 'handshake', reason: 'said no hello within 50 ms' })
  })
})

describe('a server that is called', () => {
  it.each([
    ['an expired certificate', expiredN2, /^its certificate is not accepted \(CERT_HAS_EXPIRED\)/],
    ['a certificate of another authority', foreignN2, /^its certificate is not accepted/],
    ['the certificate of another server', ofN3, /^its certificate does not name n2, but DNS:n3/],
  ])('with %s is told nothing', async (_, credentials, reason) => {
    const heard: unknown[] = []
    const server = createServer({ ...credentials, requestCert: true }, (socket) =>
      socket.on('data', (chunk) => heard.push(chunk)).on('error', () => undefined),
    )
    await new Promise<void>((resolve) => server.listen({ host, port: 0 }, resolve))
    const { port } = server.address() as AddressInfo
    const n1 = await start('n1', { n2: { host, port } }, { tls: ofN1 })
    expect(await n1.event('Rejected')).toMatchObject({ from: 'n2', kind: 'handshake', reason: expect.stringMatching(reason) })
    n1.stop()
    await new Promise((resolve) => server.close(resolve))
    expect(heard).toEqual([])
  })
})

/** The certificate that a server shows now. */
const shownBy = async ({ address }: Peer): Promise<string> => {
  const socket = callWith(address, ofN2).on('error', () => undefined)
  await once(socket, 'secureConnect')
  const { fingerprint } = socket.getPeerX509Certificate()!
  socket.destroy()
  return fingerprint
}
const fingerprintOf = ({ cert }: Credentials): string => new X509Certificate(cert).fingerprint
const untilShown = async (peer: Peer, credentials: Credentials): Promise<void> => {
  while ((await shownBy(peer)) !== fingerprintOf(credentials)) await pause(10)
}

describe('a renewed certificate', () => {
  it.each([
    ['has expired', () => credentialsOf('n1', authority, expired), 'CERT_HAS_EXPIRED'],
    ['is of another authority', () => credentialsOf('n1', foreign), 'is not accepted'],
    ['names another server', () => ofN3, 'does not name n1, but DNS:n3'],
    ['serves only clients', async () => ({ ...ofN1, ...(await certify(authority, { name: 'n1', proves: [] }, valid)) }), 'certificate'],
  ])('that %s is reported, and not installed', async (_, make, flaw) => {
    const renewed$ = new BehaviorSubject(ofN1)
    const n1 = await n1Alone({ tls: renewed$ })
    renewed$.next(await make())
    const { reason } = await n1.event('Rejected')
    expect(reason).toMatch(new RegExp(`^n1 keeps its former certificate.*${flaw}`))
    expect(await shownBy(n1)).toBe(fingerprintOf(ofN1))
    renewed$.next(nextN1)
    await untilShown(n1, nextN1)
  })

  it('that is not valid yet is installed when it is', async () => {
    const renewed$ = new BehaviorSubject(ofN1)
    const n1 = await n1Alone({ tls: renewed$ })
    const early = await credentialsOf('n1', authority, { from: new Date(Date.now() + 8_000), until: day(1) })
    renewed$.next(early)
    expect(await n1.event('Rejected')).toMatchObject({ reason: expect.stringContaining('CERT_NOT_YET_VALID') })
    await untilShown(n1, early)
  })

  it('counts for new connections, and none that stands is lost', async () => {
    const renewed$ = new BehaviorSubject(ofN1)
    const peersOfN1: Record<string, Address> = { n2: nowhere }
    const n1 = await start('n1', peersOfN1, { tls: renewed$ })
    const n2 = await start('n2', { n1: n1.address }, { tls: ofN2 })
    peersOfN1['n2'] = n2.address
    await Promise.all([connected(n1), connected(n2)])

    for (let i = 1; i <= 1_000; i++) {
      n1.send(vote('n1', 'n2', i))
      n2.send(vote('n2', 'n1', i))
      if (i % 100 === 0) {
        renewed$.next(nextN1)
        await new Promise((resolve) => setImmediate(resolve))
      }
    }
    const all = Array.from({ length: 1_000 }, (_, i) => i + 1)
    expect(await n1.received(1_000)).toEqual(all)
    expect(await n2.received(1_000)).toEqual(all)
    expect([...n1.events, ...n2.events].filter(({ _tag }) => _tag !== 'Received')).toEqual([])

    await untilShown(n1, nextN1)
    const late = callWith(n1.address, ofN3)
    expect(await raw(late).json(frameType.close)).toEqual({ code: 'certificate' })
    expect(late.getPeerX509Certificate()?.issuer).toBe('CN=next')
  })

  it('counts for a caller that was there before: it cannot go on with its old session', async () => {
    const renewed$ = new BehaviorSubject(ofN1)
    const n1 = await n1Alone({ tls: renewed$ })
    const first = callWith(n1.address, ofN2)
    const session = new Promise<Buffer>((resolve) => first.once('session', resolve))
    raw(first).write(hello())
    const old = await session
    renewed$.next(nextN1)
    await untilShown(n1, nextN1)
    const again = callWith(n1.address, { ...ofN2, session: old })
    expect(await raw(again).json(frameType.close)).toEqual({ code: 'certificate' })
    expect(again.isSessionReused()).toBe(false)
  })

  it.each([null, undefined])('whose `ca` is %s ends the network, which would believe every authority', async (ca) => {
    const renewed$ = new BehaviorSubject(ofN1)
    const n1 = await n1Alone({ tls: renewed$ })
    renewed$.next({ ...ofN1, ca: ca as never })
    await expect(n1.event('Unreachable', () => false)).rejects.toMatchObject({
      message: expect.stringContaining('tls.ca: must be a string'),
    })
  })

  it('that cannot be used ends the network', async () => {
    const renewed$ = new BehaviorSubject(ofN1)
    const n1 = await n1Alone({ tls: renewed$ })
    renewed$.next({ ...ofN1, key: ofN3.key })
    await expect(n1.event('Unreachable', () => false)).rejects.toEqual({
      _tag: 'NetworkFailed',
      message: expect.stringMatching(/^The certificate of n1 cannot be used: .*key values mismatch/),
    })
  })
})
