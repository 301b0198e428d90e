import { describe, expect, it } from '@jest/globals'
import { NEVER, startWith } from 'rxjs'
import { Conditions } from '../../../../streams/server/life/conditions.js'
import { slice, type StateOf, table } from '../../../../streams/store.js'
import type { Store } from '../../../../streams/products/store/createStore.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { now, seen } from '../../../server/cluster.js'
import { tagOf } from '../../../server/plannedChanges.js'
import { counter, ids, running, storeCluster } from '../cluster.js'

const holds = slice({ name: 'holds', initial: table<{ until: number | null }>().index('until'), reducers: {} })

const works = {
  whileLeading: (store: Store<unknown>) => store.whileLeading(NEVER),
  singleton: (store: Store<unknown>) => store.singleton('job', () => NEVER),
}

/** A cluster whose leader has a session, and runs this work. */
const working = (work: (store: Store<unknown>) => { subscribe(): unknown }, options: Parameters<typeof running>[1] = {}) => {
  const cluster = running({ counter, holds }, options as never)
  const [first, others] = [cluster.leader(), cluster.followers()]
  work(first).subscribe()
  first.dispatch(counter.added(0))
  cluster.run(500)
  const add = (n: number, store = first) => seen(store.dispatch(counter.added(n)), tagOf)
  const sums = () => [...new Set([first, ...others].map((store) => store.getState().counter))]
  /** Lets the others elect a leader, and then mends all links. */
  const replace = (meanwhile = (): void => undefined): void => {
    cluster.run(3_000)
    meanwhile()
    cluster.network.heal()
    cluster.run(5_000)
  }
  const muteFollowers = (): void => others.forEach(({ id }) => cluster.network.cutOneWay(id, first.id))
  return { ...cluster, first, others, add, sums, replace, muteFollowers }
}

describe.each(['whileLeading', 'singleton'] as const)('a command at a leader that runs %s', (kind) => {
  it('ends as NotLeader if its term ends first, whether it was sent or has waited', async () => {
    const { first, network, run, add, sums, replace } = working(works[kind])
    network.isolate(first.id)
    const sent = first.dispatch(counter.added(1))
    run(10)
    const waiting = add(10)
    replace()
    expect([waiting, sums()]).toEqual([['NotLeader', '|'], [0]])
    await expect(sent.result()).rejects.toMatchObject({ reason: { _tag: 'NotLeader' }, mayBeApplied: false })
  })

  it('gets its outcome if the next leader commits its entry', () => {
    const { add, sums, replace, muteFollowers } = working(works[kind])
    muteFollowers()
    const ends = add(1)
    replace()
    expect([ends, sums()]).toEqual([['Reduced', '|'], [1]])
  })

  it('does not fail if the leader is unwell and hands over by itself, nor does a later one', () => {
    const { make, leader, run } = storeCluster({ counter })
    const conditions = new Map(ids.map((id) => [id, new Conditions()]))
    for (const id of ids) make(id, {}, { shared: { conditions: conditions.get(id)! } }).start()
    run(2_000)
    const first = leader()
    works[kind](first).subscribe()
    run(500)
    const add = () => seen(first.dispatch(counter.added(1)), tagOf)
    const before = add()
    conditions.get(first.id)!.follow(NEVER.pipe(startWith({ _tag: 'DiskFull', message: 'The disk is full.' } as const)))
    const later = Array.from({ length: 300 }, () => (run(1), add()))
    run(3_000)
    expect([now(first.raft.role$), new Set([before, ...later].flat()), first.getState().counter]).toEqual([
      'Follower',
      new Set(['Reduced', '|']),
      301,
    ])
  })

  it('passes on once the work has ended with the lead', () => {
    const { first, network, run, add, sums, replace } = working(works[kind])
    network.isolate(first.id)
    run(1_500)
    const ends = add(1)
    replace()
    expect([ends, sums()]).toEqual([['Reduced', '|'], [1]])
  })

  it.each(['transfer', 'demotion'])('does not fail at a %s, nor does a later one', (change) => {
    const { first, run, add, sums } = working(works[kind])
    const before = Array.from({ length: 900 }, () => add(1))
    if (change === 'transfer') first.raft.transferLeadership()
    else first.raft.changeMembership({ demote: [first.id] })
    const later = Array.from({ length: 50 }, () => (run(1), add(1)))
    run(3_000)
    expect([now(first.raft.role$), new Set([before, later].flat(2)), sums()]).toEqual(['Follower', new Set(['Reduced', '|']), [950]])
  })
})

describe('a batch of an ended term', () => {
  const snapshots = { everyEntries: 5, keepEntries: 0 }

  it.each([
    ['applied', 'Reduced', 101],
    ['lost', 'NotLeader', 100],
  ])('that was %s ends as %s, although a snapshot hides that', (fate, end, sum) => {
    const { first, others, network, run, add, sums, replace, muteFollowers } = working(works.whileLeading, { snapshots })
    const restores = seen(first.raft.restored$)
    const before = restores.length
    if (fate === 'applied') muteFollowers()
    else network.isolate(first.id)
    const ends = add(1)
    run(20)
    network.isolate(first.id)
    replace(() => {
      for (let n = 0; n < 100; n++) run((add(1, others[0]), 20))
    })
    expect([restores.length > before, ends, sums()]).toEqual([true, [end, '|'], [sum]])
  })

  it('is Indeterminate if its session has expired meanwhile', () => {
    const { first, others, network, run, add, sums, replace } = working(works.whileLeading)
    network.isolate(first.id)
    const ends = add(1)
    replace(() => {
      internalsOfStore(others[0]!).execute({ _tag: 'Expire', unusedSince: 1e9, limit: 1e9 }).subscribe()
      run(100)
    })
    expect([ends, sums()]).toEqual([['Indeterminate', '|'], [0]])
  })

  it('lets its other commands pass on, such as those of an operator', () => {
    const { first, network, add, sums, replace } = working(works.whileLeading)
    network.isolate(first.id)
    const ends = [add(1), seen(internalsOfStore(first).dispatchFrom('operator')(counter.added(10)), tagOf)]
    replace()
    expect([ends.flat(), sums()]).toEqual([['NotLeader', '|', 'Reduced', '|'], [10]])
  })
})

describe('no command is bound to a term', () => {
  const jobs = {
    schedule: (store: Store<unknown>) => store.schedule('tick', { everyMs: 100 }, () => NEVER),
    due: (store: Store<unknown>) =>
      (store as Store<StateOf<{ holds: typeof holds }>>).due('expire', { rows: (state) => state.holds, at: 'until', work: () => NEVER }),
  }

  it.each(['schedule', 'due'] as const)('by %s', (kind) => {
    const { first, network, add, sums, replace } = working(jobs[kind])
    network.isolate(first.id)
    const ends = add(1)
    replace()
    expect([ends, sums()]).toEqual([['Reduced', '|'], [1]])
  })
})
