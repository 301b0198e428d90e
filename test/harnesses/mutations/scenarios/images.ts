import { from, map } from 'rxjs'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { anonymous, apply, emptyStore, encodeRequest, key, type KvCommand, revision, single } from '../../../../src/products/kv/index.js'
import { decodeSnapshot, digest, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { imagePieces } from '../../../../src/products/kv/packed/imageWriting.js'
import type { PackedStore } from '../../../../src/products/kv/packed/packedStore.js'
import { packing } from '../../../../src/products/kv/packed/packing.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { atOnce } from '../../../../src/timeSlices.js'
import type { KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { kvStateMachine } from '../../../../streams/products/kv/server/stateMachine.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../../streams/storage/storage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { ids, virtualCluster } from '../../../products/kv/server/cluster.js'
import { findings, type Scenario, spread, type Violation } from './scenario.js'

export const imageOf = (store: KvStore): Buffer => Buffer.concat([...imagePieces(store)])
export const after = (store: KvStore, command: KvCommand): KvStore =>
  apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command })).store

const lease = leaseId('0000000000000007')

/** Each value has the index of its command. */
const commandFor = (store: KvStore, random: () => number): KvCommand => {
  const below = (n: number) => Math.floor(random() * n)
  const [kind, name] = [below(16), key(`k${below(8)}`)]
  if (kind === 0) return { _tag: 'RevokeLease', id: lease }
  if (kind < 3) return { _tag: 'GrantLease', id: lease, ttlMs: 60_000 }
  if (kind < 5) return { _tag: 'Compact', revision: revision(Math.max(1, store.revision - below(8))) }
  if (kind < 7) return { _tag: 'Delete', range: single(name), prevKv: false }
  const value = Buffer.from(`<value ${store.appliedIndex}>`.padEnd(below(6) === 0 ? 1_025 : 0))
  return { _tag: 'Put', key: name, value, prevKv: false, ...(below(3) === 0 && { lease }) }
}

const valuesIn = (snapshot: Uint8Array): string =>
  [
    ...new Set(
      Buffer.from(snapshot)
        .toString('latin1')
        .match(/<value \d+>/g),
    ),
  ]
    .sort()
    .join()

/** Two stores get the same commands. One goes on from its image now and then, which must have no forgotten value. */
export const storeImage: Scenario = {
  name: 'image of a store',
  checks: ['image'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const { say, violations } = findings()
    let [plain, loaded] = [emptyStore(), emptyStore()]
    for (let index = 1; index <= 60; index++) {
      const command = commandFor(plain, random)
      plain = after(plain, command)
      loaded = after(loaded, command)
      if (digest(loaded) !== digest(plain)) say('image', `the stores differ after command ${index}`)
      if (random() > 1 / 6) continue
      const image = imageOf(loaded)
      const read = decodeSnapshot(image)
      if (valuesIn(image) !== valuesIn(encodeSnapshot(plain))) say('image', `it has other values than the store after command ${index}`)
      if (read._tag === 'Left') say('image', `it is refused after command ${index}: ${JSON.stringify(read.left)}`)
      else loaded = read.right
    }
    return violations()
  },
}

/** A bit changes in an image, or in a block or a long value before the image is made. None may become a store. */
export const damagedImage: Scenario = {
  name: 'damaged image',
  checks: ['image'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const { say, violations } = findings()
    const flip = (bytes: Uint8Array): Uint8Array => {
      bytes[Math.floor(random() * bytes.length)]! ^= 1 << Math.floor(random() * 8)
      return bytes
    }
    let store = emptyStore()
    while (store.appliedIndex < 30 || store.keys.size === 0) store = after(store, commandFor(store, random))
    store = atOnce(packing(after(store, { _tag: 'Put', key: key('long'), value: new Uint8Array(1_025), prevKv: false })))
    if (decodeSnapshot(flip(imageOf(store)))._tag === 'Right') say('image', 'a changed image was taken')
    if (seed % 2 === 0) flip(store.keys.get(key('long'))!.value)
    else for (const { bytes } of (store.history.base as PackedStore).records.blocks.values()) flip(bytes)
    try {
      imageOf(store)
      say('image', 'changed bytes went into an image')
    } catch {
      // Its server stops, and keeps its log.
    }
    return violations()
  },
}

export const feedings = ['the same layout', 'another layout', 'a damaged image'] as const
export const victims = ['leader', 'follower', 'all'] as const

/** The same storage, but each image that it gives to a follower has a changed bit. */
const damaging = (storage: Storage, chunkBytes: number): Storage => ({
  open: () =>
    from(storage.open()).pipe(
      map((open) => {
        const read: typeof open.snapshots.read = (ref, offset, maxBytes) =>
          from(open.snapshots.read(ref, offset, maxBytes)).pipe(
            map((bytes) => (maxBytes === chunkBytes && layoutOf(bytes) !== null ? bytes.with(-1, bytes.at(-1)! ^ 1) : bytes)),
          )
        return { ...open, snapshots: { ...open.snapshots, read } }
      }),
    ),
})

/**
 * Two servers take images, and n3 comes back and needs one. Servers crash after so many steps that concern a snapshot.
 * Null if there are fewer steps.
 */
export const feedWithCrash = (
  feeding: (typeof feedings)[number],
  victim: (typeof victims)[number],
  crashAt: number,
): ReadonlyArray<Violation> | null => {
  const { say, violations } = findings()
  const maxSnapshotChunkBytes = 200
  const disks = new Map(ids.map((id: string) => [id, memoryStorage(ids)]))
  let steps = 0
  let crashed: ReadonlyArray<string> = []
  const watch = ({ raft }: KvServer): void =>
    void raft.inspect$.subscribe(({ event }) => {
      if (!/Snapshot|Chunk/.test(event._tag === 'Received' ? event.message._tag : event._tag) || steps++ !== crashAt) return
      crashed = { leader: [leader.id], follower: ['n3'], all: ids }[victim]
      crashed.forEach(cluster.crash)
    })
  const cluster = virtualCluster(1, { imagesFromBytes: 0, maxSnapshotChunkBytes }, watch, (id) => ({
    storage: feeding === 'a damaged image' ? damaging(disks.get(id)!, maxSnapshotChunkBytes) : disks.get(id)!,
    ...(feeding === 'another layout' && id === 'n3' && { state: kvStateMachine }),
  }))
  cluster.crash('n3')
  cluster.run(1_200)
  const leader = cluster.leader()
  for (let i = 0; i < 8; i++)
    leader.submit({ caller: anonymous, command: { _tag: 'Put', key: key(`k${i}`), value: new Uint8Array(30), prevKv: false } })
  cluster.run(50)
  const expected = digest(leader.store())
  for (const server of cluster.servers()) server.shrink().subscribe()
  cluster.start('n3')
  const isFed = (): boolean => ids.every((id) => cluster.server(id)?.store().keys.size === 8)
  for (let ms = 0; ms < 10_000 && !isFed(); ms += 100) {
    cluster.run(100)
    crashed.forEach(cluster.start)
    crashed = []
  }
  if (cluster.servers().some((server) => digest(server.store()) !== expected))
    say('fed', `a server lacks keys after a crash at step ${crashAt}`)
  const received = disks.get('n3')!.storedSnapshot()
  if (received === null && steps <= crashAt) say('fed', 'n3 got no snapshot')
  if (received !== null && (layoutOf(received) !== null) !== (feeding === 'the same layout'))
    say('fed', `n3 got the wrong form for ${feeding}`)
  return steps > crashAt || violations().length > 0 ? violations() : null
}

export const fedFollower: Scenario = {
  name: 'fed follower',
  checks: ['fed'],
  run: (seed) => feedWithCrash(feedings[seed % 3]!, victims[Math.floor(seed / 3) % 3]!, seed % 31) ?? [],
}
