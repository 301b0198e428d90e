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
import { maxHeldCalls } from '../../streams/server/life/leaderWork.js'
import { counter } from '../products/store/cluster.js'
import { seededRandom, virtualTime } from '../virtualTime.js'
import { now, seen } from './cluster.js'
import { tagOf } from './plannedChanges.js'
import { progressOf } from '../progress.js'

type Call = Observable<Readonly<Record<'_tag', string>>>

/** A server of any kind that counts its commands. */
interface Counting extends WhileLeading, Pick<Raft, 'start' | 'close' | 'kill'> {
  readonly raft: Pick<Raft, 'id' | 'role$' | 'state$' | 'stopped$' | 'transferLeadership' | 'changeMembership'>
  readonly add: () => Call
  readonly read: () => Observable<unknown>
  readonly count: () => number | undefined
}

type Parts = Pick<Parameters<typeof createStore>[0], 'id' | 'network' | 'storage'> & { scheduler: SchedulerLike; random: () => number }

const kinds = {
  'plain server': (parts: Parts): Counting => {
    const raft = createRaft({ ...parts, codec: json<number>() })
    const applied = seen(raft.apply$)
    return { ...raft, raft, add: () => raft.propose(1).progress$, read: () => raft.readIndex().progress$, count: () => applied.length }
  },
  scan: (parts: Parts): Counting => {
    const raft = createRaft({ ...parts, stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
    return {
      ...raft,
      raft,
      add: () => progressOf(raft.propose(1)),
      read: () => progressOf(raft.readValue()),
      count: () => now(raft.value$),
    }
  },
  store: (parts: Parts): Counting => {
    const store = createStore({ ...parts, slices: { counter }, drainMs: 2_000 })
    return {
      ...store,
      add: () => store.dispatch(counter.added(1)).progress$,
      read: () => store.read$(),
      count: () => store.getState().counter,
    }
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

  it.each(['cut', 'transfer', 'demotion', 'close', 'kill', 'unsubscribe'] as const)(
    'aborts the signal of completed work at a %s',
    (end) => {
      const { leader, network, run } = clusterOf(kind)
      const signals: AbortSignal[] = []
      const work = leader.whileLeading((_term, _closing$, signal) => of(signals.push(signal))).subscribe()
      run(100)
      expect(signals.map(({ aborted }) => aborted)).toEqual([false])
      const ends = {
        ...leader,
        cut: () => network.isolate(leader.raft.id),
        transfer: () => leader.raft.transferLeadership(),
        demotion: () => leader.raft.changeMembership({ demote: [leader.raft.id] }),
        unsubscribe: () => work.unsubscribe(),
      }
      ends[end]()
      run(end === 'cut' || end === 'close' ? 2_000 : 0)
      expect(signals.map(({ aborted }) => aborted)).toEqual([true])
    },
  )

  it('aborts the signal at once if the work itself hands over as it begins', () => {
    const { leader, run } = clusterOf(kind)
    let isAborted = false
    const works = seen(
      leader.whileLeading((_term, _closing$, signal) => {
        leader.raft.transferLeadership()
        isAborted = signal.aborted
        return NEVER
      }),
    )
    run(1_000)
    expect([isAborted, works]).toEqual([true, []])
  })

  it('ends before a transfer, which awaits the commands in flight and those of the teardown', () => {
    const { leader, add, run } = clusterOf(kind)
    const order: unknown[] = []
    const call = () => add().subscribe((end) => order.push(end))
    leader.whileLeading(NEVER.pipe(finalize(() => (order.push('teardown'), call())))).subscribe()
    run(100)
    call()
    leader.raft.transferLeadership().subscribe(({ _tag }) => order.push(_tag))
    run(1_000)
    expect(order.filter((step) => step !== 'Started')).toEqual(['teardown', true, true, 'Transferred'])
  })

  it('begins again with a new signal after a transfer that fails, and goes on at one that is refused', () => {
    const { leader, followers, network, run } = clusterOf(kind)
    const signals = seen(leader.whileLeading((_term, _closing$, signal) => of(signal))) as AbortSignal[]
    run(100)
    leader.raft.transferLeadership('n9')
    network.isolate(followers[0]!.raft.id)
    leader.raft.transferLeadership(followers[0]!.raft.id)
    run(100)
    expect(signals.length).toBe(1)
    run(1_000)
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false])
  })

  it('begins again if its own demotion is refused after the wait', () => {
    const { leader, followers, network, add, run } = clusterOf(kind)
    const begun = seen(leader.whileLeading(of('begun')))
    run(100)
    add()
    network.isolate(followers[0]!.raft.id)
    leader.raft.transferLeadership(followers[0]!.raft.id)
    const change = seen(leader.raft.changeMembership({ demote: [leader.raft.id] }), tagOf)
    run(2_000)
    expect([change, begun]).toEqual([
      ['Transferring', '|'],
      ['begun', 'begun'],
    ])
  })

  it('refuses work of another type', () => {
    expect(() => clusterOf(kind).leader.whileLeading(Promise.resolve() as never)).toThrow('work: must be an Observable, or a function')
  })
})
