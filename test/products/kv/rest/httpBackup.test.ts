import { afterEach, describe, expect, it } from '@jest/globals'
import { request } from 'node:http'
import { once } from 'node:events'
import { buffer } from 'node:stream/consumers'
import { lastValueFrom } from 'rxjs'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { right } from '../right.js'
import { errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

let cluster: HttpCluster
afterEach(() => cluster.close())

const put = (id: string, name: string, body: string | Uint8Array) => cluster.ask(id, { method: 'PUT', path: `/v1/kv/${name}`, body })

describe('a backup over HTTP', () => {
  it('has every write that was acknowledged before, from every server', async () => {
    cluster = await httpCluster({}, { keepsLeader: true })
    const leader = await cluster.leader()
    for (const [i, id] of ['n1', 'n2', 'n3'].entries()) {
      expect((await put(leader, `key-${i}`, id)).status).toBe(200)
      const { status, headers, body } = await cluster.ask(id, { path: '/v1/backup' })
      const store = right(decodeSnapshot(body))
      expect([status, headers['rxraft-revision'], store.revision, store.keys.size]).toEqual([200, `${i + 2}`, i + 2, i + 1])
      expect(body.equals(encodeSnapshot(store))).toBe(true)
    }
  })

  it('goes to one client at a time, does not show later writes, and makes space when the client leaves', async () => {
    cluster = await httpCluster({}, { keepsLeader: true, running: ['n1', 'n2'] })
    const leader = await cluster.leader()
    for (let i = 0; i < 20; i++) await put(leader, `key-${i}`, new Uint8Array(1 << 20))
    const reading = request(`${cluster.urlOf(leader)}/v1/backup`, { agent: false }).end()
    const [response] = (await once(reading, 'response')) as [NodeJS.ReadableStream]
    response.pause()
    const second = await cluster.ask(leader, { path: '/v1/backup' })
    expect([second.status, errorOf(second).tag]).toEqual([503, 'BackupRunning'])

    await put(leader, 'later', '1')
    expect(right(decodeSnapshot(await buffer(response))).keys.size).toBe(20)
    expect((await cluster.ask(leader, { path: '/v1/backup' })).text).not.toContain('BackupRunning')
  })

  it('breaks off if the server closes', async () => {
    cluster = await httpCluster({}, { keepsLeader: true, running: ['n1', 'n2'] })
    const leader = await cluster.leader()
    for (let i = 0; i < 20; i++) await put(leader, `key-${i}`, new Uint8Array(1 << 20))
    const reading = request(`${cluster.urlOf(leader)}/v1/backup`, { agent: false }).end()
    const [response] = (await once(reading, 'response')) as [NodeJS.ReadableStream]
    const closed = lastValueFrom(cluster.listening.get(leader)!.close(), { defaultValue: 'closed' })
    await expect(buffer(response)).rejects.toThrow('aborted')
    expect(await closed).toBe('closed')
  })

  it('is refused without a leader', async () => {
    cluster = await httpCluster({ answerTimeoutMs: 300 }, { running: ['n1'] })
    const { status, text } = await cluster.ask('n1', { path: '/v1/backup' })
    expect([status, text]).toEqual([503, expect.stringMatching(/NoLeader|NoAnswer/)])
  })
})
