import { afterEach, describe, expect, it, jest } from '@jest/globals'
import {
  concat,
  concatWith,
  defer,
  exhaustMap,
  finalize,
  interval,
  last,
  map,
  mergeMap,
  NEVER,
  type Observable,
  of,
  repeat,
  type SchedulerLike,
  switchMap,
  takeUntil,
  timer,
} from 'rxjs'
import { createRaft, json, memoryStorage, type Raft, scanMachine, type WhileLeading } from 'rxraft'
import { createStore } from 'rxraft/store'
import { maxHeldCalls } from '../../../streams/raft/server/leaderWork.js'
import { counter } from '../../store/cluster.js'
import { seededRandom, virtualTime } from '../../virtualTime.js'
import { now, seen } from './cluster.js'
import { tagOf } from './plannedChanges.js'

type Call = Observable<Readonly<Record<'_tag', string>>>

/** A server of any kind that counts its commands. */
interface Counting extends WhileLeading, Pick<Raft, 'start' | 'close' | 'kill'> {
  readonly raft: Pick<Raft, 'id' | 'role$' | 'state$' | 'stopped$'>
  readonly add: () => Call
  readonly read: () => Observable<unknown>
  readonly count: () => number | undefined
}

type Parts = Pick<Parameters<typeof createStore>[0], 'id' | 'network' | 'storage'> & { scheduler: SchedulerLike; random: () => number }

const kinds = {
  'plain server': (parts: Parts): Counting => {
    const raft = createRaft({ ...parts, codec: json<number>() })
    const applied = seen(raft.apply$)
    return { ...raft, raft, add: () => raft.propose(1), read: () => raft.readIndex(), count: () => applied.length }
  },
  scan: (parts: Parts): Counting => {
    const raft = createRaft({ ...parts, stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
    return { ...raft, raft, add: () => raft.propose(1), read: () => raft.readValue(), count: () => now(raft.value$) }
  },
  store: (parts: Parts): Counting => {
    const store = createStore({ ...parts, slices: { counter }, drainMs: 2_000 })
    return { ...store, add: () => store.dispatch(counter.added(1)), read: () => store.read$(), count: () => store.getState().counter }
  },
}

const ids = ['n1', 'n2', 'n3']

/** A `close()` that a test leaves unfinished would watch the real clock. */
const endings: Array<() => void> = []

const clusterOf = (kind: keyof typeof kinds) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(1))
  const make = (id: string): Counting => kinds[kind]({ id, network: network.join(id), storage: memoryStorage(ids), scheduler, random })
  const servers = ids.map(make)
  for (const server of servers) server.start()
  run(3_000)
  endings.push(() => run(10_000))
  const leader = servers.find(({ raft }) => now(raft.role$) === 'Leader')!
  /** Emits whether a command was applied. */
  const add = () =>
    leader.add().pipe(
      last(),
      map(tagOf),
      map((tag) => ['Applied', 'Reduced'].includes(tag) || tag),
    )
  return { scheduler, network, run, leader, add, followers: servers.filter((server) => server !== leader) }
}

afterEach(() => {
  for (const end of endings.splice(0)) end()
  jest.restoreAllMocks()
})

describe.each(['plain server', 'scan', 'store'] as const)('whileLeading of a %s', (kind) => {
  it('begins with the term, when the last acknowledged command is applied', () => {
    const { leader, followers, network, run } = clusterOf(kind)
    const works = followers.map((server) =>
      seen(server.whileLeading((term) => of([term === now(server.raft.state$)!.currentTerm, server.count()]))),
    )
    leader.add().subscribe({
      complete: () => {
        network.isolate(leader.raft.id)
        leader.kill()
      },
    })
    run(5_000)
    expect(works.flat()).toEqual([[true, 1]])
  })

  it('ends with the lead, and completes with the server', () => {
    const { leader, network, run } = clusterOf(kind)
    const ended = jest.fn()
    const values = seen(leader.whileLeading(NEVER.pipe(finalize(ended))))
    run(100)
    network.isolate(leader.raft.id)
    run(3_000)
    expect([ended.mock.calls.length, values]).toEqual([1, []])
    leader.kill()
    expect(values).toEqual(['|'])
  })

  it.each([0, 1, 2, 3])('gets the outcome of each claim and no refusal, if close() comes %i ms later', (ms) => {
    const { leader, followers, add, run, scheduler } = clusterOf(kind)
    const ends = seen(leader.whileLeading(interval(1, scheduler).pipe(mergeMap(add))))
    run(100 + ms)
    leader.close()
    run(3_000)
    expect(ends).toEqual([...Array<boolean>(followers[0]!.count()!).fill(true), '|'])
  })

  it('gets the answer of a read in flight', () => {
    const { leader, run } = clusterOf(kind)
    const reads = seen(leader.whileLeading(defer(leader.read).pipe(repeat())))
    run(100)
    const before = reads.length
    leader.close()
    run(3_000)
    expect(reads.length).toBeGreaterThan(before + 1)
  })

  it('is torn down before a later call ends as Stopped, and its teardown is served', () => {
    const { leader, followers, add, run } = clusterOf(kind)
    const order: unknown[] = []
    leader.whileLeading(NEVER.pipe(finalize(() => (order.push('teardown'), leader.add())))).subscribe()
    run(100)
    leader.add()
    leader.close()
    add().subscribe((end) => order.push(end))
    run(3_000)
    expect([order, followers[0]!.count()]).toEqual([['teardown', 'Stopped'], 2])
  })

  it('is ended early if too many calls are held', () => {
    const { leader, run } = clusterOf(kind)
    const ended = jest.fn()
    leader.whileLeading(NEVER.pipe(finalize(ended))).subscribe()
    run(100)
    leader.add()
    leader.close()
    for (let n = 0; n < maxHeldCalls; n++) leader.add()
    expect(ended).not.toHaveBeenCalled()
    expect([seen(leader.add(), tagOf), ended.mock.calls.length]).toEqual([['Stopped', '|'], 1])
  })

  it('finishes its item if it listens to closing$', () => {
    const { leader, add, run, scheduler } = clusterOf(kind)
    const item = () => concat(add(), timer(1_500, scheduler).pipe(switchMap(add)))
    const tickUntil = (closing$: Observable<void>) => interval(1, scheduler).pipe(takeUntil(closing$))
    const ends = seen(leader.whileLeading((_, closing$) => tickUntil(closing$).pipe(exhaustMap(item))))
    run(100)
    leader.close()
    run(1_900)
    expect([ends, now(leader.raft.stopped$)]).toEqual([[true, true, '|'], { _tag: 'Closed' }])
  })

  it('is cut off at the deadline if it listens to closing$ and never completes', () => {
    const { leader, run } = clusterOf(kind)
    const ended = jest.fn()
    leader.whileLeading((_, closing$) => closing$.pipe(concatWith(NEVER), finalize(ended))).subscribe()
    run(100)
    leader.close()
    run(kind === 'store' ? 1_999 : 4_999)
    expect(ended).not.toHaveBeenCalled()
    run(20)
    expect(ended).toHaveBeenCalled()
  })

  it('refuses work of another type', () => {
    expect(() => clusterOf(kind).leader.whileLeading(Promise.resolve() as never)).toThrow('work: must be an Observable, or a function')
  })
})
