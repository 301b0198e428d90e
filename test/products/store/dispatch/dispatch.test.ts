import { describe, expect, it, jest } from '@jest/globals'
import { applyPatches } from 'immer'
import { map, merge } from 'rxjs'
import { refuse } from '../../../../streams/storage/refuse.js'
import { record } from '../../kv/server/cluster.js'
import { counter, ids, storeCluster, todos } from '../cluster.js'

const slices = { todos, counter }
const a = { id: 'a', text: 'write' }

describe('a store of three servers', () => {
  it('has the initial state before it starts, and reduces a command on every server', () => {
    const cluster = storeCluster(slices)
    const store = cluster.make('n1')
    const { values: states } = record(store.state$)
    expect([store.getState(), states]).toEqual([{ todos: [], counter: 0 }, []])
    store.start()
    expect(states).toEqual([{ todos: [], counter: 0 }])
    cluster.start('n2')
    cluster.start('n3')
    cluster.run(2_000)
    expect(states).toHaveLength(1)

    const { values: events } = record(cluster.leader().dispatch(todos.added(a)))
    expect(events).toEqual([])
    cluster.run(1_000)
    expect(events).toEqual([{ _tag: 'Reduced', index: expect.any(Number) }])
    for (const id of ids) expect(cluster.store(id).getState()).toEqual({ todos: [{ ...a, done: false }], counter: 0 })
    expect(states).toHaveLength(2)
  })

  it('takes commands on every server, in their order, and each is reduced once while leaders crash', () => {
    const cluster = storeCluster(slices)
    cluster.startAll()
    cluster.run(2_000)
    const ends: string[] = []
    let dispatched = 0
    for (let round = 0; round < 4; round++) {
      const [follower] = cluster.followers()
      for (let i = 0; i < 15; i++) {
        follower!.dispatch(todos.added({ id: `t${dispatched++}`, text: '' })).subscribe(({ _tag }) => ends.push(_tag))
        cluster.run(3)
      }
      const { id } = cluster.leader()
      cluster.crash(id)
      cluster.run(2_000)
      cluster.start(id)
      cluster.run(2_000)
    }
    expect(ends).toEqual(Array(dispatched).fill('Reduced'))
    const expected = Array.from({ length: dispatched }, (_, i) => `t${i}`)
    for (const id of ids)
      expect(
        cluster
          .store(id)
          .getState()
          .todos.map((todo) => todo.id),
      ).toEqual(expected)
  })

  it('answers a reducer that throws on every server alike, and leaves the state as it was', () => {
    const cluster = storeCluster(slices)
    cluster.startAll()
    cluster.run(2_000)
    const { values } = record(merge(...ids.map((id) => cluster.store(id).dispatch(todos.added(a)).progress$)))
    cluster.run(1_000)
    expect(values.map(({ _tag }) => _tag).sort()).toEqual(['Reduced', 'Threw', 'Threw'])
    expect(values).toContainEqual({ _tag: 'Threw', index: expect.any(Number), message: 'there is a todo a already' })
    for (const id of ids) expect(cluster.store(id).getState()).toBe(cluster.store(id).getState())
    for (const id of ids) expect(cluster.store(id).getState().todos).toHaveLength(1)
  })

  it('reports what each command of a batch did, with its own serial', () => {
    const cluster = storeCluster(slices)
    cluster.startAll()
    cluster.run(2_000)
    const { values } = record(cluster.leader().patches$)
    for (const n of [1, 2, 3]) cluster.leader().dispatch(counter.added(n))
    cluster.run(1_000)
    expect(values.map(({ command, serial }) => [command, serial])).toEqual([1, 2, 3].map((n) => [counter.added(n), n - 1]))
    expect(new Set(values.map(({ index }) => index)).size).toBe(1)
  })

  it('is restored from a snapshot, with its sessions', () => {
    const cluster = storeCluster(slices, { snapshots: { everyEntries: 20 } })
    cluster.startAll()
    cluster.run(2_000)
    const [behind, other] = cluster.followers()
    cluster.crash(behind!.id)
    other!.dispatch(todos.added(a))
    for (let i = 0; i < 100; i++) {
      other!.dispatch(counter.added(1))
      cluster.run(10)
    }
    const back = cluster.make(behind!.id)
    const { values: restored } = record(back.raft.restored$)
    const { values: patched } = record(back.patches$)
    back.start()
    cluster.run(2_000)
    expect(restored.length).toBeGreaterThan(0)
    expect(back.getState()).toEqual({ todos: [{ ...a, done: false }], counter: 100 })
    const states = patched.reduce((state, { patches }) => applyPatches(state, patches), back.getInitialState())
    expect(states).toEqual(back.getState())
    other!.dispatch(counter.added(1))
    cluster.run(1_000)
    expect(back.getState().counter).toBe(101)
  })
})

describe('a session', () => {
  it('that ended while it was unused is replaced, and the command is reduced', () => {
    const cluster = storeCluster(slices, { sessionTtlMs: 1_000 })
    cluster.startAll()
    cluster.run(2_000)
    const [follower] = cluster.followers()
    follower!.dispatch(counter.added(1))
    cluster.run(5_000)
    const { values } = record(follower!.dispatch(counter.added(1)))
    cluster.run(1_000)
    expect(values).toMatchObject([{ _tag: 'Reduced' }])
    expect(follower!.getState().counter).toBe(2)
  })

  it('that is lost while the outcome is hidden in a snapshot ends its commands as `Indeterminate`, and none is sent again', () => {
    const cluster = storeCluster(slices, { sessionTtlMs: 1_000, snapshots: { everyEntries: 1 } })
    cluster.startAll()
    cluster.run(2_000)
    const [follower] = cluster.followers()
    follower!.dispatch(counter.added(1))
    cluster.run(500)
    const { values: optimistic } = record(follower!.optimistic$.pipe(map((state) => state.counter)))
    const { values } = record(follower!.dispatch(counter.added(10)))
    cluster.run(1)
    cluster.network.isolate(follower!.id)
    cluster.run(10_000)
    expect(values).toEqual([])
    expect(optimistic).toEqual([1, 11])
    cluster.network.heal()
    cluster.run(10_000)
    expect(values).toEqual([{ _tag: 'Indeterminate' }])
    const { counter: sum } = cluster.leader().getState()
    expect([1, 11]).toContain(sum)
    expect(follower!.getState().counter).toBe(sum)
  })

  it('takes the payloads that the codecs of its reducers name, and TypeScript refuses others', () => {
    // @ts-expect-error -- a number is wanted
    expect(counter.added('one')).toEqual({ type: 'counter/added', payload: 'one' })
    // @ts-expect-error -- so is an argument
    expect(counter.added()).toEqual({ type: 'counter/added' })
  })

  it('waits for a late `start()`, and warns once', () => {
    const warned = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const cluster = storeCluster(slices)
    const late = cluster.make('n1')
    const ends = [1, 2].map((n) => record(late.dispatch(counter.added(n))))
    cluster.run(9_999)
    expect(warned.mock.calls).toEqual([])
    cluster.run(60_000)
    expect(warned.mock.calls).toEqual([['rxraft: A command waits at n1, and that store was never started: call `start()`.']])
    warned.mockRestore()
    late.start()
    cluster.start('n2')
    cluster.run(3_000)
    expect(ends.flatMap(({ values }) => values)).toMatchObject([{ _tag: 'Reduced' }, { _tag: 'Reduced' }])
  })

  it('says when the bootstrap was forgotten', () => {
    const cluster = storeCluster(slices)
    const message = 'There is no data yet: make it with `bootstrap`.'
    const store = cluster.start('n2', { storage: { open: () => refuse({ _tag: 'NotBootstrapped', message }) } })
    expect(record(store.stopped$).values).toEqual([{ _tag: 'NotBootstrapped', message }])
    expect(record(store.dispatch(counter.added(1))).values).toEqual([{ _tag: 'Stopped', message }])
  })

  it('reports what a server that stopped knows: `Indeterminate` for what was in flight, `Stopped` for the rest', () => {
    const cluster = storeCluster(slices)
    cluster.start('n1')
    const { values } = record(cluster.store('n1').dispatch(counter.added(1)))
    cluster.run(1_000)
    expect(values).toEqual([])
    cluster.store('n1').kill()
    expect(values).toEqual([{ _tag: 'Stopped' }])
    expect(record(cluster.store('n1').dispatch(counter.added(1))).values).toEqual([{ _tag: 'Stopped' }])
  })
})

describe('optimistic$', () => {
  it('has a command at once, and puts its effect in its place with one emission', () => {
    const cluster = storeCluster(slices)
    cluster.startAll()
    cluster.run(2_000)
    const [follower, other] = cluster.followers()
    const { values } = record(follower!.optimistic$)
    const { values: committed } = record(follower!.state$)
    follower!.dispatch(counter.added(1))
    expect(values.at(-1)!.counter).toBe(1)
    expect(committed.at(-1)!.counter).toBe(0)
    cluster.run(1_000)
    expect(values.map((state) => state.counter)).toEqual([0, 1, 1])
    expect(values.at(-1)).toBe(committed.at(-1))
    follower!.dispatch(counter.added(10))
    other!.dispatch(counter.added(100))
    cluster.run(1_000)
    // The value with both never misses one, nor has one twice.
    expect(new Set(values.map((state) => state.counter))).toEqual(new Set([0, 1, 11, 111]))
  })
})

describe('the bounds', () => {
  it('on pending commands, on their size and on the history', () => {
    const cluster = storeCluster(slices, { maxPending: 2, maxHistory: 3, maxCommandBytes: 1_000 })
    const store = cluster.make('n1')
    const ends = [1, 2, 3].map((n) => record(store.dispatch(counter.added(n))).values)
    expect(ends).toEqual([[], [], [{ _tag: 'Overloaded', limit: 'maxPending' }]])
    store.start()
    cluster.start('n2')
    cluster.run(2_000)
    expect(ends.slice(0, 2)).toMatchObject([[{ _tag: 'Reduced' }], [{ _tag: 'Reduced' }]])
    // Beside its commands, an entry needs 128 bytes.
    const longest = 1_000 - 128 - JSON.stringify(todos.toggled('')).length
    const fitting = record(store.dispatch(todos.toggled('x'.repeat(longest)))).values
    expect(record(store.dispatch(todos.toggled('x'.repeat(longest + 1)))).values).toEqual([
      { _tag: 'Overloaded', limit: 'maxCommandBytes' },
    ])
    cluster.run(100)
    expect(fitting).toMatchObject([{ _tag: 'Reduced' }])
    const { values: histories } = record(store.history$)
    for (let n = 4; n < 8; n++) {
      store.dispatch(counter.added(n))
      cluster.run(100)
    }
    expect(histories.at(-1)!.map(({ command }) => command)).toEqual([5, 6, 7].map((n) => counter.added(n)))
    expect(histories).toHaveLength(5)
  })

  it('keep no history if it may have no changes', () => {
    const cluster = storeCluster(slices, { maxHistory: 0 })
    cluster.startAll()
    cluster.run(2_000)
    const { values } = record(cluster.leader().history$)
    cluster.leader().dispatch(counter.added(1))
    cluster.run(1_000)
    expect([cluster.leader().getState().counter, values]).toEqual([1, [[]]])
  })
})
