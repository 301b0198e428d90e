import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, Subject } from 'rxjs'
import { applyAll } from '../../../../src/products/kv/apply.js'
import { anonymous, type KvCommand, type TxnOp } from '../../../../src/products/kv/command.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { everything, key, withPrefix } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { type Changes, type WatchOptions, watchStore } from '../../../../streams/products/kv/server/watch.js'
import { WatchError } from '../../../../streams/products/kv/watchError.js'
import { bytes, ids, record, text, type VirtualCluster, virtualCluster } from './cluster.js'
import { seededRandom } from '../../../virtualTime.js'

/** A store in virtual time, with writes and watches. */
const written = () => {
  const scheduler = new VirtualScheduler()
  const store$ = new BehaviorSubject(emptyStore())
  const execute = (...commands: ReadonlyArray<KvCommand>): void => {
    const { appliedIndex } = store$.value
    const entries = commands.map((command, i) => ({ index: appliedIndex + i + 1, command: encodeRequest({ caller: anonymous, command }) }))
    store$.next(applyAll(store$.value, entries).store)
  }
  const put = (name: string): TxnOp => ({ _tag: 'Put', key: key(name), value: bytes(name), prevKv: false })
  return {
    store$,
    execute,
    put,
    write: (...names: ReadonlyArray<string>) => execute(...names.map(put)),
    watch: (options: Partial<WatchOptions> = {}) => record(watchStore(store$, scheduler, { range: everything, ...options })),
    run: (forMs = 0) => scheduler.runUntil(scheduler.now() + forMs),
  }
}

const reported = ({ values }: { readonly values: ReadonlyArray<Changes> }) =>
  values.flatMap(({ revision, changes }) => changes.map((change) => `${revision}:${change.key}`))

describe('a watch', () => {
  it('has the past, then the present, each revision once', () => {
    const { write, watch, run } = written()
    write('a', 'b', 'c')
    const fromThree = watch({ fromRevision: revision(3) })
    const fromNow = watch()
    write('d')
    run()
    write('e')
    run()
    expect(reported(fromThree)).toEqual(['3:b', '4:c', '5:d', '6:e'])
    expect(reported(fromNow)).toEqual(['5:d', '6:e'])
  })

  it('waits for a future revision', () => {
    const { write, watch, run } = written()
    const ahead = watch({ fromRevision: revision(4) })
    for (const name of ['a', 'b', 'c', 'd']) {
      write(name)
      run()
    }
    expect(reported(ahead)).toEqual(['4:c', '5:d'])
  })

  it('has all changes of a revision at once', () => {
    const { put, execute, watch, run } = written()
    const all = watch()
    execute({ _tag: 'Txn', compares: [], success: [put('a1'), put('b'), put('a2')], failure: [] })
    run()
    expect(all.values.map(({ revision, changes }) => [revision, changes.length])).toEqual([[2, 3]])
  })

  it('has revisions that are there at the same time together, if it may, up to some bytes', () => {
    const { write, watch, run } = written()
    write('a', 'b', 'other')
    const range = { start: key('a'), end: key('c') }
    const together = (joinBytes: number) => watch({ range, fromRevision: revision(2), joinBytes })
    const [all, few] = [together(1 << 20), together(1)]
    run()
    write('b')
    run()
    const seen = ({ values }: typeof all) => values.map(({ revision, changes }) => [revision, changes.map((change) => change.revision)])
    // The last position counts revisions that changed other keys.
    expect(seen(all)).toEqual([
      [4, [2, 3]],
      [5, [5]],
    ])
    expect(seen(few)).toEqual([
      [2, [2]],
      [3, [3]],
      [5, [5]],
    ])
  })

  it('has no changes of other keys', () => {
    const { put, execute, write, watch, run } = written()
    const some = watch({ range: withPrefix(key('a')) })
    execute({ _tag: 'Txn', compares: [], success: [put('a1'), put('b'), put('a2')], failure: [] })
    write('c', 'a', 'bb')
    run()
    expect(reported(some)).toEqual(['2:a1', '2:a2', '4:a'])
  })

  it('reads a long past a slice at a time', () => {
    const { write, watch, run } = written()
    write(...Array.from({ length: 5_000 }, (_, i) => `k${i}`))
    const all = watch({ fromRevision: revision(1) })
    expect(all.values).toEqual([])
    run()
    expect(all.values.map(({ revision }) => revision)).toEqual(Array.from({ length: 5_000 }, (_, i) => i + 2))
  })

  it('stands still while it is paused, also in the middle of the past', () => {
    const { write, watch, run } = written()
    write('a', 'b', 'c')
    const paused$ = new Subject<boolean>()
    const all = watch({ fromRevision: revision(1), paused$ })
    const pausing = watch({ fromRevision: revision(1), paused$ })
    paused$.next(true)
    run()
    write('d')
    run()
    expect(reported(all)).toEqual([])
    paused$.next(false)
    run()
    expect([all, pausing].map(reported)).toEqual([
      ['2:a', '3:b', '4:c', '5:d'],
      ['2:a', '3:b', '4:c', '5:d'],
    ])
  })

  it('ends if its reader is paused too long, and can be resumed without a gap', () => {
    const { write, watch, run } = written()
    const slow = watch({ fromRevision: revision(1), paused$: new BehaviorSubject(true), maxBehind: 3 })
    write('a', 'b')
    run()
    expect(slow.error).toBeUndefined()
    write('c', 'd')
    run()
    expect(slow.error).toBeInstanceOf(WatchError)
    expect(slow.error).toMatchObject({ reason: { _tag: 'TooSlow', maxBehind: 3, nextRevision: 1 } })
    const resumed = watch({ fromRevision: revision(1) })
    run()
    expect(reported(resumed)).toEqual(['2:a', '3:b', '4:c', '5:d'])
  })

  it('fails with the oldest remaining revision if its next one was compacted', () => {
    const { write, watch, execute, run } = written()
    write('a', 'b', 'c', 'd')
    const paused$ = new BehaviorSubject(true)
    const late = watch({ fromRevision: revision(2), paused$ })
    const inTime = watch({ fromRevision: revision(4), paused$ })
    execute({ _tag: 'Compact', revision: revision(4) })
    paused$.next(false)
    run()
    expect(reported(late)).toEqual([])
    expect(late.error).toMatchObject({ reason: { _tag: 'Compacted', compactRevision: 4 }, message: expect.stringContaining('4') })
    expect(reported(inTime)).toEqual(['4:c', '5:d'])
  })

  it('reports its position, so that a watcher without changes can resume too', () => {
    const { write, watch, run } = written()
    const quiet = watch({ range: withPrefix(key('z')), fromRevision: revision(2), progressMs: 10 })
    write('a', 'b')
    run(10)
    write('z')
    run(5)
    expect(quiet.values.map(({ revision, changes }) => [revision, changes.length])).toEqual([
      [1, 0],
      [3, 0],
      [4, 1],
    ])
  })

  it('reports its position when it is asked, after all changes up to there', () => {
    const { write, watch, run } = written()
    const asked$ = new Subject<void>()
    const paused$ = new BehaviorSubject(false)
    const watched = watch({ fromRevision: revision(2), asked$, paused$ })
    write('a', 'b')
    asked$.next()
    paused$.next(true)
    write('c')
    asked$.next()
    paused$.next(false)
    run()
    expect(watched.values.map(({ revision, changes }) => [revision, changes.length])).toEqual([
      [2, 1],
      [3, 1],
      [3, 0],
      [4, 1],
    ])
  })
})

describe('a watch of a server from now on', () => {
  const put = (cluster: VirtualCluster, name: string): void => {
    cluster.leader().submit({ caller: anonymous, command: { _tag: 'Put', key: key(name), value: bytes(name), prevKv: false } })
  }

  it.each([{}, { snapshots: { everyEntries: 20 } }])('that starts has no old change, wherever it reads them (%j)', (options) => {
    const cluster = virtualCluster(1, options)
    cluster.run(1_000)
    const [starting] = cluster.servers().filter(({ id }) => id !== cluster.leader().id)
    cluster.crash(starting!.id)
    for (let i = 0; i < 50; i++) {
      put(cluster, `old${i}`)
      cluster.run(20)
    }
    const watched = record(cluster.start(starting!.id).watch({ range: everything }))
    cluster.run(3_000)
    put(cluster, 'new')
    cluster.run(200)
    expect(reported(watched)).toEqual(['52:new'])
  })

  it('has every write that follows the call, if the server had everything', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    for (const server of cluster.servers()) {
      const watched = record(server.watch({ range: everything }))
      put(cluster, 'next')
      cluster.run(200)
      expect(reported(watched)).toHaveLength(1)
    }
  })

  it.each(['begins in the past', 'was paused'])('lets a heartbeat pass after a few others, if a crowd %s', (how) => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const paused$ = new BehaviorSubject(how === 'was paused')
    put(cluster, 'old')
    cluster.run(200)
    let [reads, readsBeforeHeartbeat] = [0, 0]
    const onRead = (): void => void (reads++ === 0 && cluster.scheduler.schedule(() => void (readsBeforeHeartbeat = reads)))
    for (let i = 0; i < 80; i++)
      cluster
        .leader()
        .watch({ range: everything, fromRevision: revision(2), paused$ })
        .subscribe(onRead)
    cluster.run(100)
    paused$.next(false)
    cluster.run(100)
    expect([reads, readsBeforeHeartbeat]).toEqual([80, 16])
  })

  it('waits for a leader, and ends with its server', () => {
    const cluster = virtualCluster()
    const [watched, ended] = ['n1', 'n2'].map((id) => record(cluster.server(id).watch({ range: everything, progressMs: 1_000 })))
    expect([watched!.values, ended!.values]).toEqual([[], []])
    cluster.crash('n2')
    expect(ended!.completed).toBe(true)
    cluster.start('n2')
    cluster.run(2_000)
    expect(watched!.values[0]).toEqual({ revision: 1, changes: [] })
  })
})

describe('a client that watches', () => {
  it.each([1, 2, 3])('gets everything once and in order, whichever servers crash or compact (seed %i)', (seed) => {
    const cluster = virtualCluster(seed, { compaction: { keepRevisions: 60, everyMs: 200 } })
    const random = seededRandom(seed)
    cluster.run(1_000)
    const client = cluster.client({ timeoutMs: 60_000, watchIdleMs: 3_000 })
    const watched = record(client.watch('k', { fromRevision: 1 }))
    let next = 0
    const write = (): void => {
      if (next === 300) return
      client
        .execute({ _tag: 'Put', key: key(next % 3 === 0 ? 'other' : 'k'), value: bytes(String(next++)), prevKv: false })
        .subscribe(write)
    }
    for (let i = 0; i < 4; i++) write()
    for (let crashes = 0; crashes < 6; crashes++) {
      cluster.run(150)
      const id = ids[Math.floor(random() * ids.length)]!
      cluster.crash(id)
      cluster.run(100)
      cluster.start(id)
      cluster.run(900)
    }
    cluster.run(10_000)

    expect(watched.error).toBeUndefined()
    const found = watched.values.flatMap(({ events }) =>
      events.map((event) => (event._tag === 'Put' ? Number(text(event.item.value)) : null)),
    )
    const expected = Array.from({ length: 300 }, (_, i) => i).filter((i) => i % 3 !== 0)
    expect([...found].sort((a, b) => a! - b!)).toEqual(expected)
    const revisions = watched.values.map(({ revision }) => revision)
    expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))
    expect(cluster.leader().store().compactRevision).toBeGreaterThan(200)
  })

  it('from now on misses no write after the call, even if its server is far behind', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const client = cluster.client()
    const before = record(client.execute({ _tag: 'Put', key: key('k'), value: bytes('before'), prevKv: false }))
    cluster.run(200)
    expect(before.values).toMatchObject([{ _tag: 'Done' }])
    const follower = ids.find((id) => id !== cluster.leader().id)!
    cluster.network.isolate(follower)
    cluster.run(2_000)
    // The reads go to the leader. The watch goes to a server that was cut off before the second write.
    record(client.execute({ _tag: 'Put', key: key('k'), value: bytes('meanwhile'), prevKv: false }))
    cluster.run(500)
    const watcher = cluster.client({ random: () => ids.indexOf(follower) / ids.length + 0.01 })
    const watched = record(watcher.watch('k'))
    cluster.run(500)
    record(client.execute({ _tag: 'Put', key: key('k'), value: bytes('after'), prevKv: false }))
    cluster.run(500)
    cluster.network.heal()
    cluster.run(3_000)
    expect(watched.values.map(({ events }) => events.map((event) => event._tag === 'Put' && text(event.item.value)))).toEqual([['after']])
  })

  it('gets an error if the past is gone, with the revision from which to go on', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const client = cluster.client()
    record(client.load(Array.from({ length: 20 }, (_, i) => ({ key: 'k', value: String(i) }))))
    cluster.run(200)
    record(client.execute({ _tag: 'Compact', revision: revision(10) }))
    cluster.run(200)
    const watched = record(client.watch('k', { fromRevision: 5 }))
    cluster.run(200)
    expect(watched.error).toMatchObject({ name: 'WatchError', reason: { _tag: 'Compacted', compactRevision: 10 } })
  })

  it('goes on after a short time without servers, and ends after a long one, with the place to resume', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const watched = record(cluster.client().watch('k', { fromRevision: 1, timeoutMs: 5_000 }))
    cluster.run(500)
    const put = record(cluster.client().execute({ _tag: 'Put', key: key('k'), value: bytes('v'), prevKv: false }))
    cluster.run(500)
    expect([put.values, watched.values]).toMatchObject([[{ _tag: 'Done' }], [{ revision: 2 }]])
    ids.forEach(cluster.crash)
    cluster.run(3_000)
    ids.forEach(cluster.start)
    cluster.run(20_000)
    expect(watched.error).toBeUndefined()
    ids.forEach(cluster.crash)
    cluster.run(5_100)
    expect(watched.error).toMatchObject({ reason: { _tag: 'Disconnected' }, message: expect.stringContaining('go on from revision 3') })
  })

  it('without any server ends too, if it never reached one', () => {
    const nobody = virtualCluster()
    ids.forEach(nobody.crash)
    const watched = [{}, { fromRevision: 1 }].map((from) => record(nobody.client().watch('k', { ...from, timeoutMs: 500 })))
    nobody.run(600)
    expect(watched.map(({ error }) => (error as Error).name)).toEqual(['WatchError', 'WatchError'])
  })

  it('from half a revision is refused', () => {
    expect(() => virtualCluster().client().watch('k', { fromRevision: 1.5 })).toThrow('fromRevision')
  })

  it('goes to another server when one is silent', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const asked: string[] = []
    const { transport } = cluster
    const client = cluster.client({
      transport: {
        ...transport,
        watch: (id, ...rest) => {
          asked.push(id)
          return asked.length === 1 ? new Subject() : transport.watch(id, ...rest)
        },
      },
      watchIdleMs: 2_000,
    })
    const watched = record(client.watch('k'))
    cluster.run(1_000)
    record(client.execute({ _tag: 'Put', key: key('k'), value: bytes('v'), prevKv: false }))
    cluster.run(4_000)
    expect(asked).toHaveLength(2)
    expect(asked[0]).not.toBe(asked[1])
    expect(watched.values).toHaveLength(1)
  })
})
