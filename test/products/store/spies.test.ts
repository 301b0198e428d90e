import { describe, expect, it, jest } from '@jest/globals'
import { query } from '../../../streams/store.js'
import { counter, storeCluster } from './cluster.js'
import { alarms, ofAlarms } from './jobs/alarms.js'

const sum = query({ allow: () => true, select: (state: { readonly counter: number }) => state.counter })

const started = () => {
  const cluster = storeCluster({ alarms, counter })
  Object.assign(cluster.scheduler, { wallNow: () => cluster.scheduler.now() })
  cluster.startAll()
  cluster.run(2_000)
  const store = cluster.leader()
  return { store, run: cluster.run }
}

describe('a spy on a method of a store', () => {
  it('sees the commands of a job that began before it, also if `due` was taken from the store', () => {
    const { store, run } = started()
    // oxlint-disable-next-line typescript/unbound-method -- no method of a store needs `this`
    const { due } = store
    due('ring', { ...ofAlarms, work: ({ id, at }) => alarms.rung({ id, at }) }).subscribe()
    store.dispatch(alarms.set({ a: 2_500 }))
    run(100)
    const dispatch = jest.spyOn(store, 'dispatch')
    run(1_000)
    expect(dispatch.mock.calls).toEqual([[alarms.rung({ id: 'a', at: 2_500 })]])
    expect(dispatch.mock.contexts[0]).toBe(store)
  })

  it('sees the read of a query, also after an earlier query, and if `query` was taken from the store', async () => {
    const { store, run } = started()
    // oxlint-disable-next-line typescript/unbound-method -- no method of a store needs `this`
    const { query: ask, query$ } = store
    query$(sum).subscribe()
    const read = jest.spyOn(store, 'read')
    const answer = ask(sum)
    run(100)
    expect(await answer).toBe(0)
    expect(read).toHaveBeenCalledTimes(1)
    expect(read.mock.contexts[0]).toBe(store)
  })

  it('sees no other call of the store’s own parts', () => {
    const { store, run } = started()
    const names = ['dispatch', 'read', 'getState', 'select', 'changes', 'size', 'getVersion', 'singleton', 'kill'] as const
    const spies = names.map((name) => jest.spyOn(store, name))
    store.query$(sum).subscribe()
    store.whileLeading(() => []).subscribe()
    store.schedule('tick', { everyMs: 1_000 }, () => undefined).subscribe()
    run(3_000)
    store.close()
    run(3_000)
    expect(names.filter((_, i) => spies[i]!.mock.calls.length > 0)).toEqual([])
  })
})

it('a copy of a store has none of its internals', () => {
  expect(Symbol.for('rxraft.store') in { ...started().store }).toBe(false)
})
