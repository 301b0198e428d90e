import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { applyPatches } from '../../../../src/values/applyPatches.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { fromJson, stateToJson, toJson } from '../../../../src/values/json.js'
import { record } from '../../kv/server/cluster.js'
import { counter, storeCluster } from '../cluster.js'
import { withPatches } from './patches.js'

class Bytes extends Uint8Array {}
class List extends Array<number> {}

const values: Readonly<Record<string, () => unknown>> = {
  'a Buffer': () => Buffer.from('ab'),
  'a subclass of Uint8Array': () => Bytes.of(1, 2),
  'a view of longer bytes': () => Uint8Array.of(1, 2, 3).subarray(1),
  'a subclass of Array': () => List.of(1),
  'an object without a prototype': () => Object.assign(Object.create(null) as object, { a: 1 }),
  'a getter': () => Object.defineProperty({}, 'a', { get: () => 1, enumerable: true }),
  'a hidden property': () => Object.defineProperty({}, 'a', { value: 1 }),
}

interface Box {
  kept: unknown
  byName: Record<string, { n: number }>
}

const box = slice({
  name: 'box',
  initial: { kept: null, byName: { a: { n: 0 }, constructor: { n: 0 }, b: { n: 0 } } } as Box,
  reducers: {
    made: reducer(t.string, (draft: Box, name) => void (draft.kept = [values[name]!()])),
    nested: reducer(t.void, (draft: Box) => void (draft.kept = { next: draft.kept })),
    counted: reducer(t.string, (draft: Box, name) => void draft.byName[name]!.n++),
    used: reducer(t.string, ({ byName }: Box, name) => {
      const one = byName[name]!
      Reflect.deleteProperty(byName, name)
      byName[name] = one
    }),
  },
})

/** All that a reducer can find out about a value. */
const described = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  const kind = (Object.getPrototypeOf(value) as object | null)?.constructor.name
  if (ArrayBuffer.isView(value)) return [kind, [...new Uint8Array(value.buffer)]]
  return [kind, Object.entries(Object.getOwnPropertyDescriptors(value)).map(([key, one]) => [key, described(one.value)])]
}

const restarted = (cluster: ReturnType<typeof storeCluster<{ box: typeof box }>>) => {
  cluster.crash('n1')
  const store = cluster.make('n1')
  const restored = record(store.raft.restored$)
  store.start()
  cluster.run(3_000)
  expect(restored.values).toHaveLength(1)
  return store
}

describe('after a snapshot', () => {
  it.each(Object.keys(values))('%s is what it was before', (name) => {
    const cluster = storeCluster({ box }, { snapshots: { everyEntries: 1 } })
    cluster.startAll()
    cluster.store('n2').dispatch(box.made(name))
    cluster.run(3_000)
    const before = cluster.store('n1').getState()
    expect(before.box.kept).toHaveLength(1)
    expect(described(restarted(cluster).getState())).toEqual(described(before))
  })

  it('a reducer may nest a value no deeper than before', () => {
    const cluster = storeCluster({ box }, { snapshots: { everyEntries: 1 } })
    cluster.startAll()
    for (let i = 0; i < 120; i++) cluster.store('n2').dispatch(box.nested())
    cluster.run(3_000)
    const ended = record(restarted(cluster).dispatch(box.nested()))
    cluster.run(1_000)
    expect(ended.values).toMatchObject([{ _tag: 'Threw', message: expect.stringContaining('deeper than 100 levels') }])
    expect(toJson(cluster.store('n1').getState())).toBe(toJson(cluster.store('n2').getState()))
  })
})

it.each([...Object.keys(values).map(box.made), box.used('a'), box.counted('constructor')])(
  'a page has the state of its server after $type $payload',
  (command) => {
    const rootReducer = new RootReducer({ box })
    const { state, patches, problem } = withPatches(rootReducer, rootReducer.initial, command)
    const page: State = applyPatches(rootReducer.initial, fromJson(stateToJson(patches)) as typeof patches)
    expect(problem).toBeNull()
    expect(described(page)).toEqual(described(state))
  },
)

it('a migration that returns a promise is not activated, and does not empty the state', () => {
  const cluster = storeCluster({ counter })
  cluster.startAll()
  cluster.store('n1').dispatch(counter.added(5))
  cluster.run(3_000)
  const migrations = { 2: (state: State) => Promise.resolve(state) as never }
  const said: string[] = []
  const onTrouble = (warning: string): void => void said.push(warning)
  const stores = ['n1', 'n2', 'n3'].map((id) => (cluster.crash(id), cluster.start(id, { version: 2, migrations, onTrouble })))
  cluster.run(5_000)
  expect(said[0]).toMatch(/migration to version 2 failed.*must return the next state/)
  expect(stores.map((store) => store.getVersion())).toEqual([1, 1, 1])
})

it.each([
  [() => reducer(Number as never, () => 0), 'codec'],
  [() => reducer(t.number, undefined as never), 'recipe'],
  [() => slice({ name: 'a', initial: 0, reducers: { added: ((sum: number) => sum + 1) as never } }), 'reducers.added.codec'],
  [() => new RootReducer({ counter }).validate(undefined as never), 'it has no `type`'],
  [() => new RootReducer({ counter }).validate('counter/added' as never), 'it has no `type`'],
])('what is no reducer or no command is refused with a sentence: %#', (make, sentence) => {
  expect(make).toThrow(sentence)
})
