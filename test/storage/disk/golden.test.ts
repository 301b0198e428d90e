import { describe, expect, it } from '@jest/globals'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { lastValueFrom } from 'rxjs'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { configurationEntry, noopEntry } from '../../../src/raft/state/entry.js'
import { nodeId, snapshotRef, term } from '../../../src/raft/ids.js'
import type { OpenDisk } from '../../../streams/storage/disk/diskStorage.js'
import type { FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import { encodeIdentityCopy, readIdentity } from '../../../streams/storage/disk/identity.js'
import { identityCopy, identityFile, segmentFile, snapshotFile } from '../../../streams/storage/disk/layout.js'
import { originOf, readRecord, sealRecord } from '../../../streams/storage/disk/record.js'
import { headerOrigin } from '../../../streams/storage/disk/replay.js'
import {
  bytesOf,
  command,
  configuration,
  copyOf,
  crashedAfter,
  done,
  errorOf,
  found,
  hardState,
  hasty,
  persist,
  plain,
  pointer,
  snapshotBytes,
  temporaryDirectory,
  withDisk,
} from '../support.js'
import { textOf, writeFiles } from '../directoryText.js'

/*
 * The format, byte by byte, in golden/: every version reads the files of earlier ones. GOLDEN=write rewrites the files
 * of the present format, and a reviewer then sees the difference. The files of format 1 are never written again.
 */

const golden = (name: string): string => join(dirname(fileURLToPath(import.meta.url)), 'golden', name)

/** As the first version of the cluster wrote it. */
const onlyN2 = { ...votersOnly([nodeId('n2')]), version: 1 }

const script = [
  [persist({ hardState: hardState(1, 'n1'), entries: [noopEntry(term(1)), command(1, 'hello')] })],
  [
    persist({ firstIndex: 3, entries: [command(1, 'doomed')], commitIndex: 2 }),
    persist({
      hardState: hardState(2 ** 40),
      truncateFrom: 3,
      firstIndex: 3,
      entries: [configurationEntry(term(2 ** 40), onlyN2)],
      commitIndex: 2,
    }),
  ],
  [persist({ hardState: hardState(2 ** 40, 'n3'), firstIndex: 4, entries: [command(2 ** 40, '')] })],
]

const parse = (text: string): string => {
  const directory = join(temporaryDirectory(), 'n1')
  writeFiles(directory, text)
  return directory
}

/** A snapshot. The log keeps an entry after it, and that entry is in an older segment. */
const snapshotScript = [
  [persist({ hardState: hardState(1, 'n1'), entries: ['a', 'b', 'c'].map((text) => command(1, text)), commitIndex: 3 })],
  [persist({ snapshot: pointer(7, 40, 2), firstIndex: 4, entries: [command(1, 'd')], commitIndex: 3 })],
  [persist({ firstIndex: 5, entries: [command(1, 'e')], commitIndex: 4 })],
]

describe('the format', () => {
  it.each([
    { file: 'disk.txt', written: () => crashedAfter(script, { segmentBytes: 600 }) },
    { file: 'snapshot.txt', written: () => crashedAfter(snapshotScript) },
  ])('has these bytes: %s', async ({ file, written }) => {
    const text = textOf(await written())
    if (process.env['GOLDEN'] === 'write') {
      mkdirSync(dirname(golden(file)), { recursive: true })
      writeFileSync(golden(file), text)
    }
    expect(text).toBe(readFileSync(golden(file), 'utf8'))
  })

  it.each(['snapshot.txt', 'format-1-snapshot.txt'])('with a snapshot is what is read: %s', async (file) => {
    const directory = parse(readFileSync(golden(file), 'utf8'))
    expect(textOf(copyOf(directory))).toBe(readFileSync(golden(file), 'utf8'))
    await withDisk(directory, async (disk) => {
      expect(plain(disk.recovered)).toMatchObject({
        snapshot: { ref: 7, size: 40 },
        base: { index: 2, term: 1, configuration },
        commitIndex: 4,
        entries: ['c', 'd', 'e'].map((text) => [1, 'command', text]),
      })
      expect(await bytesOf(disk, 7, 40)).toEqual(Buffer.from(snapshotBytes(7, 40)))
    })
  })

  it.each(['disk.txt', 'format-1.txt'])('can be read: %s', async (file) => {
    const directory = parse(readFileSync(golden(file), 'utf8'))
    expect(textOf(copyOf(directory))).toBe(readFileSync(golden(file), 'utf8'))
    const { log, ...rest } = await found(directory)
    expect(plain({ log, ...rest })).toMatchObject({
      currentTerm: 2 ** 40,
      votedFor: 'n3',
      commitIndex: 2,
      configuration: onlyN2,
      entries: [
        [1, 'noop', ''],
        [1, 'command', 'hello'],
        [2 ** 40, 'configuration', expect.stringContaining('n2')],
        [2 ** 40, 'command', ''],
      ],
    })
  })

  it.each([
    { file: 'disk.txt', segmentBytes: 64 << 20 },
    { file: 'format-1.txt', segmentBytes: 64 << 20 },
    { file: 'format-1.txt', segmentBytes: 600 },
  ])('can be continued: $file, segments of $segmentBytes bytes', async ({ file, segmentBytes }) => {
    const directory = parse(readFileSync(golden(file), 'utf8'))
    for (const firstIndex of [5, 6])
      await withDisk(directory, (disk) => done(disk.write([persist({ firstIndex, entries: [command(2 ** 40, 'more')] })])), {
        segmentBytes,
      })
    expect((await found(directory)).log.lastIndex).toBe(6)
  })

  it('of an entry of a later version is its bytes, which stay unchanged', async () => {
    const later = { ...command(1, 'of a later version'), kind: 200 }
    const directory = await crashedAfter([[persist({ hardState: hardState(1), entries: [later] })]])
    expect([...(await found(directory)).log]).toEqual([later])
  })
})

describe('a directory of format 1', () => {
  const made = (): string => parse(readFileSync(golden('format-1.txt'), 'utf8'))
  /** All that the first release reads before it opens a directory. */
  const formatOf = (directory: string): string | undefined => /rxraft data \d/.exec(readFileSync(identityFile(directory), 'utf8'))?.[0]

  it('can go back to its release until something is written, and is refused there before that reaches the log', async () => {
    const directory = made()
    await found(directory)
    await found(directory)
    expect(formatOf(directory)).toBe('rxraft data 1')

    const atEachWrite: unknown[] = []
    const write: FileSystem['write'] = (...call) => {
      atEachWrite.push(formatOf(directory))
      hasty.write(...call)
    }
    await withDisk(
      directory,
      async (disk) => {
        atEachWrite.length = 0
        await done(disk.write([persist({ firstIndex: 5, entries: [command(2 ** 40, 'more')] })]))
        // Two identity files, then the log.
        expect(atEachWrite).toEqual(['rxraft data 1', 'rxraft data 1', 'rxraft data 2'])
      },
      { fileSystem: { ...hasty, write }, growBytes: 1 },
    )
  })

  it('is refused there too if a crash came while its format rose, or if a build forgot one of the files', async () => {
    const directory = made()
    writeFileSync(identityCopy(directory), encodeIdentityCopy(await lastValueFrom(readIdentity(directory))))
    await found(directory)
    expect(formatOf(directory)).toBe('rxraft data 2')
  })

  it('is not written to while its format cannot rise', async () => {
    const directory = made()
    const rename: FileSystem['rename'] = (_from, _to, reported) => reported(Object.assign(new Error('EIO: as told'), { code: 'EIO' }))
    const failing = { fileSystem: { ...hasty, rename }, growBytes: 1 }
    const write = (disk: OpenDisk) => errorOf(disk.write([persist({ firstIndex: 5, entries: [command(2 ** 40, 'more')] })]))
    expect(await withDisk(directory, write, failing)).toMatchObject({ _tag: 'StorageFailed' })
    expect((await found(directory)).log.lastIndex).toBe(4)
  })
})

describe('a directory of a later version', () => {
  const advice = 'Nothing was changed. Start this server with the version of rxraft that wrote it, or with a newer one.'

  const why = 'has format 3, and this version of rxraft reads formats up to 2'

  it('is refused by its identity', async () => {
    const [present, later] = ['"format": "rxraft data 2"', '"format": "rxraft data 3"'] as const
    const directory = parse(readFileSync(golden('disk.txt'), 'utf8').replace(present, later))
    resealed(identityCopy(directory), originOf(['identity']), present, later)
    await expect(found(directory)).rejects.toEqual({ _tag: 'Unsupported', message: `${identityFile(directory)} ${why}. ${advice}` })
  })

  it('does not open with a segment of another group', async () => {
    const directory = parse(readFileSync(golden('disk.txt'), 'utf8'))
    resealed(segmentFile(directory, 1), headerOrigin, '"group":0', '"group":7')
    await expect(found(directory)).rejects.toMatchObject({ _tag: 'Corrupt', message: expect.stringContaining('it belongs to group 7') })
  })

  it('is refused by a segment', async () => {
    const directory = parse(readFileSync(golden('disk.txt'), 'utf8'))
    const path = segmentFile(directory, 1)
    resealed(path, headerOrigin, 'rxraft log 2', 'rxraft log 3')
    await expect(found(directory)).rejects.toEqual({ _tag: 'Unsupported', message: `${path} ${why}. ${advice}` })
  })

  it('is refused by a snapshot', async () => {
    const directory = parse(readFileSync(golden('snapshot.txt'), 'utf8'))
    const path = snapshotFile(directory, snapshotRef(7))
    resealed(path, originOf(['rxraft snapshot']), 'rxraft snapshot 2', 'rxraft snapshot 9')
    await expect(found(directory)).rejects.toEqual({
      _tag: 'Unsupported',
      message: `${path} has format 9, and this version of rxraft reads formats up to 2. ${advice}`,
    })
  })

  /** Replaces text in the first record of a file by other text of the same length, and corrects the checksum. */
  const resealed = (path: string, origin: number, text: string, other: string): void => {
    const file = readFileSync(path)
    const record = readRecord(file, 0, origin)!
    file.write(other, file.indexOf(text), 'latin1')
    sealRecord(file, 0, record.end, { ...record, origin, targetAt: 0 })
    writeFileSync(path, file)
  }
})
