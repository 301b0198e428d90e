import { describe, expect, it } from '@jest/globals'
import { distinctUntilKeyChanged, first, of, VirtualTimeScheduler } from 'rxjs'
import type { LogIndex } from '../../src/raft/ids.js'
import { heapOf } from '../../src/products/store/log/heap.js'
import { scanMachine, utf8 } from '../../streams/index.js'
import type { StoreOptions } from '../../streams/products/store/options.js'
import { counter, running } from '../products/store/cluster.js'
import { ids, scanCluster, withWaitingSnapshots } from '../scan/cluster.js'
import { alone, now, type Options, seen } from './cluster.js'

const waiting = { compactsAtOnce: false }

describe('a snapshot of the policy', () => {
  const taking = (bounds: object, options: Partial<Options> = {}) => {
    const data = utf8.encode('state')
    const { lead, run } = alone({ server: { snapshots: { ...bounds, take: (index) => of({ index, data }) }, ...options }, wiring: waiting })
    const server = lead()
    const write = (count: number, text = '') => {
      for (let i = 0; i < count; i++) {
        server.propose(text)
        run(1)
      }
    }
    return { server, run, write, data, base: () => now(server.state$)!.log.base.index }
  }

  it('replaces the log after a minute, with the data that it had at first', () => {
    const { server, run, write, data, base } = taking({ everyEntries: 10 })
    write(12)
    data.fill(0)
    run(59_000)
    expect(base()).toBe(0)
    run(1_000)
    const given = seen(server.apply$, (one) => (one._tag === 'State' ? utf8.decode(one.data) : one.index))
    run(1)
    expect(given).toEqual(['state', 11, 12, 13])
  })

  it.each([
    ['entries', { everyEntries: 10 }, {}, 18, 10],
    ['bytes', { everyBytes: 10_000 }, {}, 19, 11],
    ['a log that is nearly full', { everyBytes: 10_000 }, { maxLogBytes: 22_000, maxCommandBytes: 2_000 }, 14, 11],
  ])('goes sooner for %s', (_, bounds, options, count, index) => {
    const { write, base } = taking(bounds, options)
    write(count, 'x'.repeat(1_000))
    expect(base()).toBe(0)
    write(1, 'x'.repeat(1_000))
    expect(base()).toBe(index)
  })

  it('is stored although no run of its server lasts for a minute', () => {
    const snapshots = { everyEntries: 100, take: (index: LogIndex) => of({ index, data: utf8.encode('state') }) }
    const { create, run } = alone({ server: { snapshots }, wiring: waiting })
    const lengths = Array.from({ length: 6 }, () => {
      const server = create('n1')
      server.start()
      run(1_000)
      for (let i = 0; i < 80; i++) server.propose('')
      run(100)
      const { log } = now(server.state$)!
      server.kill()
      return log.lastIndex - log.base.index
    })
    expect(Math.max(...lengths)).toBeLessThanOrEqual(200)
  })

  it('is taken later too, if one of the program has begun in the turn in which it became due', () => {
    const scheduler = new VirtualTimeScheduler()
    const { server, base } = taking({ everyEntries: 10 }, { scheduler })
    const run = (ms: number) => {
      scheduler.maxFrames = scheduler.now() + ms
      scheduler.flush()
    }
    server.state$.pipe(first(({ lastApplied }) => lastApplied === 10)).subscribe(() => server.snapshot(10, utf8.encode('own')))
    run(1_000)
    for (let i = 0; i < 19; i++) {
      server.propose('')
      run(1)
    }
    run(61_000)
    expect(base()).toBe(20)
  })

  it('gives way to a newer one of the program, which does not wait', () => {
    const { server, run, write, base } = taking({ everyEntries: 10 })
    write(12)
    server.snapshot(12, utf8.encode('own'))
    run(1)
    expect(base()).toBe(12)
    write(9)
    run(60_000)
    expect(base()).toBe(22)
  })
})

const waitingStores = (options: Partial<StoreOptions<{ counter: typeof counter }>>, clock = {}) => {
  const cluster = running({ counter }, options)
  Object.assign(cluster.scheduler, clock)
  for (const id of ids) {
    cluster.crash(id)
    cluster.make(id, {}, { shared: waiting }).start()
  }
  cluster.run(2_000)
  return cluster
}

it('the snapshot that a store takes for a long replay waits too, until the replay is long again', () => {
  let wallMs = 0
  // Each command that is applied asks the heap for room.
  const heap = { ...heapOf(Infinity), checkRoom: () => void (wallMs += 500) }
  const { endOf, store } = waitingStores({ heap }, { wallNow: () => wallMs })
  const { state$ } = ids.map(store).find(({ raft }) => now(raft.role$) === 'Follower')!.raft
  const tails = seen(state$.pipe(distinctUntilKeyChanged('log', (a, b) => a.base === b.base)), ({ log }) => log.lastIndex - log.base.index)
  for (let i = 0; i < 40; i++) endOf(counter.added(1))
  expect(tails.slice(1, 3).map((tail) => Number(tail) >= 3)).toEqual([true, true])
})

describe('a reader that pauses at a snapshot', () => {
  it('loses no command of a scan, also if all servers crash, and none applies twice', () => {
    const options = { stateMachine: scanMachine((list: number[], n: number) => void list.push(n), []), snapshots: { everyEntries: 100 } }
    const { deploy, send, servers, run, values } = scanCluster()
    const numbers = Array.from({ length: 110 }, (_, n) => n)
    deploy(options, withWaitingSnapshots)
    send(0, numbers.slice(0, 90))
    const positions = seen(servers[1]!.outcomes(), ({ position }) => position)
    run(10)
    const after = positions.at(-1)
    for (const n of numbers.slice(90)) send(0, [n], 1_000)
    deploy(options, withWaitingSnapshots)
    const resumed = seen(servers[2]!.outcomes({ after }), (outcome) => outcome._tag === 'Command' && outcome.command)
    run(60_000)
    expect(resumed).toEqual(numbers.slice(90))
    expect(servers.map(({ state$ }) => now(state$)!.log.base.index > 90)).toEqual([true, true, true])
    deploy(options, withWaitingSnapshots)
    expect(values()).toEqual(ids.map(() => numbers))
  })

  it('loses no command of a store', () => {
    const { endOf, store, run } = waitingStores({ snapshots: { everyEntries: 30 } })
    for (let i = 0; i < 20; i++) endOf(counter.added(1))
    const positions = seen(store('n2').changes(), ({ position }) => position)
    run(10)
    const after = positions.at(-1)
    for (let i = 0; i < 20; i++) endOf(counter.added(1))
    const resumed = seen(store('n3').changes({ after }), ({ _tag }) => _tag)
    run(60_000)
    expect([resumed, now(store('n3').raft.state$)!.log.base.index]).toEqual([Array(20).fill('Command'), 30])
  })
})
