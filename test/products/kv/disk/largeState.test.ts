import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { BehaviorSubject, firstValueFrom } from 'rxjs'
import { applying } from '../../../../src/products/kv/apply.js'
import { editsAt } from '../../../../src/products/kv/history.js'
import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  everything,
  key,
  type KeyRange,
  type KvCommand,
  leaseId,
  revision,
  type Store,
  withPrefix,
} from '../../../../src/products/kv/index.js'
import { digest, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { unlimited } from '../../../../src/products/kv/limits.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { pagesOf } from '../../../../src/products/kv/tree.js'
import { periodMs, Readers } from '../../../../streams/products/kv/disk/readers.js'
import { WrittenStore } from '../../../../streams/products/kv/disk/writtenStore.js'
import { RevisionReader } from '../../../../streams/products/kv/server/revisionReader.js'
import { watchStore } from '../../../../streams/products/kv/server/watch.js'
import { memoryBase } from '../memoryBase.js'
import { Disk, limits } from './disk.js'

const put = (name: string, bytes = 1) => ({ _tag: 'Put', key: key(name), value: new Uint8Array(bytes), prevKv: false }) as const
const firstChanges = (store: Store, range: KeyRange) =>
  firstValueFrom(watchStore(new BehaviorSubject(store), realClock, { range, fromRevision: store.revision }))

describe('a store on the disk with more keys than one command keeps in memory', () => {
  const keys = 4_500
  const lease = leaseId('0000000000000001')
  const deleteAll = { _tag: 'Delete', range: withPrefix(key('k')), prevKv: false } as const
  let disk: Disk
  /** The same store in memory. */
  let twin: Store
  const give = async (command: KvCommand) => {
    const bytes = encodeRequest({ caller: anonymous, command })
    const { store, result } = apply(twin, twin.appliedIndex + 1, bytes)
    twin = store
    expect(await disk.apply(store.appliedIndex, bytes)).toEqual(result)
    return result
  }
  const view = (store: Store) => [digest(store), store.keys.size, store.liveBytes, store.history.bytes, store.leases.keys.size]

  beforeEach(async () => {
    disk = new Disk()
    twin = emptyStore(limits)
    await disk.open()
    await give({ _tag: 'SetLimits', limits: { maxTxnOps: keys, maxHistoryBytes: unlimited } })
    await give({ _tag: 'GrantLease', id: lease, ttlMs: 1_000 })
    await give({ _tag: 'Txn', compares: [], success: Array.from({ length: keys }, (_, i) => put(`k\0${i}`, 4_000)), failure: [] })
    await give({ ...put('k with a lease'), lease })
    await give(put('z'))
    await disk.sync()
  })
  afterEach(() => disk.close())

  it('deletes them as one edit, and watches, snapshots and restarts have each of them', async () => {
    await give({ _tag: 'Txn', compares: [], success: [put('k before'), deleteAll, put('k after')], failure: [] })
    const before = disk.store
    expect(editsAt(before.history, twin.revision).map(({ _tag }) => _tag)).toEqual(['Put', 'Sweep', 'Put'])
    const watched = async (store: Store) =>
      (await firstChanges(store, withPrefix(key('k\x001')))).changes.map(({ key, prevKv }) => [key, prevKv?.value.length])
    expect(await watched(before)).toEqual(await watched(twin))
    await disk.sync()
    disk.close()
    await disk.open()
    expect(await watched(disk.store)).toEqual(await watched(twin))
    expect(view(disk.store)).toEqual(view(twin))
    await disk.replace(encodeSnapshot(twin))
    expect(view(disk.store)).toEqual(view(twin))
    expect(disk.told).toContain('Building the store from a snapshot: 99 %.')
  })

  it('has them all again if the transaction is refused', async () => {
    expect(await give({ _tag: 'Txn', compares: [], success: [deleteAll, put('')], failure: [] })).toEqual({ _tag: 'KeyEmpty' })
    expect(view(disk.store)).toEqual(view(twin))
  })

  it('reads in slices, also where all keys are deleted or newer', async () => {
    const lengthsAt = (at: number) => Array.from(pagesOf(disk.store.history.base!.keysAt(revision(at)), everything), ({ length }) => length)
    expect(Math.max(...lengthsAt(twin.revision))).toBe(64)
    await give(deleteAll)
    await disk.sync()
    expect(lengthsAt(twin.revision)).toEqual([0, 0, 1])
    expect(lengthsAt(1)).toEqual([0, 0, 0])
  })

  it('gives up a prefix in slices, because it passes the deleted keys', async () => {
    await give(deleteAll)
    await disk.sync()
    const giveUp = { _tag: 'GiveUp', prefix: key('k'), group: 2 } as const
    const entry = { index: twin.appliedIndex + 1, command: encodeRequest({ caller: anonymous, command: giveUp }) }
    expect([...applying(disk.store, [entry])].length).toBeGreaterThan(1)
    expect(await give(giveUp)).toMatchObject({ _tag: 'GivenUp' })
  })

  it('is copied for a follower as it was, while it is compacted', async () => {
    const wanted = Buffer.from(encodeSnapshot(twin))
    const pieces = disk.copy()
    const first = (await pieces[Symbol.asyncIterator]().next()).value as Uint8Array
    await give({ _tag: 'Compact', revision: twin.revision })
    for (let i = 0; i < 3; i++) await give(put('z')).then(disk.sync)
    expect(Buffer.concat([first, await buffer(pieces)]).equals(wanted)).toBe(true)
  })
})

it('a snapshot of many parts is built whole, in transactions that grow', async () => {
  const [parts, keysOfPart] = [100, 256]
  let store = emptyStore(limits)
  const give = (command: KvCommand) => (store = apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command })).store)
  give({ _tag: 'SetLimits', limits: { maxTxnOps: keysOfPart } })
  for (let part = 0; part < parts; part++)
    give({ _tag: 'Txn', compares: [], success: Array.from({ length: keysOfPart }, (_, i) => put(`${part}/${i}`)), failure: [] })
  give({ _tag: 'Compact', revision: store.revision })
  const disk = new Disk()
  await disk.open()
  const writes = jest.spyOn(WrittenStore.prototype, 'writeVersions')
  try {
    await disk.replace(encodeSnapshot(store))
    expect([disk.store.keys.size, digest(disk.store)]).toEqual([parts * keysOfPart, digest(store)])
    const sizes = writes.mock.calls.map(([versions]) => versions.length)
    expect(Math.max(...sizes)).toBeGreaterThan(2 * sizes[0]!)
  } finally {
    writes.mockRestore()
    disk.close()
  }
})

it('a compaction waits ten minutes for a reader, however old its revision is', () => {
  let now = 0
  const readers = new Readers(
    () => now,
    () => undefined,
  )
  const sparedAfter = (minutes: number, to: number, read: number | null) => {
    let spared = 0
    for (const end = now + minutes * 60_000; now < end; now += periodMs) {
      if (read !== null) readers.note(revision(read))
      spared = readers.spared(revision(to), 'usually')
    }
    return spared
  }
  expect([sparedAfter(60, 10, null), sparedAfter(9, 500, 9), sparedAfter(2, 500, 9)]).toEqual([10, 10, 500])
})

describe('a revision on a disk with many values of 1 MiB', () => {
  const storeWith = (count: number): Store => {
    const { store, events } = apply(emptyStore(), 1, encodeRequest({ caller: anonymous, command: put('a', 1 << 20) }))
    return {
      ...store,
      history: {
        ...store.history,
        base: memoryBase(
          Array.from({ length: count }, () => events[0]!),
          store.revision,
        ),
      },
    }
  }

  it('ends a watch if it does not fit into the memory', async () => {
    expect((await firstChanges(storeWith(500), everything)).changes).toHaveLength(500)
    await expect(firstChanges(storeWith(520), everything)).rejects.toMatchObject({ reason: { _tag: 'Compacted', compactRevision: 3 } })
  })

  it('is read by one watch at a time', () => {
    const store = storeWith(10)
    const [one, other] = [new RevisionReader(everything, store), new RevisionReader(everything, store)]
    const after = (calls: number, reader: RevisionReader) =>
      Array.from({ length: calls }, () => reader.read(store.history, store.revision)).at(-1)
    expect([after(5, one), after(20, other)]).toEqual(['Unfinished', 'Waiting'])
    expect(after(5, one)).toHaveLength(10)
    expect(after(7, other)).toHaveLength(10)
  })
})

it.each([
  { last: 'read', op: { _tag: 'Range', range: everything, limit: null, revision: null, keysOnly: false, count: false } },
  { last: 'delete', op: { _tag: 'Delete', range: everything, prevKv: true } },
] as const)('a command whose answer is too large changes nothing: with its last $last', ({ op }) => {
  let store = emptyStore()
  const give = (command: KvCommand) => {
    const applied = apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command }))
    store = applied.store
    return applied.result._tag
  }
  const reads = (count: number) => Array.from({ length: count }, () => ({ _tag: 'Get', key: key('a'), revision: null }) as const)
  give({ _tag: 'SetLimits', limits: { maxTxnOps: 1_000 } })
  give(put('a', 1 << 20))
  expect(give({ _tag: 'Txn', compares: [], success: [put('b'), ...reads(511), op], failure: [] })).toBe('AnswerTooLarge')
  expect([store.revision, store.keys.size]).toEqual([2, 1])
  expect(give({ _tag: 'Txn', compares: [], success: [put('b'), ...reads(510), op], failure: [] })).toBe('TxnDone')
})
