import { afterEach, describe, expect, it } from '@jest/globals'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { Subscription } from 'rxjs'
import { unproven } from '../../../streams/products/kv/rest/refused.js'
import type { ClientPortTuning } from '../../../streams/products/kv/auth/clientPort.js'
import { deliveryIn } from '../../../streams/products/kv/client/http/deliveryIn.js'
import { listen as listenForEtcd } from './etcd/listen.js'
import { httpCluster, listen as listenForHttp } from './rest/httpCluster.js'

let lifetime = new Subscription()
afterEach(() => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
})

/** This spelling of 127.0.0.1 counts as a host name, and so as an address that other machines can reach. */
const host = '127.1'
const [near, far] = ['127.0.0.1', '127.0.0.2']

const ask = (port: number, localAddress: string, path: string, body?: object) =>
  new Promise<{ status: number; body: string }>((resolve, reject) => {
    const how = { agent: false, host: near, port, localAddress, path, method: body === undefined ? 'GET' : 'POST' }
    request(how, (answer) => void text(answer).then((body) => resolve({ status: answer.statusCode!, body })))
      .on('error', reject)
      .end(body && JSON.stringify(body))
  })

describe.each([
  ['HTTP', listenForHttp, (port: number, from: string) => ask(port, from, '/v1/kv')],
  ['etcd', listenForEtcd, (port: number, from: string) => ask(port, from, '/v3/kv/range', { key: 'YQ==' })],
])('the port for %s beyond loopback', (_, listen, read) => {
  const open = async (tuning: Partial<ClientPortTuning> & { users?: [] }) => {
    const cluster = await httpCluster({}, { keepsLeader: true })
    lifetime.add(cluster.close)
    const leader = await cluster.leader()
    const { port } = await listen({ server: cluster.servers.get(leader)!, port: 0, host, ...tuning }, lifetime)
    const change = (body: object) => cluster.ask(leader, { method: 'POST', path: '/v1/auth', body: JSON.stringify(body) })
    return { port, change }
  }

  it('is refused if it would ask for no proof', async () => {
    await expect(open({})).rejects.toMatchObject({ name: 'InvalidOption', message: expect.stringContaining('`openClients: true`') })
  })

  it('serves everyone with `openClients`, and no stranger with `users`', async () => {
    const [opened, guarded] = [await open({ openClients: true }), await open({ users: [] })]
    expect([(await read(opened.port, far)).status, (await read(guarded.port, far)).status >= 400]).toEqual([200, true])
  })

  it('with `storeUsers` serves other machines only its probes, until users are enabled', async () => {
    const { port, change } = await open({ storeUsers: true })
    expect(await read(port, far)).toMatchObject({ status: 503, body: expect.stringContaining('serves only its own machine') })
    expect((await ask(port, far, '/metrics')).status).toBe(503)
    const probes = await Promise.all(['/livez', '/readyz'].map((path) => ask(port, far, path)))
    expect([...probes, await read(port, near)].map(({ status }) => status)).toEqual([200, 200, 200])

    await change({ type: 'addUser', name: 'root', password: 'a long password' })
    await change({ type: 'grantRole', user: 'root', role: 'root' })
    expect((await change({ type: 'enable' })).status).toBe(200)
    const { status } = await read(port, far)
    expect([status >= 400, status < 500]).toEqual([true, true])
  })
})

it('a client takes the refusal for a write that was never sent, and shows its sentence in one line', () => {
  const delivery = deliveryIn('n1', { status: unproven.status, leader: null, body: Buffer.from(unproven.body as string) })
  expect(delivery).toMatchObject({ _tag: 'NeverSent', message: expect.stringMatching(/^.*serves only its own machine.*$/) })
})
