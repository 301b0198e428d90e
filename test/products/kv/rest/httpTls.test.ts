import { afterEach, describe, expect, it } from '@jest/globals'
import { BehaviorSubject, firstValueFrom, from, Subscription } from 'rxjs'
import { certify, newAuthority } from '../../../../cli/certificates/certificate.js'
import { createClient } from '../../../../streams/kv.js'
import { Connector, originOf } from '../../../../streams/base/http/connector.js'
import { exchange, type Exchange } from '../../../../streams/base/http/exchange.js'
import { httpTransport } from '../../../../streams/products/kv/client/http/httpTransport.js'
import type { HttpCredentials } from '../../../../streams/base/http/credentials.js'
import type { Credentials } from '../../../../streams/base/tls/credentials.js'
import { httpCluster, type HttpCluster, listen } from './httpCluster.js'

const valid = { from: new Date(Date.now() - 3_600_000), until: new Date(Date.now() + 3_600_000) }
const [authority, foreign] = [await newAuthority('test', valid), await newAuthority('test', valid)]
const server = await certify(authority, { name: 'server', proves: ['127.0.0.1'] }, valid)
const ada = await certify(authority, { name: 'ada', proves: [] }, valid)
const stranger = await certify(foreign, { name: 'ada', proves: [] }, valid)
const ca = authority.cert
const tls: HttpCredentials = { ca, ...server }

let cleanUp: (() => void)[] = []
afterEach(() => {
  for (const clean of cleanUp) clean()
  cleanUp = []
})
const started = async (credentials: HttpCredentials): Promise<HttpCluster> => {
  const cluster = await httpCluster({ tls: credentials })
  cleanUp.push(() => cluster.close())
  return cluster
}

/** A put, with these credentials. */
const put = async (url: string, credentials: Partial<Credentials>): Promise<Exchange> => {
  const connector = new Connector({}, credentials)
  const request = { method: 'PUT', path: '/v1/kv/k', headers: {}, body: Buffer.from('v') }
  try {
    return await firstValueFrom(exchange(connector, originOf(url), request, 1 << 20))
  } finally {
    connector.destroy()
  }
}
const other = (cluster: HttpCluster, leader: string): string => cluster.urlOf([...cluster.servers.keys()].find((id) => id !== leader)!)

describe('HTTPS', () => {
  it('serves clients, and servers forward over it', async () => {
    const cluster = await started(tls)
    const leader = await cluster.leader()
    expect(cluster.urlOf(leader)).toMatch(/^https:/)
    expect(await put(other(cluster, leader), { ca })).toMatchObject({ _tag: 'Responded', status: 200 })

    const transport = httpTransport({ tls: { ca } })
    const client = createClient({ transport, endpoints: Object.values(cluster.peers) })
    cleanUp.push(
      () => client.close(),
      () => transport.close(),
    )
    expect(await client.get('k')).toMatchObject({ key: 'k' })
    expect(await firstValueFrom(from(client.watch('k', { fromRevision: 1 })))).toMatchObject({ events: [{ _tag: 'Put' }] })
  })

  it.each([
    ['that does not believe the authority', 'https:', 'NeverSent'],
    ['that speaks HTTP', 'http:', 'Lost'],
  ])('tells nothing to a client %s', async (_, scheme, _tag) => {
    const cluster = await started(tls)
    const leader = await cluster.leader()
    expect(await put(cluster.urlOf(leader).replace('https:', scheme), {})).toMatchObject({ _tag })
    expect(cluster.servers.get(leader)!.store().keys.size).toBe(0)
  })
})

describe('a server that asks clients for certificates', () => {
  it('hears those that have one, and the other servers', async () => {
    const cluster = await started({ ...tls, clientCa: ca })
    const leader = await cluster.leader()
    for (const url of [cluster.urlOf(leader), other(cluster, leader)]) expect(await put(url, { ca, ...ada })).toMatchObject({ status: 200 })
  })

  it.each([
    ['without a certificate', {}],
    ['with one of another authority', stranger],
  ])('refuses a client %s, and does nothing', async (_, credentials) => {
    const cluster = await started({ ...tls, clientCa: ca })
    const leader = await cluster.leader()
    const answer = await put(cluster.urlOf(leader), { ca, ...credentials })
    expect(answer).toMatchObject({ status: 403 })
    expect(answer._tag === 'Responded' && answer.body.toString()).toContain('NoCertificate')
    expect(cluster.servers.get(leader)!.store().keys.size).toBe(0)
  })
})

describe('a renewed certificate', () => {
  it('whose `clientCa` is null is refused, since every authority of the system could sign for a client', async () => {
    const cluster = await started(tls)
    const subscription = new Subscription()
    cleanUp.push(() => subscription.unsubscribe())
    const tls$ = new BehaviorSubject<HttpCredentials>({ ...tls, clientCa: null as never })
    const listening = listen({ server: cluster.servers.get(await cluster.leader())!, port: 0, tls: tls$ }, subscription)
    await expect(listening).rejects.toMatchObject({ message: expect.stringContaining('tls: must be a certificate') })
  })

  it('counts for new connections, and clients still need certificates', async () => {
    const cluster = await started(tls)
    const subscription = new Subscription()
    cleanUp.push(() => subscription.unsubscribe())
    const tls$ = new BehaviorSubject<HttpCredentials>({ ...tls, clientCa: ca })
    const { url } = await listen({ server: cluster.servers.get(await cluster.leader())!, port: 0, tls: tls$ }, subscription)
    tls$.next({ ca, ...(await certify(foreign, { name: 'server', proves: ['127.0.0.1'] }, valid)), clientCa: ca })
    expect(await put(url, { ca, ...ada })).toMatchObject({ _tag: 'NeverSent' })
    expect(await put(url, { ca: foreign.cert, ...ada })).toMatchObject({ status: 200 })
    expect(await put(url, { ca: foreign.cert })).toMatchObject({ status: 403 })
  })
})
