import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { reduceEntry } from '../../../../src/products/store/log/entry.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { applyMarker, gracesOf, poisonProblem } from '../../../../src/products/store/log/attempts.js'
import { noJobs } from '../../../../src/products/store/log/jobs.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { machinesOf } from '../machines.js'
import { handOvers } from '../../../harnesses/mutations/scenarios/handOvers.js'

/** `strike` is called with the server at which the reducer `bad` runs. */
const running = (strike: (id: string) => void, options: { readonly maxCommandBytes?: number } = {}) => {
  const counterAt = (id: string) =>
    slice({
      name: 'counter',
      initial: 0,
      reducers: (reducer) => ({ added: reducer(t.number, (sum, n) => sum + n), bad: reducer((sum) => (strike(id), sum + 100)) }),
    })
  const counter = counterAt('')
  const cluster = storeCluster({ counter }, options)
  const { schedulerAt, freeze } = machinesOf(cluster)
  // n3 dispatches, and never leads.
  const start = (id: string) =>
    cluster.start(id, { slices: { counter: counterAt(id) }, scheduler: schedulerAt(id), electionPriority: id === 'n3' ? 0 : 100 })
  ids.forEach(start)
  cluster.store('n3').dispatch(counter.added(0))
  cluster.run(3_000)
  /** Sends each command as a page does that has lost its server: in a session of its own, and as a retry. */
  const retried = (commands: ReadonlyArray<StoreCommand>) => {
    const { execute } = internalsOfStore(cluster.store('n3'))
    const registered = commands.map(() => record(execute({ _tag: 'Register' })).values)
    cluster.run(1_000)
    return commands.map(({ type, payload }, i) => {
      const { session } = registered[i]![0]!.result as { readonly session: number }
      return record(execute({ ...reduceEntry({ session, serial: 0, commands: [{ type, payload }] }), isRetry: true })).values
    })
  }
  return { ...cluster, start, retried, freeze, counter, term: () => last(cluster.store('n3').raft.state$)!.currentTerm }
}

describe('a reducer that ends its process', () => {
  const deadly = (struck: string[] = []) => {
    const cluster = running((id) => {
      struck.push(id)
      cluster.crash(id)
      cluster.scheduler.schedule(() => void cluster.start(id), 50)
    })
    return cluster
  }

  it('gets no other batch blamed that was reduced just before it', () => {
    const { counter, retried, store, run } = deadly()
    const innocent = Array.from({ length: 20 }, () => counter.added(1))
    const ends = retried([...innocent, counter.bad()])
    run(400_000)
    expect(ends.flat()).toMatchObject([...innocent.map(() => null), poisonProblem].map((problem) => ({ result: { problems: [problem] } })))
    expect(store('n3').getState().counter).toBe(20)
  })

  it('ends as `Threw` although each restarted leader gets the lead handed back', () => {
    const { counter, store, run } = deadly()
    const { values } = record(store('n3').dispatch(counter.bad()))
    for (const id of ['n2', 'n3'])
      store(id).raft.role$.subscribe((role) => role === 'Leader' && void store(id).raft.transferLeadership('n1'))
    run(400_000)
    expect(values).toMatchObject([{ _tag: 'Threw', message: poisonProblem }])
  })

  it('ends as `Threw` after five leaders, and the other commands of its batch count', () => {
    const struck: string[] = []
    const cluster = deadly(struck)
    const { counter, store, run } = cluster
    const ends = [counter.added(1), counter.bad(), counter.added(2)].map((command) => record(store('n3').dispatch(command)).values)
    run(400_000)
    expect(ends.flat()).toMatchObject([{ _tag: 'Reduced' }, { _tag: 'Threw', message: poisonProblem }, { _tag: 'Reduced' }])
    expect([struck.length, store('n3').getState().counter]).toEqual([5, 3])
  })
})

describe('a reducer that blocks for five seconds', () => {
  it('costs one election, and counts once', () => {
    const cluster = running((id) => cluster.freeze(id, 5_000))
    const { counter, store, run, term } = cluster
    const before = term()
    const { values } = record(store('n3').dispatch(counter.bad()))
    run(8_000)
    expect([values, term()]).toMatchObject([[{ _tag: 'Reduced' }], before + 1])
    expect(ids.map((id) => store(id).getState().counter)).toEqual([100, 100, 100])
  })

  it('ends the patience if its leader steps down, and asks for votes', () => {
    let runs = 0
    const cluster = running((id) => {
      if (++runs === 1) cluster.freeze(id, 5_000)
      if (runs !== 2) return
      cluster.network.isolate(id)
      cluster.scheduler.schedule(() => cluster.network.heal(), 1_000)
    })
    const { values } = record(cluster.store('n3').dispatch(cluster.counter.bad()))
    cluster.run(9_000)
    expect(values).toMatchObject([{ _tag: 'Reduced' }])
  })

  it('leaves the followers as impatient as before', () => {
    const cluster = running((id) => cluster.freeze(id, 5_000))
    const { counter, store, run, term } = cluster
    store('n3').dispatch(counter.bad())
    run(8_000)
    const before = term()
    cluster.network.isolate(cluster.leader().id)
    run(1_500)
    expect(term()).toBeGreaterThan(before)
  })
})

it('more retries than one note can name are all reduced', () => {
  const { counter, retried, store, run } = running(() => undefined, { maxCommandBytes: 1_000 })
  retried(Array.from({ length: 60 }, () => counter.added(1)))
  run(1_000)
  expect(store('n3').getState().counter).toBe(60)
})

it('the patience doubles with each term of a note, up to 80 seconds, and is only for the leader of that term', () => {
  const notes = [1, 2, 3, 4, 5].map((terms) =>
    Array.from({ length: terms }, (_, i) => i + 1).reduce<ReturnType<typeof applyMarker>>(
      (all, term) => applyMarker(all, { _tag: 'Note', term, batches: [{ session: 1, serial: 0 }] }, { logFormat: newestLogFormat }),
      [],
    ),
  )
  const graces = notes.flatMap((attemptMarkers) => gracesOf({ attemptMarkers, jobs: noJobs }))
  expect(graces).toMatchObject([10_000, 20_000, 40_000, 80_000, 80_000].map((ms, i) => ({ term: i + 1, ms })))
})

it('each slow command of a burst has its own grace period', () => {
  const cluster = running((id) => cluster.freeze(id, 1_000))
  const { counter, store, run, term } = cluster
  store('n3').dispatch(counter.bad())
  run(4_000)
  const before = term()
  for (let i = 0; i < 30; i++) store('n3').dispatch(counter.bad())
  run(33_000)
  expect([store('n3').getState().counter, term()]).toEqual([3_100, before])
})

it('hand-overs in a row fail no quick command, whatever the pause between them', () => {
  for (let seed = 1; seed <= 30; seed++) expect(handOvers.run(seed)).toEqual([])
})
