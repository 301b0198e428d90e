import { describe, expect, it } from '@jest/globals'
import { concat, defer, from, ignoreElements, map, NEVER, type Observable, timer } from 'rxjs'
import type { Persist } from '../../src/raft/effect.js'
import { scanMachine } from '../../streams/index.js'
import { refuse } from '../../streams/storage/refuse.js'
import type { Storage } from '../../streams/storage/storage.js'
import { droppedWrite } from '../harnesses/mutations/scenarios/applyCh.js'
import { counter, running } from '../products/store/cluster.js'
import { ids, scanCluster } from '../scan/cluster.js'
import { alone, now, seen } from './cluster.js'

/** The same storage, whose writes pass through `around`. */
const wrapped = (disk: Storage, around: (batch: ReadonlyArray<Persist>, write$: Observable<unknown>) => Observable<unknown>): Storage => ({
  open: () =>
    from(disk.open()).pipe(
      map((opened) => ({
        ...opened,
        write: (batch) =>
          around(
            batch,
            defer(() => opened.write(batch)),
          ),
      })),
    ),
})

const isOfIndex = ([first]: ReadonlyArray<Persist>) => first!.write.entries.length === 0 && first!.write.commitIndex > 0

describe('the commit index', () => {
  const watched = (ofIndex: (write$: Observable<unknown>) => Observable<unknown> = (write$) => write$) => {
    const writes: string[] = []
    const one = alone({
      server: ({ disk }) => ({
        storage: wrapped(disk, (batch, write$) => {
          writes.push(isOfIndex(batch) ? `index ${batch[0]!.write.commitIndex}` : 'log')
          return isOfIndex(batch) ? ofIndex(write$) : write$
        }),
      }),
    })
    const server = one.lead()
    writes.length = 0
    return { ...one, server, writes }
  }

  it('is stored once when the log has been quiet for a second', () => {
    const { server, run, writes } = watched()
    for (const letter of 'abc') {
      server.propose(letter)
      run(900)
    }
    expect(writes.filter((write) => write !== 'index 1')).toEqual(['log', 'log', 'log'])
    run(100)
    expect(writes.splice(0).at(-1)).toBe('index 4')
    run(600_000)
    void server.close()
    run(1_000)
    expect([writes, now(server.stopped$)]).toEqual([[], { _tag: 'Closed' }])
  })

  it('delays the next write until its own has ended', () => {
    let isWriting = false
    const { server, run, writes, scheduler } = watched((write$) =>
      defer(() => {
        isWriting = true
        return concat(timer(500, scheduler).pipe(ignoreElements()), write$)
      }),
    )
    while (!isWriting) run(1)
    const proposal = server.propose('a')
    run(400)
    expect(writes).not.toContain('log')
    run(200)
    expect(now(proposal)?._tag).toBe('Applied')
  })

  const failure = { _tag: 'StorageFailed', message: 'The disk has failed.' } as const

  it.each([
    ['fails', refuse(failure)],
    ['hangs', NEVER],
  ])('does not fail a close if its write %s', (_, broken$) => {
    const { server, run, writes } = watched(() => broken$)
    server.propose('a')
    run(10)
    void server.close()
    run(6_000)
    expect([writes, now(server.stopped$)]).toEqual([['log', 'index 2'], { _tag: 'Closed' }])
  })

  it('stops a running server if its write fails, as any write does', () => {
    const { server, run } = watched(() => refuse(failure))
    const stops = seen(server.stopped$)
    run(2_000)
    expect(stops[0]).toMatchObject(failure)
  })

  it.each([1, 2, 3])('covers no entry that a dropped write would have replaced (%i)', (seed) => expect(droppedWrite.run(seed)).toEqual([]))
})

describe('after a start, the first state', () => {
  const stateMachine = scanMachine((stock: number, n: number) => stock + n, 1)

  it.each([
    ['close', 0],
    ['kill', 1_100],
  ] as const)('of a scan that has no leader is its last one: %s after %i ms', (end, idleMs) => {
    const { deploy, send, servers, run, start } = scanCluster()
    deploy({ stateMachine })
    for (const n of [5, -6, 10]) send(0, [n], 100)
    run(idleMs)
    for (const server of servers) void server[end]()
    run(5_000)
    const shown = ids.map((_, i) => {
      const states = seen(start(i, { stateMachine }).value$)
      run(100)
      servers[i]!.kill()
      return states
    })
    expect(shown).toEqual(ids.map(() => [10, '|']))
  })

  it('of an only voter has its whole log, also after a crash, and before an election', () => {
    const { lead, create, run } = alone({ server: { stateMachine: stateMachine as never, codec: undefined as never } })
    const server = lead()
    for (const n of [-1, 10]) {
      server.propose(n as never)
      run(1)
    }
    server.kill()
    const again = create('n1') as unknown as { value$: Observable<number> } & typeof server
    const states = seen(again.value$)
    again.start()
    run(1)
    expect([states, now(again.role$)]).toEqual([[10], 'Follower'])
  })

  it.each([{}, { snapshots: { everyEntries: 2 } }])('of a store is its last one, in each stream (%j)', (options) => {
    const { endOf, store, make, run } = running({ counter }, options)
    for (const n of [5, -5, 3, 3, 4]) endOf(counter.added(n))
    for (const id of ids) void store(id).close()
    run(10_000)
    const again = make('n2')
    const streams = [again.state$, again.optimistic$].map((state$) => seen(state$, (state) => state.counter))
    const selected = seen(again.select((state) => state.counter))
    let listened = again.getState().counter
    again.subscribe(() => (listened = again.getState().counter))
    again.start()
    run(100)
    expect([...streams, selected, listened]).toEqual([[10], [10], [10], 10])
  })
})
