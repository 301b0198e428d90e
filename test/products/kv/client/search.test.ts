import { describe, expect, it } from '@jest/globals'
import { defer, delay, map, NEVER, of, timer } from 'rxjs'
import { revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { memoryTransport } from '../../../../streams/products/kv/memoryTransport.js'
import type { Delivery, Transport } from '../../../../streams/products/kv/transport.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { ids, record, virtualCluster } from '../server/cluster.js'

/** What a machine does with a batch: it refuses the call, says nothing, leads after so many ms, or names a leader. */
type Conduct = 'Dead' | 'Silent' | number | { readonly names: string | null }

/** A client that has asked for a key. The test may change `machines` while it looks for the leader. */
const searching = (machines: Record<string, Conduct>) => {
  const scheduler = new VirtualScheduler()
  const [batches, questions]: [string[], string[]] = [[], []]
  const send: Transport['send'] = (to, requests) =>
    defer(() => {
      const conduct = machines[to]!
      const sent = requests.length === 0 ? questions : batches
      sent.push(to)
      if (conduct === 'Silent') return NEVER
      if (conduct === 'Dead') return of<Delivery>({ _tag: 'NeverSent', message: 'refused' })
      if (typeof conduct !== 'number') return of<Delivery>({ _tag: 'Misdirected', leader: conduct.names })
      const replies = requests.map(() => ({ _tag: 'Got', revision: revision(1), kv: null }) as const)
      return timer(requests.length === 0 ? 0 : conduct, scheduler).pipe(map((): Delivery => ({ _tag: 'Answered', replies })))
    }).pipe(delay(1, scheduler))
  const client = createClient({ transport: { send, watch: () => NEVER }, endpoints: Object.keys(machines), scheduler })
  const get = () => record(client.execute({ _tag: 'Get', key: key('a'), revision: null }))
  return { batches, questions, get, got: get(), run: (forMs: number): void => scheduler.runUntil(scheduler.now() + forMs) }
}

const done = [{ _tag: 'Done' }]

describe('a client that looks for the leader', () => {
  it('does not wait long at a machine that is starting, and goes straight to the one that another names', () => {
    const machines: Record<string, Conduct> = { a: 'Dead', b: 'Silent', c: { names: null }, d: { names: 'unlisted' } }
    const { got, run, batches } = searching(machines)
    machines['unlisted'] = 0
    run(70)
    expect([got.values, batches]).toMatchObject([done, ['a', 'b', 'unlisted']])
  })

  it('goes back to a server that has won the election since it was asked', () => {
    const machines: Record<string, Conduct> = { a: 'Dead', b: { names: null }, c: 'Silent', d: { names: 'a' } }
    const { got, run, batches } = searching(machines)
    run(30)
    machines['b'] = 0
    run(40)
    expect([got.values, batches]).toMatchObject([done, ['a', 'b', 'c', 'b']])
  })

  it('leaves a machine that is starting each time that it comes there', () => {
    const machines: Record<string, Conduct> = { a: { names: null }, b: 'Silent', c: { names: 'dead' } }
    const { got, run, batches } = searching(machines)
    machines['dead'] = 'Dead'
    run(100)
    expect(batches.filter((to) => to === 'b')).toHaveLength(2)
    machines['a'] = 0
    run(70)
    expect(got.values).toMatchObject(done)
  })

  it('does not go back and forth between two addresses of a slow leader', () => {
    const { got, run, batches } = searching({ a: 'Dead', b: 500, alias: 500 })
    run(640)
    expect([got.values, batches]).toMatchObject([done, ['a', 'b', 'alias', 'b']])
  })

  it('stays with a slow leader although a machine names the dead one', () => {
    const { got, run, batches } = searching({ a: 'Dead', b: 500, c: { names: 'a' } })
    run(510)
    expect([got.values, batches]).toMatchObject([done, ['a', 'b']])
  })

  it('does so in a later round too', () => {
    const machines: Record<string, Conduct> = { a: 'Dead', b: { names: null }, c: { names: 'b' } }
    const { got, run, batches } = searching(machines)
    run(4)
    Object.assign(machines, { b: 500, c: { names: 'a' } })
    run(530)
    expect([got.values, batches]).toMatchObject([done, ['a', 'b', 'c', 'b']])
  })

  it('gets the answer of a slow leader although a machine names another server each time', () => {
    const machines: Record<string, Conduct> = { a: 'Dead', b: 500, c: { names: 'x' }, x: 'Dead' }
    let names = 0
    const naming = (): Conduct => {
      machines[`x${++names}`] = { names: 'b' }
      return { names: `x${names}` }
    }
    const { got, run } = searching(machines)
    Object.defineProperty(machines, 'c', { get: naming })
    run(700)
    expect(got.values).toMatchObject(done)
  })

  it('has one question in flight to each server, however long they are silent', () => {
    const { run, questions } = searching({ a: 'Dead', b: 'Silent', c: 'Silent', d: 'Silent' })
    run(1_900)
    expect(questions.filter((to) => to !== 'a')).toEqual(['c', 'd'])
  })

  it('is patient again when it has found one', () => {
    const machines: Record<string, Conduct> = { a: { names: 'b' }, b: 0 }
    const { run, get, questions } = searching(machines)
    run(10)
    machines['b'] = 240
    const got = get()
    run(300)
    expect([got.values, questions]).toMatchObject([done, []])
  })
})

it('a client stays with a slow leader that has a second address among the endpoints', () => {
  const { got, run, batches } = searching({ a: 1_000, alias: 1_000, b: { names: 'a' } })
  run(1_010)
  expect([got.values, batches]).toMatchObject([done, ['a']])
})

it('an empty batch of memoryTransport reports who leads, also at the endpoint of a group', () => {
  const cluster = virtualCluster()
  cluster.run(2_000)
  const leader = cluster.leader().id
  const transport = memoryTransport((endpoint) => cluster.server(endpoint.split('/')[0]!), { scheduler: cluster.scheduler })
  const said = ids.map((id) => record(defer(() => transport.send(`${id}/groups/2`, []))))
  cluster.run(10)
  const expected = ids.map((id) => [id === leader ? { _tag: 'Answered', replies: [] } : { _tag: 'Misdirected', leader }])
  expect(said.map(({ values }) => values)).toEqual(expected)
})
