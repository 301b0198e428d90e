import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, expect, it, jest } from '@jest/globals'
import { delayWhen, EMPTY, firstValueFrom, mergeMap, of } from 'rxjs'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { anonymous, encodeRequest, key, type KvCommand, withPrefix } from '../../../../src/products/kv/index.js'
import { decodeSnapshot, digest, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import type { ReadChunk } from '../../../../src/raft/effect.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { PersistentTree } from '../../../../src/products/service/persistentTree.js'
import { checking } from '../../../../streams/products/kv/disk/checkFile.js'
import { checkState, fileOf } from '../../../../streams/products/kv/disk/stateFiles.js'
import { sendingImages } from '../../../../streams/products/kv/server/sendingImages.js'
import { type SnapshotEffect, snapshotStore } from '../../../../streams/storage/snapshotStore.js'
import type { SnapshotStorage } from '../../../../streams/storage/storage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { right } from '../right.js'
import { imageOf as imageInMemory } from '../../../harnesses/mutations/scenarios/images.js'
import { Disk, limits } from './disk.js'

const disks: Disk[] = []
afterEach(() => disks.splice(0).forEach((disk) => disk.close()))
const timeoutMs = 120_000

const put = (name: string, text: string, bytes = 100) =>
  ({ _tag: 'Put', key: key(name), value: Buffer.alloc(bytes, text), prevKv: false }) as const
const puts = (prefix: string, text: string, count = 100): KvCommand => ({
  _tag: 'Txn',
  compares: [],
  failure: [],
  success: Array.from({ length: count }, (_, i) => put(`${prefix}${i}`, text, i % 50 === 1 ? 5_000 : 100 + i)),
})
const lease = leaseId('0000000000000007')
const ofEachKind: ReadonlyArray<KvCommand> = [
  { _tag: 'Register' },
  { _tag: 'GrantLease', id: lease, ttlMs: 60_000 },
  { ...put('with\0lease', 'a'), lease },
  put('long'.repeat(300), 'b'),
  puts('k', 'kept', 40),
  { _tag: 'Delete', range: withPrefix(key('k2')), prevKv: false },
]

const write = async (disk: Disk, commands: ReadonlyArray<KvCommand>): Promise<void> => {
  for (const command of commands) await disk.apply(disk.store.appliedIndex + 1, encodeRequest({ caller: anonymous, command }))
  await disk.sync()
}

const diskWith = async (commands: ReadonlyArray<KvCommand>, disk = new Disk()): Promise<Disk> => {
  disks.push(disk)
  await disk.open()
  await write(disk, commands)
  return disk
}

const imageOf = (disk: Disk, meanwhile = (): Promise<unknown> => Promise.resolve()): Promise<Buffer> =>
  firstValueFrom(
    disk.images.pieces$.pipe(mergeMap((pieces) => meanwhile().then(() => Buffer.concat([...{ [Symbol.iterator]: () => pieces }])))),
  )

/** Many transactions, which push older revisions out of the history and use free pages again. */
const churn = async (disk: Disk): Promise<void> => {
  for (let i = 0; i < 30; i++) await write(disk, [puts('k', `round ${i}`, 4)])
}

it(
  'an image has the store of its moment while writes go on, and its receiver writes on and restarts',
  async () => {
    const [leader, follower] = [await diskWith([...ofEachKind, puts('m', 'more')]), await diskWith([put('former', 'x')])]
    const expected = digest(leader.store)
    const image = await imageOf(leader, () => churn(leader))
    await follower.check(image, 7)
    await follower.replace(image)
    expect(digest(follower.store)).toBe(expected)
    await churn(follower)
    follower.close()
    await follower.open()
    expect(digest(follower.store)).toBe(digest(leader.store))
    expect(right(checkState(follower.directory))).toMatchObject({ index: 37 })
  },
  timeoutMs,
)

it(
  'an image has no value that was deleted and compacted, although the file has',
  async () => {
    const secrets = Array.from({ length: 6 }, (_, i) => [puts(`secret${i}`, 'PASSWORD'), put(`kept${i}`, 'a')]).flat()
    const disk = await diskWith([...secrets, { _tag: 'Delete', range: withPrefix(key('secret')), prevKv: false }])
    for (let i = 0; i < 35; i++) await write(disk, [put('k', 'a')])
    expect(readFileSync(fileOf(disk.directory, 1)).includes('PASSWORD')).toBe(true)
    expect((await imageOf(disk)).includes('PASSWORD')).toBe(false)
  },
  timeoutMs,
)

it(
  'a row that was damaged on the disk of the sender is refused, and the receiver keeps its store',
  async () => {
    const [leader, follower] = [await diskWith([put('k', 'right')]), await diskWith([put('former', 'x')])]
    const path = fileOf(leader.directory, 1)
    writeFileSync(path, readFileSync(path, 'latin1').replaceAll('right', 'wrong'), { encoding: 'latin1', flag: 'r+' })
    await expect(follower.check(await imageOf(leader))).rejects.toThrow('a checksum does not match')
    expect(follower.notices).toContainEqual({
      _tag: 'SnapshotRefused',
      message: expect.stringContaining('was refused: a checksum does not match'),
    })
    expect(readdirSync(follower.directory)).not.toContain('image')
    await write(follower, [put('next', 'x')])
    expect(follower.store.keys.size).toBe(2)
  },
  timeoutMs,
)

it(
  'refuses what is cut short, too old or of another layout, and a portable snapshot with a changed bit',
  async () => {
    const [leader, follower] = [await diskWith(ofEachKind), await diskWith([])]
    const [image, portable] = [await imageOf(leader), encodeSnapshot(leader.store)]
    for (let end = 0; end < image.length; end += 2_048) await expect(follower.check(image.subarray(0, end))).rejects.toThrow()
    await expect(follower.check(image, 7)).rejects.toThrow('it ends with entry 6')
    await expect(follower.check(Buffer.from(image).fill('2', 12, 13))).rejects.toThrow('layout')
    await expect(follower.check(portable.with(99, portable[99]! ^ 1))).rejects.toThrow('checksum')
    await follower.check(portable)
  },
  timeoutMs,
)

it(
  'an image with a changed bit is refused, or is the same store',
  async () => {
    const [leader, follower] = [await diskWith(ofEachKind), await diskWith([])]
    const image = new Uint8Array(await imageOf(leader))
    const random = seeded(Number(process.env['SEED'] ?? 1))
    const below = (n: number): number => Math.floor(random() * n)
    let refused = 0
    for (let i = 0; i < 150; i++) {
      // The structure is at the beginning of each page, and in the list of tables.
      const at = [below(image.length), 8_192 + 4_096 * below(image.length / 4_096 - 2) + below(32), image.length - 1 - below(200)][i % 3]!
      const changed = image.with(at, image[at]! ^ (1 << below(8)))
      if (
        await follower.check(changed).then(
          () => false,
          () => ++refused > 0,
        )
      )
        continue
      await follower.replace(changed)
      expect([at, digest(follower.store)]).toEqual([at, digest(leader.store)])
      await write(follower, [put('k1', 'next')])
    }
    expect(refused).toBeGreaterThan(50)
  },
  timeoutMs,
)

it(
  'a crash at any step leaves the former store or the new one, and the image can be taken again',
  async () => {
    const [leader, follower] = [await diskWith(ofEachKind), await diskWith([put('former', 'x')])]
    const [image, former, next] = [await imageOf(leader), digest(follower.store), digest(leader.store)]
    const crashes = new Map<string, Disk>()
    const files = (): string =>
      readdirSync(follower.directory)
        .map((name) => `${name} ${statSync(join(follower.directory, name)).size}`)
        .join()
    let isOver = false
    const replacing = follower
      .check(image)
      .then(() => follower.replace(image))
      .finally(() => (isOver = true))
    while (!isOver) {
      await nextTurn()
      try {
        const [found, copy] = [files(), new Disk()]
        if (crashes.has(found)) continue
        cpSync(follower.directory, copy.directory, { recursive: true, filter: (path) => !path.endsWith('-lock') })
        crashes.set(found, copy)
      } catch {
        // A file was renamed meanwhile.
      }
    }
    await replacing
    const found = new Set<number>()
    for (const copy of crashes.values()) {
      found.add(digest((await diskWith([], copy)).store))
      expect(readdirSync(copy.directory)).not.toContain('image')
      await copy.replace(image)
      expect(digest(copy.store)).toBe(next)
    }
    expect(found).toEqual(new Set([former, next]))
  },
  timeoutMs,
)

it(
  'many keys with a lease are checked and loaded in time slices',
  async () => {
    const leased = Array.from({ length: 22 }, (_, txn): KvCommand => {
      const success = Array.from({ length: 100 }, (_, i) => ({ ...put(`${txn}/${i}`, 'a', 1), lease }))
      return { _tag: 'Txn', compares: [], failure: [], success }
    })
    const [leader, follower] = [await diskWith([{ _tag: 'GrantLease', id: lease, ttlMs: 60_000 }, ...leased]), await diskWith([])]
    const image = await imageOf(leader)
    await follower.check(image)
    expect([...checking(join(follower.directory, 'image'))].slice(0, 2)).toEqual([1_024, 2_048])
    const set = jest.spyOn(PersistentTree.prototype, 'set')
    const replacing = follower.replace(image)
    let mostInTurn = 0
    while (follower.store.leases.keys.size < 2_200) {
      await Promise.race([replacing.then(nextTurn), nextTurn()])
      mostInTurn = Math.max(mostInTurn, set.mock.calls.splice(0).length)
    }
    set.mockRestore()
    await replacing
    expect([mostInTurn > 0, mostInTurn < 2_200, digest(follower.store)]).toEqual([true, true, digest(leader.store)])
  },
  timeoutMs,
)

it(
  'a server that had its store in memory goes on from that image',
  async () => {
    const store = right(decodeSnapshot(encodeSnapshot((await diskWith(ofEachKind)).store), limits))
    const disk = await diskWith([])
    await disk.replace(imageInMemory(store))
    expect(digest(disk.store)).toBe(digest(store))
  },
  timeoutMs,
)

it.each([
  { form: 'an image', step: 'check' },
  { form: 'an image', step: 'install' },
  { form: 'a portable snapshot', step: 'check' },
  { form: 'a portable snapshot', step: 'install' },
])(
  'closes and opens again while it waits for a piece of $form, to $step it',
  async ({ form, step }) => {
    const [leader, follower] = [await diskWith(ofEachKind), await diskWith([put('former', 'x')])]
    const snapshot = form === 'an image' ? await imageOf(leader) : encodeSnapshot(leader.store)
    async function* hanging(): AsyncGenerator<Uint8Array, void> {
      yield snapshot.subarray(0, 8_192)
      await new Promise(() => setImmediate(follower.close))
    }
    await expect(step === 'check' ? follower.images.check(hanging(), 0) : follower.replaceBy(hanging())).rejects.toThrow('it was closed')
    await follower.open()
    expect(follower.store.keys.size).toBe(1)
  },
  timeoutMs,
)

it(
  'says why it refuses an image that it cannot write',
  async () => {
    const [image, follower] = [await imageOf(await diskWith(ofEachKind)), await diskWith([])]
    mkdirSync(join(follower.directory, 'image'))
    await expect(follower.check(image)).rejects.toThrow('EISDIR')
    expect(follower.told).toContainEqual(expect.stringMatching(/could not be checked.*EISDIR/))
  },
  timeoutMs,
)

it(
  'a leader whose snapshot is an image makes a portable copy while its history is compacted',
  async () => {
    const leader = await diskWith(Array.from({ length: 17 }, (_, i) => put(`large${i}`, 'a', 1 << 20)))
    const [image, expected] = [await imageOf(leader), digest(leader.store)]
    const chunk = { _tag: 'ReadChunk', peer: 'n2', ref: 1, offset: 0, maxBytes: 100 } as ReadChunk
    const role = { _tag: 'Leader', followers: [{ id: 'n2' }], sending: () => ({ snapshot: chunk, base: { index: 17 } }) }
    const copy: Uint8Array[] = []
    const storage: SnapshotStorage = { store: ({ data }) => of(copy.push(data)), read: () => of(image), discard: () => EMPTY }
    const late = delayWhen(({ _tag }: SnapshotEffect) => (_tag === 'StoreSnapshot' ? churn(leader) : of(null)))
    const sending = sendingImages((effect$) => effect$.pipe(late, snapshotStore(storage)), storage, {
      images: { layout: () => 'pages', onDisk: leader.images },
      store$: of(leader.store),
      server: () => ({ role }) as unknown as Server,
      makesImage: () => true,
      askLayout: () => of(null),
      scheduler: realClock,
    })
    await firstValueFrom(sending(of(chunk)))
    expect(digest(right(decodeSnapshot(Buffer.concat(copy), limits)))).toBe(expected)
  },
  timeoutMs,
)
