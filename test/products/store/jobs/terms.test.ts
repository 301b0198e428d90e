import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { map, mergeMap, NEVER, of, Subject, timer } from 'rxjs'
import type { Condition } from '../../../../src/raft/conditions.js'
import { Conditions } from '../../../../streams/server/life/conditions.js'
import { type Command, decline, slice, table } from '../../../../streams/store.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, running, storeCluster } from '../cluster.js'

/* What the commands of jobs may do when a row or the lead moves under them. */

const holds = slice({
  name: 'holds',
  initial: { rows: table<{ until: number }>().index('until'), notes: [] as string[] },
  reducers: (reducer) => ({
    held: reducer(t.type({ id: t.string, ms: t.number }), ({ rows }, { id, ms }, { now }) => rows.set(id, { until: now + ms })),
    renewed: reducer(t.string, ({ rows }, id, { now }) => (rows.has(id) ? rows.set(id, { until: now + 60_000 }) : decline('gone'))),
    expired: reducer(t.string, ({ rows }, id) => void rows.delete(id)),
    noted: reducer(t.string, ({ notes }, note) => void notes.push(note)),
  }),
})

const cluster = () => {
  const all = running({ holds })
  const stores = ids.map(all.store)
  const due = (work: (id: string) => unknown): string[] => {
    const ends: string[] = []
    for (const store of stores)
      store
        .due('expire', { rows: (state) => state.holds.rows, at: 'until', work: ({ id }) => work(id) as Command<never> })
        .subscribe(({ _tag }) => ends.push(_tag))
    all.run(2_000)
    return ends
  }
  return { ...all, stores, due, state: () => all.leader().getState().holds }
}

describe('a row that is renewed while its work runs', () => {
  /** The renewal is dispatched before the command of the work, and the state does not have it yet. */
  const renewedDuring = (work: (id: string) => unknown) => {
    const { due, leader, run, state, warnings } = cluster()
    const ends = due((id) => (leader().dispatch(holds.renewed(id)), work(id)))
    leader().dispatch(holds.held({ id: 'a', ms: 100 }))
    run(2_000)
    return { isHeld: state().rows.has('a'), notes: state().notes, ends, warnings }
  }

  it.each<[string, (id: string) => unknown]>([
    ['a command', holds.expired],
    ['several commands', (id) => [holds.noted(id), holds.expired(id)]],
  ])('stays if the work returns %s at once, and the run is no failure', (_, work) => {
    expect(renewedDuring(work)).toEqual({ isHeld: true, notes: [], ends: ['Done'], warnings: [] })
  })

  it('gets the command of work that returns a stream, whose effect has happened', () => {
    expect(renewedDuring((id) => of(holds.noted(id)))).toMatchObject({ notes: ['a'], ends: ['Done'] })
  })
})

it('a renewal between two commands of a run keeps its row, also in the batch of the first', () => {
  const { due, leader, run, state } = cluster()
  const store = leader()
  const dispatch = store.dispatch.bind(store)
  store.dispatch = ((command: Command<never>, options: never) => {
    const dispatched = dispatch(command, options)
    if (holds.noted.match(command)) dispatch(holds.renewed('a'))
    return dispatched
  }) as never
  const ends = due((id) => [holds.noted(id), holds.expired(id)])
  store.dispatch(holds.held({ id: 'a', ms: 100 }))
  run(2_000)
  expect([state().rows.has('a'), state().notes, ends]).toEqual([true, ['a'], ['Done']])
})

it('the commands after the one that has finished a row still run', () => {
  const { due, leader, run, state } = cluster()
  const ends = due((id) => [holds.expired(id), holds.noted(id)])
  leader().dispatch(holds.held({ id: 'a', ms: 100 }))
  run(2_000)
  expect([state().rows.size, state().notes, ends]).toEqual([0, ['a'], ['Done']])
})

it('the expiry of a deposed leader does not reach a row that its successor has renewed', () => {
  const { due, leader, followers, network, run, state } = cluster()
  const [first, [other]] = [leader(), followers()]
  let isFirst = true
  due((id) => {
    if (!isFirst) return holds.renewed(id)
    isFirst = false
    network.isolate(first.id)
    return holds.expired(id)
  })
  first.dispatch(holds.held({ id: 'a', ms: 100 }))
  run(10_000)
  expect(other!.getState().holds.rows.has('a')).toBe(true)
  network.heal()
  run(10_000)
  expect(state().rows.has('a')).toBe(true)
})

describe.each([undefined, 30_000])('the command of a schedule with the timeout %s, whose leader is deposed,', (timeoutMs) => {
  it.each([
    ['is dropped if it has the signal of its run', true, ['2']],
    ['reaches the next leader without it', false, ['2', '1']],
  ])('%s', (_, hasSignal, notes) => {
    const { stores, network, scheduler, run, state } = cluster()
    let count = 0
    for (const store of stores)
      store
        .schedule('poll', { everyMs: 10_000, timeoutMs }, ({ signal }) => {
          if (++count === 1) network.isolate(store.id)
          const note = holds.noted(String(count))
          return timer(50, scheduler).pipe(mergeMap(() => store.dispatch(note, hasSignal ? { signal } : {})))
        })
        .subscribe()
    while (count < 2) run(500)
    run(500)
    network.heal()
    run(5_000)
    expect(state().notes).toEqual(notes)
  })
})

describe.each<[string, (store: ReturnType<ReturnType<typeof cluster>['leader']>) => unknown]>([
  ['a transfer', ({ raft }) => raft.transferLeadership()],
  ['a resignation', ({ raft, id }) => raft.changeMembership({ demote: [id] })],
  ['close()', (store) => store.close()],
])('%s', (_, leave) => {
  const mailing = () => {
    const all = cluster()
    const sent: string[] = []
    for (const store of all.stores) store.singleton('unrelated', () => NEVER).subscribe()
    const ends = all.due((id) => (sent.push(id), timer(200, all.scheduler).pipe(map(() => holds.expired(id)))))
    return { ...all, sent, ends, first: all.leader() }
  }

  it('lets the run in flight end, with its command', () => {
    const { first, run, sent, ends, state } = mailing()
    first.dispatch(holds.held({ id: 'a', ms: 0 }))
    run(100)
    leave(first)
    run(10_000)
    expect([sent, ends, state().rows.size]).toEqual([['a'], ['Done'], 0])
  })

  it('starts no run while it waits for the calls in flight', () => {
    const { first, leader, run, sent, ends } = mailing()
    first.dispatch(holds.noted('opens the session'))
    run(100)
    first.dispatch(holds.held({ id: 'a', ms: 0 }))
    run(1)
    const later = record(first.dispatch(holds.noted('in the next batch')))
    leave(first)
    run(10_000)
    expect([sent, ends, later.values[0]?._tag]).toEqual([['a'], ['Done'], 'Reduced'])
    expect([last(leader().raft.role$), leader() === first]).toEqual(['Leader', false])
  })
})

describe('while a leader waits for a long run', () => {
  const waiting = () => {
    const all = storeCluster({ holds }, { onTrouble: () => undefined })
    const condition$ = new Subject<Condition | null>()
    const conditions = new Map(ids.map((id) => [id, new Conditions()]))
    for (const id of ids) all.make(id, {}, { shared: { conditions: conditions.get(id)! } }).start()
    all.run(2_000)
    const first = all.leader()
    conditions.get(first.id)!.follow(condition$)
    const work = ({ id }: { id: string }) => timer(8_000, all.scheduler).pipe(map(() => holds.expired(id)))
    const ends = record(first.due('expire', { rows: (state) => state.holds.rows, at: 'until', work }).pipe(map(({ _tag }) => _tag)))
    first.dispatch(holds.held({ id: 'a', ms: 0 }))
    all.run(1_000)
    return { ...all, first, ends, condition$ }
  }

  it('a hand-over whose cause has gone is called off', () => {
    const { first, leader, ends, condition$, run } = waiting()
    condition$.next({ _tag: 'NoRoomForSnapshot', message: 'The disk is nearly full.' })
    run(1_000)
    condition$.next(null)
    first.dispatch(holds.held({ id: 'b', ms: 0 }))
    run(20_000)
    expect([leader().id, ends.values]).toEqual([first.id, ['Done', 'Done']])
  })

  it('a kill ends its transfer as Stopped', () => {
    const { first, run } = waiting()
    const transfer = record(first.raft.transferLeadership())
    run(100)
    first.kill()
    run(100)
    expect(transfer.values).toEqual([{ _tag: 'Stopped' }])
  })
})
