import { closeSync, cpSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { filter, firstValueFrom, from, lastValueFrom, type SchedulerLike } from 'rxjs'
import { anonymous, encodeRequest, everything, key, type KvResult, range, type Store } from '../../../../src/products/kv/index.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { logIndex, nodeId, term } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { memoryNetwork, VirtualScheduler } from '../../../../streams/index.js'
import { checkBeside } from '../../../../streams/products/kv/disk/checkBeside.js'
import { type Database, openDatabase, type Table } from '../../../../streams/products/kv/disk/database.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import { positionOf, rowOf } from '../../../../streams/products/kv/disk/rowKeys.js'
import { checkState } from '../../../../streams/products/kv/disk/stateFiles.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { bootstrap, diskStorage } from '../../../../streams/node.js'
import type { DurableStateMachine, OpenStateMachine } from '../../../../streams/stateMachine/durableStateMachine.js'
import { done } from '../../../../streams/testing/conformance/use.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-damage-'))
afterAll(() => rmSync(root, { recursive: true }))
const whole = join(root, 'whole')
const fileIn = (directory: string): string => join(directory, '0000000001.state')
const isDamaged = { _tag: 'Corrupt', message: expect.stringMatching('The store in .* is damaged: .*`rxraft repair') as unknown }

/** A state that is open. `stopped` is why its server would stop. */
interface Open {
  readonly state: OpenStateMachine<Uint8Array, KvResult>
  readonly store: () => Store
  readonly stopped: () => unknown
  readonly close: () => void
}

const open = (directory: string, scheduler: SchedulerLike = realClock): Promise<Open> =>
  new Promise((resolve, reject) => {
    const { stateMachine, store$ } = diskState(directory)({ limits: {}, scheduler })
    let stopped: unknown = null
    const life = from((stateMachine as DurableStateMachine<Uint8Array, KvResult>).open()).subscribe({
      next: (state) => resolve({ state, store: () => store$.value, stopped: () => stopped, close: () => life.unsubscribe() }),
      error: (error: unknown) => {
        stopped = error
        reject(error as Error)
      },
    })
  })

const put = (i: number): Uint8Array => {
  const value = new Uint8Array(i % 50 === 0 ? 10_000 : 100).fill(i)
  return encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key(`key ${i % 200}`), value, prevKv: false } })
}

let sound: number
beforeAll(async () => {
  const { state, store, close } = await open(whole)
  await done(state.apply(Array.from({ length: 300 }, (_, i) => ({ index: logIndex(i + 1), term: term(1), command: put(i) }))))
  await done(
    state.apply([{ index: logIndex(301), term: term(1), command: encodeRequest({ caller: anonymous, command: { _tag: 'Register' } }) }]),
  )
  await done(state.sync())
  sound = digest(store())
  close()
})

/** Some bytes that are a part of a value. */
const aValue = Buffer.alloc(90, 33)

/** A copy in which the file has other bytes. */
const harmed = (harm: (bytes: Buffer) => Buffer): string => {
  const directory = mkdtempSync(join(root, 'harmed-'))
  cpSync(whole, directory, { recursive: true })
  writeFileSync(fileIn(directory), harm(readFileSync(fileIn(directory))))
  return directory
}

const digestIn = async (directory: string): Promise<number> => {
  const { store, close } = await open(directory)
  const found = digest(store())
  close()
  return found
}

it('each wrong bit of a state is found, or changes nothing', async () => {
  expect(checkState(whole)).toEqual(either.right({ index: 301, revision: 301 }))
  await fc.assert(
    fc.property(fc.nat(), fc.nat(7), async (at, bit) => {
      const directory = harmed((bytes) => {
        bytes[at % bytes.length]! ^= 1 << bit
        return bytes
      })
      const found = checkState(directory)
      const isFound = either.isLeft(found) && found.left._tag === 'Corrupt'
      expect(isFound || (await digestIn(directory))).toBe(isFound || sound)
    }),
    { numRuns: 60 },
  )
})

it.each([
  { harm: 'a shorter file', of: (bytes: Buffer) => bytes.subarray(0, bytes.length / 2) },
  { harm: 'an empty page', of: (bytes: Buffer) => bytes.fill(0, bytes.lastIndexOf(aValue) & ~4_095, bytes.lastIndexOf(aValue) | 4_095) },
  { harm: 'no header', of: (bytes: Buffer) => bytes.fill(0, 0, 8_192) },
])('a server does not start with $harm', async ({ of }) => {
  const directory = harmed(of)
  expect(checkState(directory)).toEqual(either.left(expect.objectContaining(isDamaged)))
  await expect(open(directory)).rejects.toMatchObject(isDamaged)
})

it('a file that was just begun when the power failed is begun again', async () => {
  const directory = harmed(() => Buffer.alloc(8_192))
  expect(checkState(directory)).toEqual(either.right(null))
  const { state, close } = await open(directory)
  expect(state.applied()).toBeNull()
  close()
})

/** A copy whose tables were changed with the engine, so its pages are sound. */
const edited = async (edit: (database: Database) => void): Promise<string> => {
  const directory = harmed((bytes) => bytes)
  const database = await openDatabase(fileIn(directory), (work) => work())
  await database.write([() => edit(database)])
  await database.close()
  return directory
}
const keysOf = (table: Table): ReadonlyArray<Buffer> => [...table.getKeys({})]
const withoutChecksums = ({ versions }: Database): void => keysOf(versions).forEach((row) => versions.put(row, Buffer.alloc(0)))

it.each<[string, (database: Database) => void]>([
  ['a version', ({ versions }) => versions.remove(keysOf(versions)[7]!)],
  ['a change', ({ changes }) => changes.remove(keysOf(changes)[7]!)],
  ['the state', ({ others }) => others.remove(keysOf(others)[0]!)],
  ['a session', ({ others }) => others.remove(keysOf(others)[1]!)],
  [
    'the key of a session',
    ({ others }) => {
      const row = keysOf(others)[1]!
      others.put(Buffer.concat([row, Buffer.of(1)]), others.getBinary(row)!)
      others.remove(row)
    },
  ],
])('a server does not start without the row of %s', async (_, edit) => {
  const directory = await edited(edit)
  expect(checkState(directory)).toEqual(either.left(expect.objectContaining(isDamaged)))
  await expect(open(directory)).rejects.toMatchObject(isDamaged)
})

it('each wrong bit in the header of a page with rows is found, or changes nothing', () => {
  const directory = harmed((bytes) => bytes)
  const bytes = readFileSync(fileIn(directory))
  const page = bytes.indexOf(aVersion) & ~4_095
  const unnoticed = Array.from({ length: 28 }, (_, at) => at).filter((at) => {
    overwrite(directory, page + at, bytes[page + at]! ^ 0x10)
    const found = checkState(directory)
    overwrite(directory, page + at, bytes[page + at]!)
    return either.isRight(found)
  })
  expect(unnoticed).toEqual([16, 17]) // The engine does not use them.
})

/** Changes a byte in place, so that an open state sees it. */
const overwrite = (directory: string, at: number, byte: number): void => {
  const fd = openSync(fileIn(directory), 'r+')
  writeSync(fd, Buffer.of(byte), 0, 1, at)
  closeSync(fd)
}

/** Changes a bit in each place that has these bytes. */
const flip = (directory: string, bytes: Buffer, offset: number, mask = 1): void => {
  const file = readFileSync(fileIn(directory))
  expect(file.includes(bytes)).toBe(true)
  for (let at = file.indexOf(bytes); at >= 0; at = file.indexOf(bytes, at + 1)) overwrite(directory, at + offset, file[at + offset]! ^ mask)
}

/** The row of the newer of two versions of a key. */
const aVersion = rowOf(key('key 55'), positionOf(revision(257), 0), true)

describe.each([
  { rows: 'with checksums', edit: () => undefined },
  { rows: 'of a former release', edit: withoutChecksums },
])('a server whose versions are $rows', ({ edit }) => {
  it('reads all of them', async () => {
    expect(await digestIn(await edited(edit))).toBe(sound)
  })

  it.each([
    { part: 'key, which is lower then', offset: 5, mask: 1 },
    { part: 'key, which is higher then', offset: 5, mask: 2 },
    { part: 'revision', offset: 9, mask: 1 },
    { part: 'flags', offset: aVersion.length - 1, mask: 1 },
  ])('stops, and applies nothing, at a wrong bit in the $part', async ({ offset, mask }) => {
    const directory = await edited(edit)
    const { state, store, stopped, close } = await open(directory)
    flip(directory, aVersion, offset, mask)
    await expect(done(state.apply([{ index: logIndex(302), term: term(1), command: put(55) }]))).rejects.toThrow()
    expect(() => store().keys.get(key('key 55'))).toThrow()
    expect(() => range(store(), everything, { revision: null, count: true })).toThrow()
    expect(stopped()).toMatchObject(isDamaged)
    close()
  })
})

it.each([
  { part: 'a value', bytes: aValue, offset: 0 },
  { part: 'the place of a change', bytes: Buffer.concat([Buffer.of(10, 0), positionOf(revision(257), 0)]), offset: 4 },
])('a server stops when it reads a wrong bit in $part', async ({ bytes, offset }) => {
  const directory = harmed((same) => same)
  const { store, stopped, close } = await open(directory)
  flip(directory, bytes, offset)
  expect(() => digest(store())).toThrow()
  expect(stopped()).toMatchObject(isDamaged)
  close()
})

describe('a large file', () => {
  const large = (): string => {
    const directory = harmed((bytes) => bytes)
    truncateSync(fileIn(directory), 1 << 26)
    return directory
  }
  const isMarked = (directory: string): boolean => existsSync(`${fileIn(directory)}-unchecked`)

  it('is scrubbed while its server runs', async () => {
    const [directory, scheduler] = [large(), new VirtualScheduler()]
    const { stopped, close } = await open(directory, scheduler)
    expect(isMarked(directory)).toBe(true)
    scheduler.runUntil(1_000)
    expect([isMarked(directory), stopped()]).toEqual([false, null])
    close()
  })

  it('stops its server with damage that no client reads, and is checked before the next start', async () => {
    const [directory, scheduler] = [harmed((bytes) => bytes), new VirtualScheduler()]
    flip(directory, aValue, 0)
    truncateSync(fileIn(directory), 1 << 26)
    const { stopped } = await open(directory, scheduler)
    scheduler.runUntil(1_000)
    expect(stopped()).toMatchObject(isDamaged)
    await expect(open(directory)).rejects.toMatchObject(isDamaged)
  })
})

/** A server in a data directory, with some entries in its log. */
const run = async (directory: string, everyEntries: number): Promise<void> => {
  const server: KvServer = createKvServer({
    id: 'n1',
    network: memoryNetwork().join('n1'),
    storage: diskStorage(directory),
    state: diskState(),
    snapshots: { everyEntries },
  })
  server.start()
  await firstValueFrom(server.store$.pipe(filter(({ historyId }) => historyId !== null)))
  const command = { _tag: 'Put', key: key('a'), value: new Uint8Array(9), prevKv: false } as const
  for (let i = 0; i < 30; i++) await lastValueFrom(server.submit({ caller: anonymous, command }))
  if (everyEntries < 30) await firstValueFrom(server.raft.state$.pipe(filter(({ log }) => log.base.index > 0)))
  await lastValueFrom(server.close())
}

it.each([
  { log: 'the whole log', everyEntries: 1_000, isInLog: true },
  { log: 'a log that begins later', everyEntries: 10, isInLog: false },
])('a lost state beside $log', async ({ log, everyEntries, isInLog }) => {
  const directory = join(root, log)
  await lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'demo', configuration: votersOnly([nodeId('n1')]) }))
  await run(directory, everyEntries)
  const state = join(directory, 'state')
  const check = () => lastValueFrom(checkBeside(diskStorage(directory)))
  cpSync(whole, state, { recursive: true })
  expect(await check()).toMatchObject({ found: either.right({ index: 301 }), isInLog })
  truncateSync(fileIn(state), 20_480)
  expect(await check()).toMatchObject({ found: either.left(isDamaged), isInLog })
  rmSync(state, { recursive: true })
  expect(await check()).toMatchObject({ found: isInLog ? either.right(null) : either.left(isDamaged), isInLog })
})
