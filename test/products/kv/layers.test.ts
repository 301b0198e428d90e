import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import {
  anonymous,
  apply,
  between,
  type Caller,
  type Change,
  emptyStore,
  encodeRequest,
  eventsSince,
  everything,
  historyId,
  key,
  type KvCommand,
  type Range,
  range,
  revision,
  type Revision,
  serial,
  sessionId,
  type Store,
} from '../../../src/products/kv/index.js'
import { applyAll } from '../../../src/products/kv/apply.js'
import { decodeSnapshot, digest, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { editsAt } from '../../../src/products/kv/history.js'
import { beginLayer, withBase } from '../../../src/products/kv/layers.js'
import { aKeyCommand, aLimitCommand, aRange, aSetAlarm } from './arbitraries.js'
import { memoryBase } from './memoryBase.js'
import { right } from './right.js'
import { leaseId } from '../../../src/products/kv/ids.js'
import { imagePieces } from '../../../src/products/kv/packed/imageWriting.js'
import { PackedStore } from '../../../src/products/kv/packed/packedStore.js'
import { needsPacking, packing } from '../../../src/products/kv/packed/packing.js'
import { atOnce } from '../../../src/timeSlices.js'

const aCaller: fc.Arbitrary<Caller> = fc.oneof(
  { weight: 3, arbitrary: fc.constant(anonymous) },
  {
    weight: 1,
    arbitrary: fc.record({
      _tag: fc.constant('Session'),
      session: fc.constant(sessionId(1)),
      serial: fc.nat({ max: 9 }).map(serial),
      firstUnanswered: fc.constant(serial(0)),
    }),
  },
)
const aRequest = fc.record({
  caller: aCaller,
  command: fc.oneof<fc.WeightedArbitrary<KvCommand>[]>(
    { weight: 20, arbitrary: aKeyCommand },
    { weight: 1, arbitrary: aSetAlarm },
    { weight: 1, arbitrary: aLimitCommand },
    {
      weight: 1,
      arbitrary: fc.constantFrom('1', '2').map((id) => ({ _tag: 'BeginHistory', id: historyId(id.padStart(16, '0')), anew: true })),
    },
  ),
})
const aStep = fc.record({ request: aRequest, then: fc.constantFrom('go on', 'go on', 'begin to write', 'it is written') })

/** Everything that can be read from a store. */
const view = (store: Store, queries: ReadonlyArray<Pick<Range, 'range' | 'limit'>>) => ({
  size: store.keys.size,
  first: store.keys.minKey(),
  bytes: [store.liveBytes, store.history.bytes],
  ranges: queries.map(({ range: keys, ...query }) => right(range(store, keys, { ...query, count: true }))),
  states: Array.from({ length: store.revision - store.compactRevision + 1 }, (_, i) =>
    right(range(store, everything, { revision: revision(store.compactRevision + i), count: true })),
  ),
  changes: [...right(eventsSince(store, store.compactRevision))],
  digest: digest(store),
})

describe('a store whose keys lie in layers over a base', () => {
  it('answers, changes and remembers like one that is in memory', async () => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 60 }), fc.array(aRange, { maxLength: 4 }), (steps, ranges) => {
        const queries = ranges.map((range, i) => ({ range, limit: i === 0 ? null : i }))
        const limits = { maxHistoryRevisions: 16, maxHistoryBytes: 6_000 }
        const entries = [{ caller: anonymous, command: { _tag: 'Register' } as KvCommand }, ...steps.map(({ request }) => request)]
        let whole = emptyStore(limits)
        let layered = beginLayer(whole)
        const changes: Change[] = []
        /** What is being written out: so many changes, up to a revision. */
        let writing: { readonly count: number; readonly revision: Revision } | null = null
        entries.forEach((request, i) => {
          const ours = apply(layered, i + 1, encodeRequest(request))
          const theirs = apply(whole, i + 1, encodeRequest(request))
          expect([ours.result, ours.events]).toEqual([theirs.result, theirs.events])
          const before = layered
          const seen = digest(before)
          whole = theirs.store
          layered = ours.store
          changes.push(...ours.events)
          const then = steps[i - 1]?.then
          if (then === 'begin to write' && writing === null) {
            layered = beginLayer(layered)
            writing = { count: changes.length, revision: layered.revision }
          } else if (then === 'it is written' && writing !== null) {
            layered = withBase(layered, memoryBase(changes.slice(0, writing.count), writing.revision))
            writing = null
          }
          expect(view(layered, queries)).toEqual(view(whole, queries))
          expect(digest(before)).toBe(seen)
        })
        expect(encodeSnapshot(layered)).toEqual(encodeSnapshot(whole))
      }),
      { numRuns: 300 },
    )
  })
})

it('reads pages of a base in order, with the changes between them', () => {
  const put = (i: number, name = `k${i}`) => ({
    index: i,
    command: encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key(name), value: Uint8Array.of(1), prevKv: false } }),
  })
  const { store, applied } = applyAll(
    emptyStore(),
    Array.from({ length: 3_000 }, (_, i) => put(i + 1)),
  )
  const base = memoryBase(
    applied.flatMap(({ events }) => events),
    store.revision,
  )
  const more = Array.from({ length: 100 }, (_, i) => put(i + 3_001, `k${i}x`))
  const layered = applyAll(withBase(beginLayer(store), base), more).store
  const whole = applyAll(store, more).store
  expect([...layered.keys.copy().entries()]).toEqual([...whole.keys.copy().entries()])
  const [low, high] = [key('k1'), key('k2')]
  expect(layered.keys.forRange(low, high, true)).toBe(whole.keys.forRange(low, high, true))
  expect(right(range(layered, between(low, high), { count: true }))).toEqual(right(range(whole, between(low, high), { count: true })))
})

describe('a store that is packed', () => {
  const recordsOf = (store: Store) => (store.history.base as PackedStore).records
  const heldBytes = (store: Store) => [...recordsOf(store).blocks.values()].reduce((sum, block) => sum + block.heldBytes, 0)

  it.each([Infinity, 0])(
    'answers, changes and remembers like one that has it as objects, with sweeps from %d bytes',
    async (sweepsFromBytes) => {
      const aPackingStep = fc.record({
        request: aRequest,
        packs: fc.constantFrom(false, false, true),
        restarts: fc.constantFrom(false, false, false, true),
      })
      await fc.assert(
        fc.property(fc.array(aPackingStep, { maxLength: 60, size: 'max' }), fc.array(aRange, { maxLength: 4 }), (steps, ranges) => {
          const queries = ranges.map((range, i) => ({ range, limit: i === 0 ? null : i }))
          let whole = emptyStore({ maxHistoryRevisions: 16, maxHistoryBytes: 6_000 })
          let packed = emptyStore(whole.limits)
          steps.forEach(({ request, packs, restarts }, i) => {
            const [ours, theirs] = [packed, whole].map((store) => apply(store, i + 1, encodeRequest(request)))
            expect([ours!.result, ours!.events]).toEqual([theirs!.result, theirs!.events])
            whole = theirs!.store
            packed = packs ? atOnce(packing(ours!.store)) : ours!.store
            if (restarts) packed = right(decodeSnapshot(Buffer.concat([...imagePieces(packed)]), whole.limits))
            Object.assign(packed.history.base ?? {}, { sweepsFromBytes })
            expect(view(packed, queries)).toEqual(view(whole, queries))
          })
        }),
        { numRuns: 40 },
      )
    },
  )

  it('does so with many changes in a revision, long values and leases, and lets go of what is compacted', () => {
    const lease = leaseId('0000000000000007')
    const put = (i: number, bytes = 3): KvCommand => ({
      _tag: 'Put',
      key: key(`k${i}`),
      value: new Uint8Array(bytes).fill(i),
      prevKv: false,
      lease,
    })
    const commands: ReadonlyArray<KvCommand> = [
      { _tag: 'GrantLease', id: lease, ttlMs: 60_000 },
      put(1, 2_000),
      ...Array.from({ length: 3_000 }, (_, i) => put(i)),
      { _tag: 'Delete', range: between(key('k1'), key('k8')), prevKv: false },
      put(2, 2_000),
    ]
    const entries = commands.map((command, i) => ({ index: i + 1, command: encodeRequest({ caller: anonymous, command }) }))
    const whole = applyAll(emptyStore(), entries).store
    const pack = (store: Store, from: number, to?: number) => atOnce(packing(applyAll(store, entries.slice(from, to)).store))
    const packed = pack(pack(emptyStore(), 0, 1_000), 1_000)
    const seen = (store: Store) => ({
      states: [2, 1_500, 3_002, 3_003].map((at) => right(range(store, everything, { revision: revision(at), count: true }))),
      changes: [...right(eventsSince(store, revision(1)))],
      digest: digest(store),
    })
    expect(whole.revision).toBe(3_004)
    expect(seen(packed)).toEqual(seen(whole))

    const compacted = (to: number) => {
      const command = encodeRequest({ caller: anonymous, command: { _tag: 'Compact', revision: revision(to) } })
      const [ours, theirs] = [packed, whole].map((store) => apply(store, 9_999, command).store)
      const cleaned = atOnce(packing(ours!))
      expect(digest(cleaned)).toBe(digest(theirs!))
      return [recordsOf(cleaned).blocks.size, recordsOf(cleaned).index.length]
    }
    expect([2, 3_004].map(compacted)).toEqual([
      [12, 3_000],
      [2, 395],
    ])
  })

  const writing = (store: Store, count: number, commandOf: (i: number) => KvCommand): Store => {
    const entries = Array.from({ length: count }, (_, i) => ({
      index: store.appliedIndex + i + 1,
      command: encodeRequest({ caller: anonymous, command: commandOf(i) }),
    }))
    return applyAll(store, entries).store
  }
  const putOf = (name: string, bytes = 100): KvCommand => ({ _tag: 'Put', key: key(name), value: new Uint8Array(bytes), prevKv: false })
  const compactAll = (store: Store) => writing(store, 1, () => ({ _tag: 'Compact', revision: store.revision }))

  it('keeps no block for one version that is left in it', () => {
    let store = emptyStore({ maxHistoryRevisions: 600 })
    for (let round = 0; round < 40; round++)
      store = atOnce(packing(writing(store, 512, (i) => putOf(i === 0 ? `stays/${round}` : `changes/${i % 10}`))))
    expect(store.keys.size).toBe(50)
    expect(heldBytes(store)).toBeLessThan(4 * 512 * 240)
  })

  it('is packed after few changes while it is small, and after more when it has many keys', () => {
    const [small, large] = [10, 80_000].map((keys) => atOnce(packing(writing(emptyStore(), keys, (i) => putOf(`k/${i}`, 1)))))
    const needsAfter = (store: Store) => [1_000, 1_100, 1_300].map((count) => needsPacking(writing(store, count, () => putOf('k/0'))))
    expect(needsAfter(small!)).toEqual([false, true, true])
    expect(needsAfter(large!)).toEqual([false, false, true])
  })

  it('finds the position of each key, whatever hint another version of the store has left', () => {
    const names = ['b', 'd', 'f']
    const records = recordsOf(atOnce(packing(writing(emptyStore(), 3, (i) => putOf(names[i]!)))))
    for (const hint of [0, 1, 2, 3, 4]) {
      records.hints.fill(hint)
      expect(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name) => records.search(key(name)))).toEqual([0, 0, 1, 1, 2, 2, 3])
    }
  })

  it('makes no object for each key of a large delete, and packs it whether or not the history still has it', () => {
    const whole = writing(emptyStore(), 1_200, (i) => putOf(`k/${i}`, 15_000))
    const deleting = (store: Store) => writing(store, 1, () => ({ _tag: 'Delete', range: between(key('k/1'), key('l')), prevKv: false }))
    const swept = deleting(atOnce(packing(whole)))
    expect(editsAt(swept.history, swept.revision).map(({ _tag }) => _tag)).toEqual(['Sweep'])
    expect(needsPacking(swept)).toBe(true)
    expect(digest(atOnce(packing(swept)))).toBe(digest(deleting(whole)))
    const compacted = atOnce(packing(compactAll(writing(swept, 2, (i) => putOf(`k/${5 + i}`)))))
    expect([...compacted.keys.copy().values()].map((kv) => kv.key)).toEqual(['k/0', 'k/5', 'k/6'])
  })

  it('is packed early when a few large values are gone', () => {
    const full = atOnce(packing(writing(emptyStore(), 20, (i) => putOf(`large/${i}`, 1 << 20))))
    const deleted = writing(full, 1, () => ({ _tag: 'Delete', range: everything, prevKv: false }))
    const emptied = compactAll(writing(deleted, 1, () => putOf('small')))
    expect([full, deleted, emptied].map(needsPacking)).toEqual([false, false, true])
    expect(heldBytes(atOnce(packing(emptied)))).toBeLessThan(2_000)
  })

  it('is packed while its snapshot is read, both the keys and the history', () => {
    const keys = compactAll(writing(emptyStore(), 9_000, (i) => putOf(`old/${i}`, 1)))
    for (const whole of [keys, writing(keys, 18_000, (i) => putOf(`new/${i % 100}`, 1))]) {
      const read = right(decodeSnapshot(encodeSnapshot(whole)))
      expect([read.history.base instanceof PackedStore, needsPacking(read), digest(read)]).toEqual([true, false, digest(whole)])
    }
  })
})
