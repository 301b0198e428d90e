import { copyFileSync, fstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { either } from 'fp-ts'
import { anonymous, apply, emptyStore, encodeRequest, key, type KvCommand, withPrefix } from '../../../../src/products/kv/index.js'
import { digest, snapshotPieces } from '../../../../src/products/kv/snapshot.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { openDatabase } from '../../../../streams/products/kv/disk/database.js'
import { defragment } from '../../../../streams/products/kv/disk/defragment.js'
import { isWorthCopying } from '../../../../streams/products/kv/disk/defragmenter.js'
import { openEngineFile } from '../../../../streams/products/kv/disk/engineFile.js'
import { LiveCopy } from '../../../../streams/products/kv/disk/liveCopy.js'
import { checkState, fileOf } from '../../../../streams/products/kv/disk/stateFiles.js'
import type { UntilSpace } from '../../../../streams/products/kv/disk/fullDisk.js'
import { finished, type OpenedState, withState } from './crashes/opened.js'

let directory: string
let expected = emptyStore()
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rxraft-defrag-'))
  expected = emptyStore()
})
afterEach(() => rmSync(directory, { recursive: true }))

const put = (name: string, bytes: number): KvCommand => ({ _tag: 'Put', key: key(name), value: Buffer.alloc(bytes, name), prevKv: false })
const puts = (prefix: string, count: number, bytes: number) => Array.from({ length: count }, (_, i) => put(`${prefix}${i}`, bytes))

/** Applies commands to the state, and to a store in memory. */
const write = async ({ state }: OpenedState, ...commands: ReadonlyArray<KvCommand>): Promise<void> => {
  const messages = commands.map((one) => {
    const command = encodeRequest({ caller: anonymous, command: one })
    expected = apply(expected, expected.appliedIndex + 1, command).store
    return { index: logIndex(expected.appliedIndex), term: term(1), command }
  })
  await finished(state.apply(messages))
  await finished(state.sync())
}

/** Leaves 4 MB of a file of 5 MB free. */
const fragment = async (opened: OpenedState): Promise<void> => {
  await write(opened, ...puts('gone/', 40, 100_000), ...puts('kept/', 1_500, 300))
  await write(opened, { _tag: 'Delete', range: withPrefix(key('gone/')), prevKv: false }, put('last', 1))
  await write(opened, { _tag: 'Compact', revision: expected.revision })
}

const isAsExpected = ({ store }: OpenedState): Promise<void> => expect(Promise.resolve(digest(store()))).resolves.toBe(digest(expected))

const atOnce: UntilSpace = (work) => work()

const files = (): ReadonlyArray<string> => readdirSync(directory).filter((name) => !name.endsWith('-lock'))
const fileBytes = (): number => files().reduce((sum, name) => sum + statSync(join(directory, name)).size, 0)

describe('a store on disk that is defragmented', () => {
  it('counts its file, and gives the free pages back while it is read and written', async () => {
    await withState(directory, async (opened) => {
      await fragment(opened)
      const [before, itsDigest] = [opened.store(), digest(expected)]
      expect(opened.state.sizeBytes!()).toBe(fileBytes())
      expect(fileBytes()).toBeGreaterThan(4_500_000)
      const defragmenting = opened.defragment()
      for (let i = 0; i < 200 && files().includes('0000000001.state'); i++) await write(opened, put(`kept/${i}`, 5))
      expect(await defragmenting).toBeNull()
      await write(opened, put('later', 1))
      // Readers held the old versions at first.
      expect(await opened.defragment()).toBeNull()
      expect(files()).toHaveLength(1)
      expect(opened.state.sizeBytes!()).toBe(fileBytes())
      expect(fileBytes()).toBeLessThan(1_500_000)
      expect([digest(before), digest(opened.store())]).toEqual([itsDigest, digest(expected)])
    })
    expect(checkState(directory)).toMatchObject(either.right({ index: expected.appliedIndex }))
    await withState(directory, isAsExpected)
  })

  it('keeps what a paused backup needs, and else does not wait a minute for readers', async () => {
    const use = async (opened: OpenedState): Promise<void> => {
      await write(opened, ...puts('gone/', 40, 100_000))
      const old = opened.store()
      const itsDigest = digest(old)
      await write(opened, { _tag: 'Delete', range: withPrefix(key('gone/')), prevKv: false }, put('last', 1))
      await write(opened, { _tag: 'Compact', revision: expected.revision })
      await opened.defragment(true)
      expect(digest(old)).toBe(itsDigest)
      await opened.defragment()
      expect(fileBytes()).toBeLessThan(200_000)
    }
    await withState(directory, use, realClock)
  })

  it('says why it has no copy, and goes on in its file', async () => {
    await withState(directory, async (opened) => {
      await write(opened, put('a', 1))
      mkdirSync(join(directory, 'unfinished'))
      expect(await opened.defragment()).toMatch(/cannot give space back \(.*unfinished.*\)\. Nothing is lost/)
      await write(opened, put('b', 1))
      rmSync(join(directory, 'unfinished'), { recursive: true })
      expect(await opened.defragment()).toBeNull()
      expect([files(), digest(opened.store())]).toEqual([['0000000002.state'], digest(expected)])
    })
  })

  it('takes a snapshot of the leader meanwhile', async () => {
    await withState(directory, async (opened) => {
      await fragment(opened)
      const defragmenting = opened.defragment()
      expected = apply(emptyStore(), 9_000, encodeRequest({ caller: anonymous, command: put('only', 1) })).store
      await finished(opened.state.replace(Readable.from(snapshotPieces(expected))))
      expect(await defragmenting).toBeNull()
      expect([files().length, digest(opened.store())]).toEqual([1, digest(expected)])
    })
    await withState(directory, isAsExpected)
  })

  it('does not say that it is done when it was closed', async () => {
    let outcome: Promise<unknown> | undefined
    await withState(directory, async (opened) => {
      await write(opened, put('a', 1))
      outcome = opened.defragment().catch((error: unknown) => error)
    })
    expect(await outcome).toMatchObject({ cause: { message: 'it was closed' } })
    await withState(directory, isAsExpected)
  })

  it('does not copy a value with a wrong bit, because the copy ends the scrub', async () => {
    await withState(directory, (opened) => write(opened, put('a', 300)))
    const bytes = readFileSync(fileOf(directory, 1))
    bytes[bytes.indexOf('a'.repeat(300)) + 100]! ^= 1
    writeFileSync(fileOf(directory, 1), bytes)
    const file = { number: 1, database: await openDatabase(fileOf(directory, 1), atOnce) }
    await expect(defragment({ directory, file, untilSpace: atOnce, onProgress: () => undefined })).rejects.toThrow('a checksum')
    await file.database.close()
    expect(files()).toEqual(['0000000001.state'])
  })

  it('comes to an end while more is written than it copies', async () => {
    const database = await openDatabase(fileOf(directory, 1), atOnce, { noSync: true })
    const [most, rowsEach] = [20, 3_000]
    let [writes, writesWhileCopying, isDone] = [0, 0, false]
    const append = (): Promise<void> => {
      const rows = Array.from({ length: rowsEach }, (_, n) => Buffer.of(writes, n >> 8, n))
      writes++
      return database.write([() => rows.forEach((row) => database.others.put(row, row))])
    }
    const appending = async (): Promise<void> => {
      while (!isDone && writes < most) await append()
    }
    await append()
    let writer: Promise<void> | undefined
    const onProgress = (): void => {
      writer ??= appending()
      writesWhileCopying = writes
    }
    expect(await defragment({ directory, file: { number: 1, database }, untilSpace: atOnce, onProgress })).toBeNull()
    isDone = true
    await writer
    expect(database.size().rows).toBe(writes * rowsEach)
    await database.close()
    expect(writesWhileCopying).toBeLessThan(most)
  })

  it('makes the name of its copy durable after a kill, and then removes all that former files have left', async () => {
    await withState(directory, (opened) => write(opened, put('a', 1)))
    for (const number of [2, 3]) copyFileSync(fileOf(directory, 1), fileOf(directory, number))
    rmSync(fileOf(directory, 1))
    const synced: ReadonlyArray<string>[] = []
    const handle = await open(fileOf(directory, 2))
    await handle.close()
    const sync = jest.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'sync').mockImplementation(function (this: FileHandle) {
      if (fstatSync(this.fd).ino === statSync(directory).ino) synced.push(files())
      return Promise.resolve()
    })
    await withState(directory, isAsExpected).finally(() => sync.mockRestore())
    expect(synced[0]).toEqual(['0000000002.state', '0000000003.state'])
    expect(readdirSync(directory)).toEqual(['0000000003.state', '0000000003.state-lock'])
  })
})

it('a copy has the rows that change behind it, before it and after its end', async () => {
  const source = await openDatabase(join(directory, 'source'), atOnce, { noSync: true })
  const target = await openEngineFile(join(directory, 'target'), { noSync: true })
  const row = (n: number): Buffer => Buffer.from(String(n).padStart(5, '0'))
  const change = (n: number): Promise<void> =>
    source.write([
      () => {
        for (const at of [n, 1_023, 1_024, 2_900 + n]) source.others.put(row(at), row(n))
        for (const at of [100 + n, 2_500 + n]) source.others.remove(row(at))
      },
    ])
  await source.write([() => Array.from({ length: 3_000 }, (_, n) => source.others.put(row(n), row(0)))])
  const copy = new LiveCopy(source, target)
  for (let n = 1; await copy.step(); n++) await change(n)
  await change(200)
  await copy.finish()
  const [wanted, found] = [source.others, target.tables.others].map((rows) =>
    Array.from(rows.getRange({}), (one) => `${one.key.toString()} ${one.value.toString()}`),
  )
  expect(found).toEqual(wanted)
  await Promise.all([source.close(), target.close()])
})

it('a write waits while a database moves, and fails if the move has', async () => {
  const database = await openDatabase(join(directory, 'first'), atOnce)
  const next = await openEngineFile(join(directory, 'next'))
  const writing = (): Promise<void> => database.write([() => database.others.put(Buffer.of(1), Buffer.of(2))])
  await Promise.all([database.moveTo(() => Promise.resolve(next)), writing()])
  expect(next.size().rows).toBe(1)
  await expect(database.moveTo(() => Promise.reject(new Error('EIO')))).rejects.toThrow('EIO')
  await expect(writing()).rejects.toThrow('EIO')
  await database.close()
})

it.each([
  { file: 200, used: 99, rows: 10, when: 'usually', is: true },
  { file: 200, used: 101, rows: 10, when: 'usually', is: false },
  { file: 60, used: 1, rows: 10, when: 'usually', is: false },
  { file: 200, used: 200, rows: 4, when: 'usually', is: true },
  { file: 20, used: 18, rows: 10, when: 'alarmed', is: true },
  { file: 20, used: 19.5, rows: 10, when: 'alarmed', is: false },
] as const)('$used of $file MB and $rows of 10 rows are worth a copy $when: $is', ({ file, used, rows, when, is }) => {
  expect(isWorthCopying({ fileBytes: file * 1e6, usedBytes: used * 1e6, rows }, 10, when)).toBe(is)
})
