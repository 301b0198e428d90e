import { describe, expect, it } from '@jest/globals'
import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  eventsSince,
  everything,
  get,
  key,
  type KvCommand,
  type KvLimits,
  type KvRefusal,
  leaseId,
  range,
  revision,
  type Store,
} from '../../../src/products/kv/index.js'
import { decodeSnapshot, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { defaultLimits, unlimited } from '../../../src/products/kv/limits.js'
import { isAnswer, refusalMessage } from '../../../src/products/kv/result.js'
import * as fc from 'fast-check'
import { aRefusal } from './arbitraries.js'
import { right } from './right.js'

const run = (store: Store, command: KvCommand) => apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command }))
const put = (k: string, bytes: number): KvCommand => ({ _tag: 'Put', key: key(k), value: new Uint8Array(bytes), prevKv: false })
const filled = (limits: Partial<KvLimits>, puts: number, bytes = 1): Store => filledBy(emptyStore(limits), puts, bytes)
const filledBy = (before: Store, puts: number, bytes = 1): Store => {
  let store = before
  for (let i = 0; i < puts; i++) store = run(store, put(`k${i % 7}`, bytes)).store
  return store
}

describe('at the limit and one beyond', () => {
  it.each<{ what: string; at: KvCommand; beyond: KvCommand; refusal: KvRefusal }>([
    { what: 'a key', at: put('k'.repeat(4096), 0), beyond: put('k'.repeat(4097), 0), refusal: { _tag: 'KeyTooLong', maxKeyBytes: 4096 } },
    { what: 'no key', at: put('k', 0), beyond: put('', 0), refusal: { _tag: 'KeyEmpty' } },
    {
      what: 'a value',
      at: put('k', 1024 * 1024),
      beyond: put('k', 1024 * 1024 + 1),
      refusal: { _tag: 'ValueTooLarge', maxValueBytes: 1024 * 1024 },
    },
  ])('$what: accepted, and refused', ({ at, beyond, refusal }) => {
    expect(run(emptyStore(), at).result).toMatchObject({ _tag: 'Written' })
    const { store, result, events } = run(emptyStore(), beyond)
    expect(result).toEqual(refusal)
    expect(events).toEqual([])
    expect(store.revision).toBe(1)
  })

  it('an append makes no value larger than a put may', () => {
    const append = (bytes: number): KvCommand => ({ _tag: 'Append', key: key('k'), value: new Uint8Array(bytes), prevKv: false })
    const { store } = run(emptyStore({ maxValueBytes: 10 }), put('k', 6))
    expect(run(store, append(4)).result).toMatchObject({ _tag: 'Written' })
    expect(run(store, append(5)).result).toEqual({ _tag: 'ValueTooLarge', maxValueBytes: 10 })
  })

  it('one lease more than there may be is refused, until another one ends', () => {
    const grant = (id: string): KvCommand => ({ _tag: 'GrantLease', id: leaseId(id.padStart(16, '0')), ttlMs: 1 })
    const { store, result } = run(run(emptyStore({ maxLeases: 2 }), grant('1')).store, grant('2'))
    expect(result).toMatchObject({ _tag: 'LeaseGranted' })
    expect(run(store, grant('3')).result).toEqual({ _tag: 'TooManyLeases', maxLeases: 2 })
    const { store: after } = run(store, { _tag: 'RevokeLease', id: leaseId('1'.padStart(16, '0')) })
    expect(run(after, grant('3')).result).toMatchObject({ _tag: 'LeaseGranted' })
  })

  it('a full store accepts no more, but deletes', () => {
    const { store } = run(emptyStore({ maxLiveBytes: 500 }), put('k', 200))
    expect(run(store, put('l', 0)).result).toEqual({ _tag: 'StoreFull', maxLiveBytes: 500 })
    expect(run(store, put('k', 300)).result).toEqual({ _tag: 'StoreFull', maxLiveBytes: 500 })
    expect(run(store, put('k', 299)).result).toMatchObject({ _tag: 'Written' })
    const emptied = run(store, { _tag: 'Delete', range: everything, prevKv: false })
    expect(emptied.store.liveBytes).toBe(0)
    expect(run(emptied.store, put('l', 0)).result).toMatchObject({ _tag: 'Written' })
    // After a restore under a lower limit, it still accepts commands that make it smaller.
    const tooFull = right(decodeSnapshot(encodeSnapshot(store), { maxLiveBytes: 100 }))
    expect([199, 200, 201].map((bytes) => run(tooFull, put('k', bytes)).result._tag)).toEqual(['Written', 'Written', 'StoreFull'])
  })
})

describe('limits that the log sets', () => {
  const set = (limits: Partial<KvLimits>): KvCommand => ({ _tag: 'SetLimits', limits })
  const begin = (limits: Partial<KvLimits>): KvCommand => ({ _tag: 'BeginLimits', limits })

  it('count from then on, and those of a server do not', () => {
    const { store, result } = run(emptyStore({ maxValueBytes: 10 }), set({ maxLiveBytes: 5_000 }))
    expect(result).toEqual({ _tag: 'LimitsSet', revision: 1, limits: { ...defaultLimits, maxValueBytes: 10, maxLiveBytes: 5_000 } })
    const elsewhere = right(decodeSnapshot(encodeSnapshot(store), { maxValueBytes: 99, maxLiveBytes: 99 }))
    expect(elsewhere.limits).toEqual(store.limits)
    expect(run(elsewhere, put('k', 11)).result).toEqual({ _tag: 'ValueTooLarge', maxValueBytes: 10 })
  })

  it('are begun once, and may be changed after that', () => {
    const begun = run(emptyStore(), begin({ maxValueBytes: 7 })).store
    expect(run(begun, begin({ maxValueBytes: 8 })).store.limits.maxValueBytes).toBe(7)
    expect(run(begun, set({ maxValueBytes: 8 })).store.limits.maxValueBytes).toBe(8)
  })

  it('are only reported if none is named: a snapshot stays readable for an older release', () => {
    const { store, result } = run(emptyStore({ maxValueBytes: 7 }), set({}))
    expect(result).toMatchObject({ _tag: 'LimitsSet', limits: { maxValueBytes: 7 } })
    expect(encodeSnapshot(store)[4]).toBe(2)
  })

  it('keep all history until a client compacts it', () => {
    const kept = filledBy(run(emptyStore({ maxHistoryRevisions: 8 }), begin({ maxHistoryRevisions: unlimited })).store, 50)
    expect(kept.compactRevision).toBe(1)
    const less = filledBy(run(kept, set({ maxHistoryRevisions: 16 })).store, 1)
    expect(less.revision - less.compactRevision).toBeLessThan(16)
  })
})

describe('compaction', () => {
  const compact = (r: number): KvCommand => ({ _tag: 'Compact', revision: revision(r) })

  it('leaves its revision readable and watchable, and nothing older', () => {
    const { store, result } = run(filled({}, 9), compact(5))
    expect(result).toEqual({ _tag: 'CompactDone', revision: 10 })
    expect(right(range(store, everything, { revision: revision(5) })).kvs).toHaveLength(4)
    expect([...right(eventsSince(store, revision(5)))].map((change) => change.revision)).toEqual([5, 6, 7, 8, 9, 10])
    const compacted = { _tag: 'Left', left: { _tag: 'Compacted', compactRevision: 5 } }
    expect(range(store, everything, { revision: revision(4) })).toEqual(compacted)
    expect(get(store, key('k0'), { revision: revision(4) })).toEqual(compacted)
    expect(eventsSince(store, revision(4))).toEqual(compacted)
  })

  it('is refused for a compacted revision and for a future one', () => {
    const { store } = run(filled({}, 9), compact(5))
    expect(run(store, compact(5)).result).toEqual({ _tag: 'Compacted', compactRevision: 5 })
    expect(run(store, compact(11)).result).toEqual({ _tag: 'FutureRevision', revision: 10 })
    expect(run(store, compact(10)).result).toEqual({ _tag: 'CompactDone', revision: 10 })
  })

  it('happens by itself if the history has too many revisions', () => {
    for (let puts = 1; puts < 40; puts++) {
      const { revision: now, compactRevision } = filled({ maxHistoryRevisions: 8 }, puts)
      expect(now - compactRevision + 1).toBeLessThanOrEqual(8)
      expect(now - compactRevision + 1).toBeGreaterThanOrEqual(Math.min(puts + 1, 7))
    }
  })

  it('does not happen while the history has exactly as many revisions as it may have', () => {
    expect(filled({ maxHistoryRevisions: 8 }, 7).compactRevision).toBe(filled({}, 7).compactRevision)
  })

  it('happens by itself if the history takes too much memory', () => {
    const { history } = filled({ maxHistoryBytes: 20_000 }, 100, 1000)
    expect(history.bytes).toBeLessThanOrEqual(20_000)
    expect(history.bytes).toBeGreaterThan(15_000)
    // The whole history stays while it has exactly as many bytes as it may have.
    const whole = filled({}, 30, 1000).history.bytes
    expect(filled({ maxHistoryBytes: whole }, 30, 1000).compactRevision).toBe(filled({}, 30, 1000).compactRevision)
    expect(filled({ maxHistoryBytes: whole - 1 }, 30, 1000).compactRevision).toBeGreaterThan(2)
    // The last revision stays, whatever its size.
    const { revision: now, compactRevision } = filled({ maxHistoryBytes: 0, maxHistoryRevisions: 0 }, 20)
    expect(compactRevision).toBe(now)
  })

  it('frees old versions', () => {
    const before = filled({}, 20_000, 100)
    const { store } = run(before, compact(20_001))
    expect([before, store].map(({ checkpoints, history }) => [checkpoints.length, history.chunks.length])).toEqual([
      [1, 20],
      [0, 1],
    ])
    expect(store.history.bytes).toBeLessThan(1000)
  })
})

describe('a future revision', () => {
  it('cannot be read, and has no changes yet', () => {
    const store = filled({}, 3)
    const future = { _tag: 'Left', left: { _tag: 'FutureRevision', revision: 4 } }
    expect(range(store, everything, { revision: revision(5) })).toEqual(future)
    expect(get(store, key('k0'), { revision: revision(5) })).toEqual(future)
    expect([...right(eventsSince(store, revision(5)))]).toEqual([])
  })
})

describe('every refusal', () => {
  it('names its limit, and no other refusal has its sentence', async () => {
    await fc.assert(
      fc.property(aRefusal, aRefusal, (refusal, other) => {
        const sentence = refusalMessage(refusal)
        const numbers = Object.values(refusal).filter((value) => typeof value === 'number')
        expect(numbers.filter((value) => !sentence.includes(String(value)))).toEqual([])
        expect(sentence === refusalMessage(other) && refusal._tag !== other._tag).toBe(false)
      }),
    )
  })

  it('is a sentence that says what to do, and no answer', async () => {
    await fc.assert(
      fc.property(aRefusal, (refusal) => {
        expect(refusalMessage(refusal)).toMatch(/^[A-Z].*: .*\.$/s)
        expect(isAnswer(refusal)).toBe(false)
      }),
    )
  })
})
