import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { afterEach, describe, expect, it } from '@jest/globals'
import { Etcd3 } from 'etcd3'
import { BehaviorSubject, Subscription } from 'rxjs'
import { certify, newAuthority } from '../../../../cli/certificates/certificate.js'
import type { HttpCredentials } from '../../../../streams/base/http/credentials.js'
import type { Credentials } from '../../../../streams/base/tls/credentials.js'
import { httpCluster } from '../rest/httpCluster.js'
import { listen } from './listen.js'

const valid = { from: new Date(Date.now() - 3_600_000), until: new Date(Date.now() + 3_600_000) }
const [authority, foreign] = [await newAuthority('test', valid), await newAuthority('foreign', valid)]
const server = await certify(authority, { name: 'server', proves: ['127.0.0.1', 'localhost'] }, valid)
const ada = await certify(authority, { name: 'ada', proves: [] }, valid)
const root = await certify(authority, { name: 'root', proves: [] }, valid)
const eve = await certify(authority, { name: 'eve', proves: [] }, valid)
const stranger = await certify(foreign, { name: 'ada', proves: [] }, valid)
const ca = authority.cert
const tls: HttpCredentials = { ca, ...server }

let lifetime: Subscription
afterEach(() => lifetime.unsubscribe())

/** The port of a follower: it passes writes on to the leader over HTTPS. */
const started = async (credentials: HttpCredentials, etcdTls: HttpCredentials | BehaviorSubject<HttpCredentials> = credentials) => {
  lifetime = new Subscription()
  const cluster = await httpCluster({ tls: credentials })
  lifetime.add(cluster.close)
  const leader = await cluster.leader()
  const [, follower] = [...cluster.servers].find(([id]) => id !== leader)!
  const { port } = await listen({ server: follower, port: 0, peers: cluster.peers, tls: etcdTls }, lifetime)
  return port
}

/** The client `etcd3`, with these credentials. It speaks TLS only to a name, and not to an IP address. */
const clientOf = (port: number, { ca: believed, cert, key }: Partial<Credentials>): Etcd3 => {
  const credentials = {
    rootCertificate: Buffer.from(believed ?? ''),
    ...(cert && { certChain: Buffer.from(cert), privateKey: Buffer.from(key!) }),
  }
  return new Etcd3({ hosts: `https://localhost:${port}`, credentials })
}

const put = async (port: number, credentials: Partial<Credentials>): Promise<unknown> => {
  const client = clientOf(port, credentials)
  try {
    return await client.put('k').value('v')
  } finally {
    client.close()
  }
}
const written = { header: expect.objectContaining({ revision: expect.any(String) }) }

describe('TLS', () => {
  it('serves clients, and no others than those that speak it', async () => {
    const port = await started(tls)
    expect(await put(port, { ca })).toMatchObject(written)
    await expect(put(port, { ca: foreign.cert })).rejects.toThrow('UNAVAILABLE')
  })

  it('answers `fetch` with JSON, although it offers HTTP/2', async () => {
    const program = `
      tls.setDefaultCACertificates([${JSON.stringify(ca)}])
      fetch('https://localhost:${await started(tls)}/v3/kv/put', { method: 'POST', body: '{"key":"aw=="}' }).then((r) => r.text()).then(console.log)`
    const { stdout } = await promisify(execFile)(process.execPath, ['--eval', program])
    expect(JSON.parse(stdout)).toMatchObject(written)
  })

  it('gives HTTP/2 to a proxy that prefers it, because gRPC needs it', async () => {
    const socket = connect({ host: 'localhost', port: await started(tls), ca, ALPNProtocols: ['grpc-exp', 'h2', 'http/1.1'] })
    lifetime.add(() => socket.destroy())
    await once(socket, 'secureConnect')
    expect(socket.alpnProtocol).toBe('h2')
  })

  it('refuses clients without a certificate that the server asks for', async () => {
    const port = await started({ ...tls, clientCa: ca })
    expect(await put(port, { ca, ...ada })).toMatchObject(written)
    for (const credentials of [{}, stranger])
      await expect(put(port, { ca, ...credentials })).rejects.toThrow('this server asks for a certificate')
  })

  it('recognizes the user by the common name of its certificate, also at the leader', async () => {
    const port = await started({ ...tls, clientCa: ca })
    const [admin, user] = [clientOf(port, { ca, ...root }), clientOf(port, { ca, ...ada })]
    lifetime.add(() => [admin, user].forEach((client) => client.close()))
    for (const name of ['root', 'ada']) await admin.auth.userAdd({ name, options: { no_password: true } } as never)
    await admin.auth.roleAdd({ name: 'root' })
    await admin.user('root').addRole('root')
    await admin.role('writer').create()
    await admin.role('writer').grant({ permission: 'Readwrite', range: admin.range('k') })
    await admin.user('ada').addRole('writer')
    await admin.auth.authEnable()
    expect(await user.put('k').value('v')).toMatchObject(written)
    await expect(user.put('other').value('v')).rejects.toThrow('etcdserver: permission denied')
    await admin.put('other').value('v')
    // The leader alone renews leases.
    const lease = user.lease(60, { autoKeepAlive: false })
    await lease.put('k').value('v')
    expect(await lease.keepaliveOnce()).toMatchObject({ TTL: '60' })
    await expect(put(port, { ca, ...eve })).rejects.toThrow('etcdserver: permission denied')
    await admin.auth.authDisable()
  })

  it('takes a renewed certificate without a restart', async () => {
    const tls$ = new BehaviorSubject(tls)
    const port = await started(tls, tls$)
    expect(await put(port, { ca })).toMatchObject(written)
    tls$.next({ ca, ...(await certify(foreign, { name: 'server', proves: ['127.0.0.1', 'localhost'] }, valid)) })
    expect(await put(port, { ca: foreign.cert })).toMatchObject(written)
    await expect(put(port, { ca })).rejects.toThrow('UNAVAILABLE')
  })
})
