import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { createStore } from '../../../streams/products/store/createStore.js'
import { devTools } from '../../../streams/products/store/devTools.js'
import { shallow } from '../../../streams/products/store/read/shallow.js'
import { reducer } from '../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../streams/products/store/define/slice.js'
import { record } from '../kv/server/cluster.js'
import { counter, storeCluster, todos } from './cluster.js'

describe('an option that cannot work is refused before anything starts', () => {
  const options = { id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { counter } }
  it.each([
    [{ id: 'N 1' }, 'id: must match'],
    [{ slices: null }, 'slices: must be an object, not null'],
    [{ slices: { counter: {} } }, 'slices.counter: must be made by `slice` or `fromSlice`'],
    [{ slices: { sum: counter } }, 'slices.sum: has the name counter: give it the same name here'],
    [{ version: 0 }, 'version: must be a whole number above 0, not 0'],
    [{ migrations: [] }, 'migrations: must be an object, not an array'],
    [{ version: 2, migrations: { 3: () => ({}) } }, 'migrations: a version: must be a whole number from 2 to 2, not 3'],
    [{ version: 2, migrations: { 2: {} } }, 'migrations.2: must be a function'],
    [{ lingerMs: 1_001 }, 'lingerMs: must be a whole number from 0 to 1000, not 1001'],
    [{ maxPending: 0 }, 'maxPending: must be a whole number above 0, not 0'],
    [{ maxHistory: -1 }, 'maxHistory: must be a whole number from 0 on, not -1'],
    [{ forgetAfterMs: 21 }, 'forgetAfterMs: must be a whole number from 1000 on, not 21'],
    [{ sessionTtlMs: 0.5 }, 'sessionTtlMs: must be a whole number above 0, not 0.5'],
    [{ snapshots: 7 }, 'snapshots: must be an object, not 7'],
  ])('%#', (wrong, message) => {
    expect(() => createStore({ ...options, ...(wrong as object) })).toThrow(message)
  })

  it.each([
    [{ name: 'a/b' }, 'name: must have letters, and neither / nor $, not "a/b"'],
    [{ initial: new Date(0) }, 'initial: initial is an object of the class Date: a state has JSON values and Uint8Arrays'],
    [{ initial: undefined }, 'initial: must be given'],
    [{ initial: undefined, initialState: 0 }, 'did you mean initial?'],
    [{ reducers: null }, 'reducers: must be an object, not null'],
  ])('of a slice: %#', (wrong, message) => {
    expect(() => slice({ name: 'a', initial: 0, reducers: {}, ...(wrong as object) })).toThrow(message)
  })

  it.each([
    [{ name: 7 }, 'name: must be a string, not 7'],
    [{ maxAge: 1 }, 'maxAge: must be a whole number from 2 on, not 1'],
    [{ extension: {} }, 'extension: must be an object with connect, not an object'],
  ])('of devTools: %#', (wrong, message) => {
    expect(() => devTools(createStore(options), wrong as object)).toThrow(message)
  })

  it('of a reducer', () => {
    expect(() => reducer(t.void, () => undefined, { since: 0 })).toThrow('since: must be a whole number above 0, not 0')
    expect(() => reducer(t.void, () => undefined, { prepare: 7 as never })).toThrow('prepare: must be a function, not 7')
  })
})

describe('the views', () => {
  it('`select` emits what differs, and `subscribe` fits React', () => {
    const cluster = storeCluster({ todos, counter })
    const store = cluster.make('n1')
    const { values } = record(store.select((state) => [state.counter % 2]))
    let calls = 0
    const leave = store.subscribe(() => calls++)
    expect(store.getState()).toBe(store.getInitialState())
    store.start()
    cluster.start('n2')
    cluster.run(2_000)
    for (const n of [1, 2, 3]) {
      store.dispatch(counter.added(n))
      cluster.run(200)
      if (n === 2) leave()
    }
    expect(values).toEqual([[0], [1], [0]])
    expect(calls).toBe(2)
    expect(store.getState()).toBe(store.getState())
    expect(store.getInitialState().counter).toBe(0)
  })

  it('`shallow` compares the parts of two values', () => {
    const part = {}
    const same = [
      [1, 1],
      [NaN, NaN],
      [{ part }, { part }],
      [[part], [part]],
    ] as const
    const others = [
      [1, 2],
      [{ part }, { part: {} }],
      [
        { part, n: 1 },
        { part, n: 2 },
      ],
      [{ a: undefined }, { b: undefined }],
      [[], {}],
      [null, {}],
      [{}, null],
      [5, {}],
      [{}, 5],
      [[1], [1, 2]],
    ] as const
    expect(same.map(([a, b]) => shallow(a, b))).toEqual(same.map(() => true))
    expect(others.map(([a, b]) => shallow(a, b))).toEqual(others.map(() => false))
  })
})
