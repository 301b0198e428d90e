import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { maxBudget, minBudget } from '../../../../src/products/store/changes/footprint.js'
import { reduceBatches } from '../../../../src/products/store/lead/reduce.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { decodeEntry, encodeEntry, encodeRequest } from '../../../../src/products/store/log/entry.js'
import { heapOf } from '../../../../src/products/store/log/heap.js'
import { emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { slice, type StoreCommand, tableFrom } from '../../../../streams/store.js'
import { minPendingLimit } from '../../../../streams/products/store/dispatch/serverOutbox.js'
import { minBacklogLimit } from '../../../../streams/products/store/read/storeReader.js'
import { IteratorOverrun } from '../../../../streams/base/rx/iterable.js'
import { record } from '../../kv/server/cluster.js'
import { heavyChanges, notes } from '../../../harnesses/mutations/scenarios/heavyChanges.js'
import { storeCluster } from '../cluster.js'
import { restored } from '../table/box.js'

it.each([1, 2, 3, 4])('a burst of large changes is applied in small batches, once and in order: seed %d', (seed) => {
  expect(heavyChanges.run(seed)).toEqual([])
})

const wide = slice({
  name: 'wide',
  initial: { list: Array<number>(minBudget / 16).fill(0), rows: tableFrom({ a: { n: 0, text: 'x'.repeat(minBudget / 4) } }) },
  reducers: (reducer) => ({ marked: reducer(({ list }) => void list[0]!++), counted: reducer(({ rows }) => void rows.get('a')!.n++) }),
})
const rootReducer = new RootReducer({ notes, wide })
const code = { rootReducer, version: 1, migrations: {} }

const apply = (replica: ReplicaState, entries: ReadonlyArray<Uint8Array>) =>
  applyEntries(
    code,
    replica,
    entries.map((command, i) => ({ index: replica.appliedIndex + i + 1, term: 1, command })),
  )

const begun = (logFormat: number) => {
  const begin = encodeEntry({ _tag: 'Begin', ...makeVersionSpec(rootReducer, 1), logFormat, maxStateBytes: 8 * minBudget })
  return apply(emptyReplica(rootReducer), [begin, encodeEntry({ _tag: 'Register' })]).store
}

/** The entries that a leader makes of these batches in one run. */
const entriesOf = (replica: ReplicaState, batches: ReadonlyArray<ReadonlyArray<StoreCommand>>, first = 0, reduce = rootReducer.reduce) => {
  const limits = { maxCommandBytes: maxBudget, maxInflightBytes: maxBudget, maySplit: true }
  const leader = {
    ...code,
    ...limits,
    id: 'n1',
    term: 1,
    reduce,
    isSlow: () => false,
    replica: () => replica,
    now: () => 0,
    nextNumber: () => 1,
  }
  const requests = batches.map((commands, i) => {
    const batch = { _tag: 'Reduce', session: 2, serial: first + i, hash: 0, commands } as const
    return { from: 'n1', batch, text: encodeRequest(batch) }
  })
  return atOnce(reduceBatches(leader, requests, replica)).flatMap(({ chunks }) => chunks)
}

const burst = [0, 1, 2, 3, 4, 5].map((n) => notes.framed(n))

it('a split and another try of its batch give one answer, in either order and across a snapshot', () => {
  const replica = begun(5)
  const split = entriesOf(replica, [burst])
  const whole = entriesOf({ ...replica, maxStateBytes: 8 * maxBudget }, [burst])
  const late = apply(restored(code, apply(replica, split).store), whole)
  expect(late).toMatchObject({ results: [{ result: { _tag: 'Refused', at: 4 } }], store: { state: { notes: { order: [] } } } })
  expect(apply(apply(replica, whole).store, split).results).toMatchObject([{ result: { _tag: 'Reduced', problems: { length: 6 } } }])
})

it('a split batch that comes again whole is split without running its reducers', () => {
  const { store } = apply(begun(5), entriesOf(begun(5), [burst]))
  const [entry] = entriesOf(store, [burst], burst.length, (state) => ({ state, problem: 'It has run.' }))
  expect(decodeEntry(entry!)).toMatchObject({ _tag: 'Split', at: 4 })
})

it.each([wide.marked(), wide.counted()])('the entries in flight count what their states have copied: $type', (command) => {
  expect(entriesOf(begun(5), [[command], [command], [command], [command]])).toHaveLength(2)
})

it('commands are `Overloaded` while the pending ones have too many bytes', () => {
  const sink = slice({ name: 'sink', initial: 0, reducers: (reducer) => ({ got: reducer(t.string, (count) => count + 1) }) })
  const cluster = storeCluster({ sink }, { maxStateBytes: minPendingLimit })
  const [store] = cluster.startAll()
  const endsOf = (length: number) => {
    const ends = Array.from({ length }, () => record(store!.dispatch(sink.got('x'.repeat(minPendingLimit / 4)))).values)
    cluster.run(3_000)
    return ends.flat().map(({ _tag }) => _tag)
  }
  expect([...endsOf(5), ...endsOf(2)]).toEqual(['Reduced', 'Reduced', 'Reduced', 'Reduced', 'Overloaded', 'Reduced', 'Reduced'])
})

it.each([
  ['an unknown', {}],
  ['the advised', { heap: heapOf(384 << 20) }],
])('a store with %s heap takes an import of more than a quarter of its limit', (_, options) => {
  const sink = slice({ name: 'sink', initial: 0, reducers: (reducer) => ({ got: reducer(t.string, (count) => count + 1) }) })
  const cluster = storeCluster({ sink }, { maxStateBytes: 64 << 20, ...options })
  const [store] = cluster.startAll()
  for (let i = 0; i < 500; i++) store!.dispatch(sink.got('x'.repeat(50_000)))
  cluster.run(5_000)
  expect(store!.getState().sink).toBe(500)
})

it('pending commands of many small objects count by their memory, and not by their short JSON', () => {
  const sink = slice({ name: 'sink', initial: 0, reducers: (reducer) => ({ got: reducer(t.unknown, (count) => count + 1) }) })
  const store = storeCluster({ sink }, { maxStateBytes: minPendingLimit, heap: heapOf(192 << 20) }).start('n1')
  const payload = { text: 'x'.repeat(minPendingLimit / 8), points: Array.from({ length: 40_000 }, () => []) }
  const ends = Array.from({ length: 9 }, () => record(store.dispatch(sink.got(payload))).values)
  expect(ends.flat()).toMatchObject([{ _tag: 'Overloaded' }])
})

it('a small store takes 600 commands of 10 kB at once', () => {
  const sink = slice({ name: 'sink', initial: 0, reducers: (reducer) => ({ got: reducer(t.string, (count) => count + 1) }) })
  const cluster = storeCluster({ sink }, { maxStateBytes: 16 << 20 })
  const [store] = cluster.startAll()
  for (let i = 0; i < 600; i++) store!.dispatch(sink.got('x'.repeat(10_000)))
  cluster.run(5_000)
  expect(store!.getState().sink).toBe(600)
})

it.each(['patches$', 'history$'] as const)('a loop over %s is cut off by the bytes that it has not read', async (stream) => {
  const grown = (text: string) => (text || ' '.repeat(minBacklogLimit / 8)) + '.'
  const note = slice({ name: 'note', initial: '', reducers: (reducer) => ({ grown: reducer(grown) }) })
  const cluster = storeCluster({ note }, { maxStateBytes: minBacklogLimit })
  const [store] = cluster.startAll()
  const fast = store![stream][Symbol.asyncIterator]()
  const slow = store![stream][Symbol.asyncIterator]()
  for (let i = 0; i < 10; i++) {
    store!.dispatch(note.grown())
    cluster.run(500)
    expect((await fast.next()).done).toBe(false)
  }
  await expect(Promise.all(Array.from({ length: 10 }, () => slow.next()))).rejects.toThrow(IteratorOverrun)
})

it.each([
  [4, 1],
  [5, 0],
])('answers end sessions at a limit that follows maxStateBytes only from format 5 on: %d', (logFormat, sessions) => {
  const reply = { isDeclined: false, value: 'x'.repeat(4 * minBudget) }
  const entries = entriesOf(begun(logFormat), [[wide.marked()]], 0, (state) => ({ state, problem: null, reply }))
  expect(apply(begun(logFormat), entries).store.clients.sessions.size).toBe(sessions)
})
