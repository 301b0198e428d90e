import { describe, expect, it, jest } from '@jest/globals'
import { BehaviorSubject, of } from 'rxjs'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { anonymous, between, emptyStore, eventsSince, key, type KvCommand, revision } from '../../../../src/products/kv/index.js'
import type { PackedStore } from '../../../../src/products/kv/packed/packedStore.js'
import { needsPacking, packing } from '../../../../src/products/kv/packed/packing.js'
import { decodeSnapshot, digest, hashCheckIn, snapshotReading } from '../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { PersistentTree } from '../../../../src/products/service/persistentTree.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { UsedTable } from '../../../../src/products/service/usedTable.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import type { KvServerOptions } from '../../../../streams/products/kv/server/kvServer.js'
import { ReplayTime, shortReplay } from '../../../../streams/products/kv/server/shortReplay.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { right } from '../right.js'
import {
  after,
  damagedImage,
  feedings,
  feedWithCrash,
  imageOf,
  storeImage,
  victims,
} from '../../../harnesses/mutations/scenarios/images.js'
import { ids, last, virtualCluster } from './cluster.js'

const put = (i: number, bytes = 3): Extract<KvCommand, { _tag: 'Put' }> => ({
  _tag: 'Put',
  key: key(`k${i}`),
  value: new Uint8Array(bytes).fill(i),
  prevKv: false,
})
const small = (): KvStore => atOnce(packing([put(1), put(2), put(1), put(3), put(1)].reduce(after, emptyStore())))

describe('the image of a store in memory', () => {
  it.each([storeImage, damagedImage])('passes the scenario "$name"', async ({ run }) => {
    for (let seed = 0; seed < 30; seed++) expect(await run(seed)).toEqual([])
  })

  it('has a store of many blocks, also after most of them were cleaned', () => {
    let store = emptyStore({ maxHistoryRevisions: 1_500 })
    const goOnFromImage = (): void => {
      const loaded = right(decodeSnapshot(imageOf(store), store.limits))
      expect([digest(loaded), loaded.liveBytes, loaded.history.bytes]).toEqual([digest(store), store.liveBytes, store.history.bytes])
      store = loaded
    }
    for (let i = 0; i < 6_000; i++) {
      store = after(store, put(i % 7 === 0 ? i : i % 900, i % 100 === 0 ? 2_000 : 40))
      if (needsPacking(store)) store = atOnce(packing(store))
      if (i % 2_500 === 0) goOnFromImage()
    }
    store = after(store, { _tag: 'Delete', range: between(key('k1'), key('k8')), prevKv: false })
    goOnFromImage()
    store = after(after(store, put(1)), { _tag: 'Compact', revision: revision(store.revision + 1) })
    goOnFromImage()
    expect((store.history.base as PackedStore).records.below).toBeLessThan(-1)
  })

  it('has a long value once, and begins with the hash check', () => {
    const store = [put(1, 9_000), put(1), { _tag: 'CheckHashes', voters: [], members: [] } as const].reduce(after, emptyStore())
    expect(imageOf(store).length).toBeLessThan(10_000)
    expect(hashCheckIn(imageOf(store).subarray(0, 100))).toMatchObject({ index: 3 })
  })

  it('is refused with any bit changed, and at any shorter length', () => {
    const image = new Uint8Array(imageOf(small()))
    const changed = [...image].flatMap((byte, at) => [
      image.subarray(0, at),
      ...Array.from({ length: 8 }, (_, bit) => image.with(at, byte ^ (1 << bit))),
    ])
    expect(changed.filter((bytes) => decodeSnapshot(bytes)._tag === 'Right')).toEqual([])
  })

  it.each<[string, (base: PackedStore) => unknown]>([
    ['its keys are out of order', ({ records }) => records.index.reverse()],
    ['its index names a record that is not there', ({ records }) => (records.index[0] = 99)],
    ['its index does not have all keys', ({ segments }) => segments[0]!.sizes.fill(9)],
    ['a change follows a later one', ({ segments }) => (segments[0]!.previous[2] = 2)],
    ['a change follows that of another key', ({ segments }) => (segments[0]!.previous[2] = 1)],
    ['the columns of its history differ', ({ segments }) => (segments[0]!.starts[2] = 99)],
    ['a change is missing', ({ records }) => (records.blocks as Map<number, unknown>).clear()],
  ])('is refused although its sender has summed it, if %s', (reason, spoil) => {
    const store = small()
    expect([...right(eventsSince(right(decodeSnapshot(imageOf(store))), revision(1)))]).toHaveLength(5)
    spoil(store.history.base as PackedStore)
    expect(decodeSnapshot(imageOf(store))).toMatchObject({ left: { reason: expect.stringContaining(reason) } })
  })

  it.each([
    ['gives its keys to their leases', () => jest.spyOn(PersistentTree.prototype, 'set')],
    ['looks up the leases of its keys', () => jest.spyOn(UsedTable.prototype, 'get')],
  ])('%s in time slices', (_, spyOnWork) => {
    const lease = leaseId('0000000000000007')
    let store = after(emptyStore(), { _tag: 'GrantLease', id: lease, ttlMs: 60_000 })
    for (let i = 0; i < 5_000; i++) store = after(store, { ...put(i), lease })
    const reading = snapshotReading(imageOf(store))
    const work = spyOnWork()
    const counts: number[] = []
    while (reading.next().done !== true) counts.push(work.mock.calls.splice(0).length)
    counts.push(work.mock.calls.length)
    work.mockRestore()
    expect(counts.reduce((sum, count) => sum + count)).toBeGreaterThan(5_000)
    expect(Math.max(...counts)).toBeLessThan(2_100)
  })
})

describe('a block that has changed in memory', () => {
  /** Changes the value of `put(7, 100)`. */
  const damage = (store: KvStore): void => {
    const { bytes } = (store.history.base as PackedStore).records.blocks.get(0)!
    bytes[Buffer.from(bytes).indexOf(Buffer.alloc(100, 7)) + 50] = 8
  }

  it('gets no new checksum when its keys move to another block', () => {
    const store = atOnce(packing([put(7, 100), put(1)].reduce(after, emptyStore())))
    damage(store)
    const compacted = after(after(store, put(1)), { _tag: 'Compact', revision: revision(store.revision + 1) })
    expect(() => imageOf(compacted)).toThrow('Keys have changed in the memory')
  })

  it('stops a server that takes a snapshot on demand, and a restart has the right keys', () => {
    const cluster = virtualCluster(1, { imagesFromBytes: 0 })
    const write = (command: KvCommand): void => {
      cluster.run(2_000)
      cluster.leader().submit({ caller: anonymous, command })
      cluster.run(500)
    }
    const shrinkAndRestart = (): unknown => {
      cluster.server('n1').shrink().subscribe()
      cluster.run(100)
      const reason = last(cluster.server('n1').raft.stopped$)
      cluster.crash('n1')
      cluster.start('n1')
      write(put(1))
      return reason
    }
    write(put(7, 100))
    expect(shrinkAndRestart()).toBeUndefined()
    damage(cluster.server('n1').store())
    expect(shrinkAndRestart()).toMatchObject({ message: expect.stringContaining('Keys have changed in the memory') })
    expect(digest(cluster.server('n1').store())).toBe(digest(cluster.server('n2').store()))
  })
})

describe('a long value', () => {
  const compact = (store: KvStore): KvStore => after(store, { _tag: 'Compact', revision: store.revision })

  it.each<[string, (store: KvStore) => KvStore]>([
    ['stays in its block', (store) => store],
    ['is only the former version of a later change', (store) => compact(after(store, put(7)))],
    ['has moved to another block', (store) => compact(after(store, put(1)))],
  ])('that has changed in memory enters no image if it %s', (_, goOn) => {
    const store = atOnce(packing([put(7, 2_000), put(1, 9_000)].reduce(after, emptyStore())))
    store.keys.get(key('k7'))!.value[50] = 8
    expect(() => imageOf(goOn(store))).toThrow('Keys have changed in the memory')
  })

  it('that has changed in an image is refused', () => {
    const image = imageOf(after(emptyStore(), put(7, 2_000))).fill(8, 1_000, 1_001)
    expect(decodeSnapshot(image)).toMatchObject({ left: { reason: expect.stringContaining('a long value is not as it was packed') } })
  })

  it('is summed in a time slice of its own, and within 8 MiB of commands', () => {
    const puts = Array.from({ length: 8 }, (_, i) => put(i, 1 << 20))
    expect([...packing(puts.reduce(after, emptyStore()))].length).toBeGreaterThan(puts.length)
    const cluster = virtualCluster()
    cluster.run(2_000)
    for (const command of puts) cluster.leader().submit({ caller: anonymous, command })
    cluster.run(100)
    expect((cluster.leader().store().history.base as PackedStore).size).toBe(puts.length)
  })
})

it.each(feedings.flatMap((feeding) => victims.map((victim) => ({ feeding, victim }))))(
  'a follower is fed with $feeding, with a crash of $victim at every step',
  ({ feeding, victim }) => {
    let step = 0
    for (let found; (found = feedWithCrash(feeding, victim, step)) !== null; step++) expect(found).toEqual([])
    expect(step).toBeGreaterThan(10)
  },
)

describe('the time of a replay', () => {
  /** The forms of the snapshots after some commands, of which each takes 100 ms. */
  const formsAfter = (commands: number, options: Partial<KvServerOptions> = {}) => {
    const disks = new Map(ids.map((id: string) => [id, memoryStorage(ids)]))
    const cluster = virtualCluster(1, { imagesFromBytes: 0, ...options }, undefined, (id) => ({ storage: disks.get(id)! }))
    let [now, stepMs] = [0, 0]
    Object.assign(cluster.scheduler, { wallNow: () => (now += stepMs) })
    ids.forEach(cluster.crash)
    ids.forEach(cluster.start)
    cluster.run(2_000)
    stepMs = 100
    for (let i = 0; i < commands; i++) {
      cluster.leader().submit({ caller: anonymous, command: put(i) })
      cluster.run(100)
    }
    return new Set([...disks.values()].map((disk) => disk.storedSnapshot() && (layoutOf(disk.storedSnapshot()!) ?? 'portable')))
  }

  it('is two seconds at most', () => {
    expect([formsAfter(12), formsAfter(22)]).toEqual([new Set([null]), new Set(['blocks 1'])])
  })

  it('does not count if the options say when to take a snapshot, or the store has no images', () => {
    expect(formsAfter(22, { snapshots: { everyEntries: 1_000 } })).toEqual(new Set([null]))
    expect(formsAfter(22, { imagesFromBytes: 1 << 20 })).toEqual(new Set([null]))
    expect(formsAfter(22, { quotaBytes: 20_000 })).toEqual(new Set([null]))
  })

  it.each([
    { until: 'that has caught up, also if no command follows', matchIndex: 9, part: 3 },
    { until: 'it has four times its bound', matchIndex: 0, part: 4 },
  ])('grows while a follower is behind, until $until', ({ matchIndex, part }) => {
    const [scheduler, follower, replay] = [new VirtualScheduler(), { matchIndex: 0 }, { part: 3 }]
    const log = { base: { index: 5 }, bytesFrom: () => 0, configuration: votersOnly(ids.map(nodeId)) }
    const leader = { id: 'n1', log, lastApplied: 9, snapshots: { taking: null }, role: { _tag: 'Leader', followers: [follower] } }
    const takeSnapshot = jest.fn(() => of((replay.part = 0)))
    const store$ = new BehaviorSubject(emptyStore())
    shortReplay({ store$, server: () => leader as unknown as Server, replay, writesImage: () => true, takeSnapshot, scheduler }).subscribe()
    scheduler.runUntil(5_000)
    expect(takeSnapshot).not.toHaveBeenCalled()
    follower.matchIndex = matchIndex
    replay.part = part
    scheduler.runUntil(6_000)
    expect(takeSnapshot).toHaveBeenCalledTimes(1)
  })

  it('may be six times that of the last image', () => {
    let now = 0
    const replay = new ReplayTime(() => (now += 1_000))
    replay.applying([].values()).next()
    expect(replay.part).toBe(1 / 2)
    replay.writing([].values()).next()
    expect(replay.part).toBe(1 / 6)
  })
})
