import { describe, expect, it } from '@jest/globals'
import { delay, from, NEVER, of } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import type { Delivery, Transport } from '../../../../streams/products/kv/transport.js'
import { bytes, ids, last, record, text, virtualCluster } from '../server/cluster.js'

const append: KvCommand = { _tag: 'Append', key: key('log'), value: bytes('a'), prevKv: false }

/** A client with a session at the leader. As over HTTP, the other servers answer each batch with the leader's name. */
const begun = (session: boolean) => {
  const cluster = virtualCluster()
  cluster.run(2_000)
  const first = cluster.leader().id
  const faults = { isSilent: false, slowMs: 0, named: null as string | null, resets: 0, throwsIfEmpty: false }
  const sent: [string, number][] = []
  const transport: Transport = {
    ...cluster.transport,
    send: (to, requests) => {
      sent.push([to, requests.length])
      if (faults.throwsIfEmpty && requests.length === 0) throw new Error('no requests')
      if (faults.resets-- > 0) return of<Delivery>({ _tag: 'Lost', message: 'the connection was reset' })
      if (faults.isSilent && to === first) return NEVER
      const leader = last(cluster.server(to).raft.leader$) ?? null
      if (leader !== to) return of<Delivery>({ _tag: 'Misdirected', leader: faults.named ?? leader }).pipe(delay(1, cluster.scheduler))
      return from(cluster.transport.send(to, requests)).pipe(delay(faults.slowMs, cluster.scheduler))
    },
  }
  const client = cluster.client({ transport, session })
  client.execute(append)
  cluster.run(200)
  sent.length = 0
  const vanish = (): void => {
    faults.isSilent = true
    cluster.network.isolate(first)
  }
  const log = (): string => text(cluster.leader().store().keys.get(key('log'))!.value)
  return { run: cluster.run, first, faults, sent, vanish, log, write: () => record(client.execute(append)) }
}

describe('a client whose leader says nothing', () => {
  it('goes on soon after the election, and writes once', () => {
    const { run, vanish, write, log } = begun(true)
    vanish()
    const written = write()
    run(1_000)
    expect([written.values, log()]).toMatchObject([[{ _tag: 'Done' }], 'aa'])
  })

  it('does so too with a write whose connection was reset before', () => {
    const { run, faults, vanish, write, log } = begun(true)
    vanish()
    faults.resets = 1
    const written = write()
    run(1_000)
    expect([written.values, log()]).toMatchObject([[{ _tag: 'Done' }], 'aa'])
  })

  it('waits for the whole attempt if it may not write twice', () => {
    const { run, vanish, write, sent, first } = begun(false)
    vanish()
    const written = write()
    run(1_990)
    expect([written.values, sent]).toEqual([[], [[first, 1]]])
    run(20)
    expect(written.values).toMatchObject([{ _tag: 'Indeterminate' }])
  })

  it('asks no other server if the answer comes soon, and does not give up a slow leader', () => {
    const { run, faults, write, sent, first } = begun(true)
    write()
    run(3_000)
    expect(sent).toEqual([[first, 1]])
    faults.slowMs = 1_500
    const written = write()
    run(3_000)
    expect(written.values).toMatchObject([{ _tag: 'Done' }])
    expect(sent.filter(([, requests]) => requests > 0)).toHaveLength(2)
  })

  it('works with a transport that throws at an empty batch', () => {
    const { run, faults, write } = begun(true)
    Object.assign(faults, { slowMs: 1_500, throwsIfEmpty: true })
    const written = write()
    run(2_000)
    expect(written.values).toMatchObject([{ _tag: 'Done' }])
  })

  it('gets the answer of a slow leader although the others name a former one all the time', () => {
    const { run, faults, write, log, first } = begun(true)
    faults.slowMs = 1_500
    faults.named = ids.find((id) => id !== first)!
    const written = write()
    run(2_000)
    expect([written.values, log()]).toMatchObject([[{ _tag: 'Done' }], 'aa'])
  })
})
