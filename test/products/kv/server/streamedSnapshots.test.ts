import { describe, expect, it } from '@jest/globals'
import { from, map, NEVER, of, Subject, take, throwError } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import type { StoreSnapshot } from '../../../../src/raft/effect.js'
import { type SnapshotEffect, snapshotStore } from '../../../../streams/storage/snapshotStore.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../../streams/storage/storage.js'
import { placeholderOf } from '../../../../streams/storage/streamedSnapshot.js'
import { placeholderBytes } from '../../../../streams/testing/trace/figure2/snapshots.js'
import { ids, record, virtualCluster } from './cluster.js'

it('a large store goes to the disk in pieces, and a restart and a follower read all of it', () => {
  const lengths: number[] = []
  const disks = new Map(ids.map((id: string) => [id, memoryStorage(ids)]))
  const storageOf = (id: string): Storage => ({
    open: () =>
      from(disks.get(id)!.open()).pipe(
        map((open) => ({
          ...open,
          snapshots: { ...open.snapshots, store: (piece: StoreSnapshot) => (lengths.push(piece.data.length), open.snapshots.store(piece)) },
        })),
      ),
  })
  const cluster = virtualCluster(1, {}, undefined, (id) => ({ storage: storageOf(id) }))
  cluster.run(2_000)
  const leader = cluster.leader()
  const [away, other] = ids.filter((id) => id !== leader.id) as [string, string]
  cluster.crash(away)
  for (let i = 0; i < 34; i++) {
    leader.submit({ caller: anonymous, command: { _tag: 'Put', key: key(`k${i}`), value: new Uint8Array(1 << 19).fill(i), prevKv: false } })
    cluster.run(20)
  }
  for (const id of [leader.id, other]) cluster.server(id).shrink().subscribe()
  cluster.run(500)
  cluster.crash(other)
  const restored = [away, other].map((id) => record(cluster.start(id).raft.restored$))
  cluster.run(5_000)

  expect(restored.map(({ values }) => values[0]!.data.length > 17 << 20)).toEqual([true, true])
  expect(Math.max(...lengths)).toBeLessThan(3 << 20)
  expect(new Set(cluster.servers().map((server) => digest(server.store()))).size).toBe(1)
})

it('a server packs the older history of its store, and reads from it', () => {
  const cluster = virtualCluster(1)
  cluster.run(2_000)
  const leader = cluster.leader()
  for (let round = 0; round < 400; round++) {
    const value = Uint8Array.of(round >> 8, round & 255)
    const success = Array.from({ length: 128 }, (_, i) => ({ _tag: 'Put', key: key(`k${i}`), value, prevKv: false }) as const)
    leader.submit({ caller: anonymous, command: { _tag: 'Txn', compares: [], success, failure: [] } })
  }
  cluster.run(500)
  const read = record(leader.submit({ caller: anonymous, command: { _tag: 'Get', key: key('k7'), revision: revision(11) } }))
  cluster.run(100)
  expect(leader.store().history.base?.revision).toBeGreaterThan(11)
  expect(read.values).toMatchObject([{ kv: { value: Uint8Array.of(0, 9), version: 10 } }])
})

describe('a streamed snapshot', () => {
  const storing = (isFullAt = -1) => {
    const calls: string[] = []
    const pieces$ = new Subject<void>()
    let piece = 0
    const data = placeholderOf({
      next$: pieces$.pipe(
        take(1),
        map(() => ({ data: Uint8Array.of(0, 0), last: ++piece === 3 })),
      ),
      whole$: of(new Uint8Array(6)),
    })
    const effect$ = new Subject<SnapshotEffect>()
    const events = record(
      effect$.pipe(
        snapshotStore({
          store: ({ offset, data: { length } }) => (
            calls.push(`${offset}+${length}`),
            offset === isFullAt ? throwError(() => Object.assign(new Error('no space'), { _tag: 'StorageFull' })) : []
          ),
          read: () => (calls.push('read'), [new Uint8Array(1)]),
          discard: () => (calls.push('discard'), []),
        }),
      ),
    )
    effect$.next({ _tag: 'StoreSnapshot', from: null, ref: 2, offset: 0, data, last: true } as StoreSnapshot)
    const finish = () => {
      for (let i = 0; i < 3; i++) pieces$.next()
      return [calls, events.values.map((event) => (event._tag === 'SnapshotStored' ? event.size : event._tag))]
    }
    return { give: (effect: object) => effect$.next(effect as SnapshotEffect), finish }
  }

  it('has a placeholder that the checker of traces knows', () => {
    expect(placeholderOf({ next$: NEVER, whole$: NEVER })).toHaveLength(placeholderBytes)
  })

  it('lets a follower get its chunk between two pieces', () => {
    const { give, finish } = storing()
    give({ _tag: 'ReadChunk', ref: 1 })
    expect(finish()).toEqual([
      ['0+2', 'read', '2+2', '4+2'],
      ['ChunkRead', 6],
    ])
  })

  it('ends when it is discarded', () => {
    const { give, finish } = storing()
    give({ _tag: 'DiscardSnapshots', refs: [2] })
    expect(finish()).toEqual([['0+2', 'discard'], []])
  })

  it('begins again in one piece on a full disk', () => {
    expect(storing(2).finish()).toEqual([['0+2', '2+2', 'discard', '0+6'], [6]])
  })
})
