import { beforeAll, describe, expect, it, jest } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { from, lastValueFrom, map, mergeMap, type Observable } from 'rxjs'
import { votersOnly, withIncarnations } from '../../src/raft/state/configuration.js'
import type { Persist, SnapshotPointer } from '../../src/raft/effect.js'
import { configurationEntry, noopEntry } from '../../src/raft/state/entry.js'
import { type Incarnation, maxClockTerm, maxTerm, maxTermLead, nodeId, term } from '../../src/raft/ids.js'
import { defaultClock } from '../../streams/base/time/defaultClock.js'
import { recoverCluster, type RecoveredCluster, type Recovery } from '../../streams/products/recovery/recoverCluster.js'
import { type DiskStorage, diskStorage, type OpenDisk } from '../../streams/storage/disk/diskStorage.js'
import type { FileSystem } from '../../streams/storage/disk/fileSystem.js'
import { handlesOn, readWhole } from '../../streams/storage/disk/handles.js'
import type { OpenStorage, Storage } from '../../streams/storage/storage.js'
import { simulatedPath } from '../../streams/storage/simulated/simulatedFiles.js'
import { seededRandom } from './lives.js'
import { ForgetfulDisk } from './disk/powerLoss.js'
import {
  bytesOf,
  command,
  configuration,
  dataDirectory,
  errorOf,
  found,
  hardState,
  hasty,
  incarnation,
  opened,
  perform,
  persist,
  plain,
  pointer,
  snapshotBytes,
  tagOf,
  temporaryDirectory,
  withDisk,
} from './support.js'

/** These directories are of the first version, and a recovery gives them that of the last release. */
const alone = { ...votersOnly([nodeId('n1')]), version: 9 }
const names = { clusterId: 'test-2', incarnation: 'f'.repeat(32) }
/** The names that the first leader of the old cluster recorded. */
const named = withIncarnations(
  configuration,
  configuration._tag === 'Simple' ? configuration.voters.map(({ id }) => ({ id, incarnation: incarnation as Incarnation })) : [],
)

/** A directory of the old cluster with these contents. */
const holding = async (...batches: ReadonlyArray<ReadonlyArray<Persist>>): Promise<string> => {
  const directory = await dataDirectory()
  await withDisk(directory, async (disk) => {
    for (const batch of batches) await perform(disk, batch)
  })
  return directory
}

/** Uses a storage while it is open. */
const withStorage = (storage: Storage, use: (disk: OpenStorage) => unknown): Promise<unknown> => {
  const used = async (disk: OpenStorage): Promise<unknown> => {
    await use(disk)
    return lastValueFrom(from(disk.close()), { defaultValue: null })
  }
  return lastValueFrom(from(storage.open()).pipe(mergeMap(used)))
}

const anEmptyOne = (): string => join(temporaryDirectory(), 'n1')

const options = (old: string | DiskStorage): Recovery => ({
  ...names,
  from: typeof old === 'string' ? diskStorage(old, { fileSystem: hasty }) : old,
})

/** The new directory, and the report about it. */
const madeFrom = async (
  old: string | DiskStorage,
  fileSystem = hasty,
): Promise<{ readonly directory: string; readonly told: RecoveredCluster }> => {
  const directory = anEmptyOne()
  return { directory, told: await lastValueFrom(recoverCluster(directory, options(old), fileSystem)) }
}

const storeFile = '0000000001.state'
const withStore = (state: string, bytes: Uint8Array): void => {
  mkdirSync(state)
  writeFileSync(join(state, storeFile), bytes)
}

const aLog = persist({
  hardState: hardState(7, 'n2'),
  entries: [noopEntry(term(1)), configurationEntry(term(1), named), command(1, 'a'), command(3, 'b'), command(3, 'c')],
  commitIndex: 3,
})

/** A snapshot of the first four of these entries. */
const ofNamed = (size: number): SnapshotPointer => {
  const { base, ...of } = pointer(4, size, 4, { term: 3 })
  return { ...of, base: { ...base, configuration: named } }
}

/** How far the new cluster of these tests begins after the term of the last entry. Its names decide that. */
const leap = 2 ** 30 + 60_807

// Under a clock before 2026 the term leaps, so each recovery gives the same one.
beforeAll(() => void jest.spyOn(defaultClock as typeof defaultClock & { wallNow: () => number }, 'wallNow').mockReturnValue(0))

describe('a cluster that is recovered from one directory', () => {
  it('has all groups of the directory, each with commands of its own after its log', async () => {
    const old = await holding([aLog])
    const storage = diskStorage(old, { fileSystem: hasty })
    await withStorage(storage.group(7, ['n1', 'n2']), (disk) =>
      perform(disk, [persist({ entries: [command(2, 'seven')], commitIndex: 1 })]),
    )
    const directory = anEmptyOne()
    const commands = (group: number) => [Buffer.from(`anew ${group}`)]
    const told = await lastValueFrom(recoverCluster(directory, { ...names, from: storage, commands }, hasty))
    expect(told.groups).toEqual([0, 7])
    const made = diskStorage(directory, { fileSystem: hasty })
    const logs: unknown[] = []
    for (const group of [0, 7])
      await withStorage(made.group(group), ({ recovered: { log } }) => {
        const commandsIn = [...log].flatMap((entry) => (entry.kind === 'command' ? [Buffer.from(entry.command).toString()] : []))
        logs.push([commandsIn, log.configuration])
      })
    expect(logs).toEqual([
      [['a', 'b', 'c', 'anew 0'], alone],
      [['seven', 'anew 7'], votersOnly([nodeId('n1')])],
    ])
  })

  it('has the stores on the disk that belong to its groups', async () => {
    const old = await holding([aLog])
    const storage = diskStorage(old, { fileSystem: hasty })
    await withStorage(storage.group(7, ['n1', 'n2']), () => undefined)
    const stores = { state: randomBytes(3_000_000), [join('groups', '7-1', 'state')]: randomBytes(10) }
    for (const [path, bytes] of Object.entries(stores)) withStore(join(old, path), bytes)
    const { directory } = await madeFrom(storage)
    for (const [path, bytes] of Object.entries(stores)) expect(readFileSync(join(directory, path, storeFile)).equals(bytes)).toBe(true)
  })

  it('gets no command of a key/value store if another state machine keeps its files in state/', async () => {
    const old = await holding([aLog])
    const without = plain(await found((await madeFrom(old)).directory))
    mkdirSync(join(old, 'state'))
    writeFileSync(join(old, 'state', 'accounts.db'), 'rows')
    expect(plain(await found((await madeFrom(old)).directory))).toEqual(without)
  })

  it('holds its log in a much later term, without its vote and with no-ops in place of configurations', async () => {
    const old = await holding([aLog])
    const before = plain(await found(old))
    const { directory, told } = await madeFrom(old)
    expect(told).toEqual({
      ...{ ...names, id: 'n1' },
      former: {
        ...{ id: 'n1', clusterId: 'test', incarnation, configuration: named },
        ...{ lastIndex: 5, lastTerm: 3, commitIndex: 3, bytes: 3 + JSON.stringify(named).length },
      },
      groups: [0],
    })
    expect(plain(await found(directory))).toEqual({
      currentTerm: 3 + leap,
      votedFor: null,
      commitIndex: 3,
      snapshot: null,
      base: { index: 0, term: 0, configuration: alone },
      configuration: alone,
      entries: [
        [1, 'noop', ''],
        [1, 'noop', ''],
        [1, 'command', 'a'],
        [3, 'command', 'b'],
        [3, 'command', 'c'],
      ],
    })
    expect(plain(await found(old))).toEqual(before)
  })

  it('holds its snapshot, which then begins with the only member', async () => {
    const old = await holding([aLog], [persist({ snapshot: ofNamed(70_000), firstIndex: 6, commitIndex: 4 })])
    const { directory, told } = await madeFrom(old)
    expect(told.former).toMatchObject({ lastIndex: 5, lastTerm: 3, commitIndex: 4, bytes: 70_001 })
    await withDisk(directory, async (disk) => {
      expect(plain(disk.recovered)).toEqual({
        currentTerm: 3 + leap,
        votedFor: null,
        commitIndex: 4,
        snapshot: { ref: 4, size: 70_000 },
        base: { index: 4, term: 3, configuration: alone },
        configuration: alone,
        entries: [[3, 'command', 'c']],
      })
      expect(await bytesOf(disk, 4, 70_000)).toEqual(Buffer.from(snapshotBytes(4, 70_000)))
    })
  })

  it.each([0, 1, 1 << 20, (1 << 20) + 1])('holds a snapshot of %d bytes with nothing after it', async (size) => {
    const old = await holding([persist({ snapshot: pointer(1, size, 9, { term: 2, keepsSuffix: false }), firstIndex: 10 })])
    const { directory, told } = await madeFrom(old)
    expect(told.former).toMatchObject({ lastIndex: 9, lastTerm: 2, commitIndex: 9, bytes: size })
    await withDisk(directory, async (disk) => {
      expect(disk.recovered).toMatchObject({ currentTerm: 2 + leap, commitIndex: 9, log: { base: { index: 9, term: 2 }, lastIndex: 9 } })
      expect((await bytesOf(disk, 1, size)).equals(snapshotBytes(1, size))).toBe(true)
    })
  })

  it('of one that never ran is like any new one', async () => {
    const { directory, told } = await madeFrom(await holding())
    expect(told.former).toMatchObject({ lastIndex: 0, lastTerm: 0, commitIndex: 0, bytes: 0 })
    expect(plain(await found(directory))).toMatchObject({ currentTerm: leap, commitIndex: 0, base: { configuration: alone }, entries: [] })
  })

  it('lets commands follow the log, in the new term', async () => {
    const directory = anEmptyOne()
    const commands = ['x', 'y'].map((text) => Buffer.from(text))
    await lastValueFrom(recoverCluster(directory, { ...options(await holding([aLog])), commands }, hasty))
    const { entries } = plain(await found(directory)) as { readonly entries: ReadonlyArray<unknown> }
    expect(entries.slice(5)).toEqual([
      [3 + leap, 'command', 'x'],
      [3 + leap, 'command', 'y'],
    ])
  })

  it('is reached where the old configuration says, unless it has moved', async () => {
    const [peerAddress, clientAddress, moved] = [7501, 7401, 7601].map((port) => ({ host: '10.0.0.1', port }))
    const addressed = votersOnly([{ id: nodeId('n1'), peerAddress: peerAddress!, clientAddress: clientAddress! }, nodeId('n2')])
    const old = await holding([persist({ hardState: hardState(1), entries: [configurationEntry(term(1), addressed)] })])
    const reachedAt = async (changed: Partial<Recovery>) => {
      const directory = anEmptyOne()
      await lastValueFrom(recoverCluster(directory, { ...options(old), ...changed }, hasty))
      return (await found(directory)).log.configuration
    }
    expect(await reachedAt({})).toEqual(votersOnly([{ id: nodeId('n1'), peerAddress: peerAddress!, clientAddress: clientAddress! }]))
    expect(await reachedAt({ peerAddress: moved! })).toEqual(
      votersOnly([{ id: nodeId('n1'), peerAddress: moved!, clientAddress: clientAddress! }]),
    )
  })

  it('has a name of its own: that of the old cluster, and digits', async () => {
    const named = async (from: string) =>
      (await lastValueFrom(recoverCluster(anEmptyOne(), { from: diskStorage(from, { fileSystem: hasty }) }, hasty))).clusterId
    const old = await holding()
    const first = await named(old)
    expect(first).toMatch(/^test-[0-9a-f]{8}$/)
    expect(await named(old)).not.toBe(first)
  })

  it('keeps the commit hint within the log', async () => {
    const { directory, told } = await madeFrom(await holding([persist({ ...aLog.write, commitIndex: 9 })]))
    expect([told.former.commitIndex, (await found(directory)).commitIndex]).toEqual([5, 5])
  })

  it('has only terms that a server in term 0 would follow at once', async () => {
    const high = maxClockTerm + maxTermLead / 2
    const terms = [1, high, high + 1, high + 2 ** 40, maxTerm]
    const old = await holding([persist({ hardState: hardState(maxTerm), entries: terms.map((t) => command(t, `${t}`)) })])
    const { directory, told } = await madeFrom(old)
    expect(told.former.lastTerm).toBe(maxTerm) // Unchanged, for comparison with others.
    const { currentTerm, log } = await found(directory)
    expect([currentTerm, ...[...log].map((entry) => entry.term)]).toEqual([high + leap, 1, high, high, high, high])
    const before = pointer(1, 3, 5, { term: maxTerm })
    const { log: begins } = await found(
      (await madeFrom(await holding([persist({ snapshot: { ...before, keepsSuffix: false } })]))).directory,
    )
    expect(begins.base.term).toBe(high)
  })

  it('is copied in pieces of about 1 MiB, whatever its size', async () => {
    const entries = Array.from({ length: 10_000 }, (_, i) => command(2, i < 4_300 ? '' : 'x'.repeat(500)))
    const old = await holding(
      [persist({ snapshot: pointer(1, 3_000_000, 9, { term: 2, keepsSuffix: false }), firstIndex: 10 })],
      [persist({ firstIndex: 10, entries, commitIndex: 10_000 })],
    )
    const pieces: number[] = []
    const watched = (disk: OpenDisk): OpenDisk => ({
      ...disk,
      snapshots: {
        ...disk.snapshots,
        read: (ref, offset, maxBytes) => {
          pieces.push(maxBytes)
          return disk.snapshots.read(ref, offset, maxBytes)
        },
      },
    })
    const writes: number[] = []
    const fileSystem: FileSystem = {
      ...hasty,
      write: (fd, bytes, offset, length, position, told) => {
        writes.push(length)
        hasty.write(fd, bytes, offset, length, position, told)
      },
    }
    const { directory } = await madeFrom({ open: () => diskStorage(old).open().pipe(map(watched)) }, fileSystem)
    expect(pieces).toEqual([64, 1 << 20, 1 << 20, 1 << 20]) // The first shows the kind of the log.
    expect(Math.max(...writes)).toBeLessThan((5 << 20) / 2) // A piece, and up to 1 MiB of space for the next.
    expect(plain(await found(directory))).toEqual({
      ...(plain(await found(old)) as object),
      ...{ currentTerm: 2 + leap },
      base: { index: 9, term: 2, configuration: alone },
      configuration: alone,
    })
  })
})

describe('it is refused', () => {
  const refusedWith = async (source: Observable<unknown>, old: string): Promise<unknown> => {
    const error = await errorOf(source)
    await withDisk(old, () => Promise.resolve()) // It is no longer locked.
    return error
  }

  it('a cluster of the same name', async () => {
    const old = await holding([aLog])
    const directory = anEmptyOne()
    const making = recoverCluster(directory, { ...options(old), clusterId: 'test' }, hasty)
    expect(await refusedWith(making, old)).toMatchObject({
      _tag: 'WrongIdentity',
      message: expect.stringContaining('Give the new cluster another name'),
    })
    expect(() => statSync(directory)).toThrow('ENOENT')
  })

  it('a directory that is not empty, the old one itself among them', async () => {
    const old = await holding([aLog])
    const directory = temporaryDirectory()
    writeFileSync(join(directory, 'notes'), '')
    for (const target of [directory, old])
      expect(await refusedWith(recoverCluster(target, options(old), hasty), old)).toMatchObject({
        _tag: 'WrongIdentity',
        message: expect.stringContaining('is not empty'),
      })
    expect(readdirSync(directory)).toEqual(['notes'])
  })

  it('an old directory that is in use', async () => {
    const old = await holding([aLog])
    const directory = anEmptyOne()
    await withDisk(old, async () => {
      expect(await errorOf(recoverCluster(directory, options(old), hasty))).toMatchObject({ _tag: 'Locked' })
    })
    expect(() => statSync(directory)).toThrow('ENOENT')
  })

  it('an old directory that holds nothing', async () => {
    expect(await errorOf(recoverCluster(anEmptyOne(), options(temporaryDirectory()), hasty))).toMatchObject({ _tag: 'NotBootstrapped' })
  })

  it.each([{ clusterId: '' }, { incarnation: 'x' }])('an invalid name: %j', async (wrong) => {
    const old = options(await holding())
    expect(() => recoverCluster(anEmptyOne(), { ...old, ...wrong })).toThrow(expect.objectContaining({ name: 'InvalidOption' }))
  })

  it('a disk without space, and the old directory is given back', async () => {
    const old = await holding([persist({ snapshot: pointer(1, 100_000, 9, { keepsSuffix: false }), firstIndex: 10 })])
    const full: FileSystem = {
      ...hasty,
      write: (fd, bytes, offset, length, position, told) =>
        length > 50_000
          ? setImmediate(told, Object.assign(new Error('full'), { code: 'ENOSPC' }))
          : hasty.write(fd, bytes, offset, length, position, told),
    }
    const directory = anEmptyOne()
    expect(await refusedWith(recoverCluster(directory, options(old), full), old)).toMatchObject({ _tag: 'StorageFull' })
    expect(await errorOf(diskStorage(directory).open())).toMatchObject({ _tag: 'NotBootstrapped' })
  })
})

it('does nothing before it is subscribed to, and unlocks the old directory when its subscriber leaves', async () => {
  const old = await holding([aLog])
  const directory = anEmptyOne()
  const making = recoverCluster(directory, options(old), hasty)
  await withDisk(old, () => Promise.resolve())
  expect(() => statSync(directory)).toThrow('ENOENT')
  making.subscribe().unsubscribe()
  await withDisk(old, () => Promise.resolve())
})

describe('a crash at any call', () => {
  const snapshot = [persist({ snapshot: ofNamed(100_000), firstIndex: 6, commitIndex: 4 })]

  it.each(
    [
      { what: 'a log', batches: [[aLog]] },
      { what: 'a snapshot and a log', batches: [[aLog], snapshot] },
      { what: 'a log and a store on the disk', batches: [[aLog]], store: randomBytes(10_000) },
    ].flatMap((it) => [false, true].map((dsync) => ({ ...it, dsync }))),
  )(
    'leaves $what whole or not bootstrapped (O_DSYNC: $dsync)',
    async ({ batches, dsync, store }) => {
      const old = await holding(...batches)
      if (store !== undefined) withStore(join(old, 'state'), store)
      const whole = { ...(plain(await found((await madeFrom(old)).directory)) as object), store: store?.toString('hex') }
      const outcomes: unknown[] = []
      for (let calls = 1, complete = false; !complete; calls++) {
        for (let seed = 0; seed < 3; seed++) {
          const disk = new ForgetfulDisk(dsync)
          const stops = disk.stopAfter(calls)
          complete = await new Promise<boolean>((resolve) => {
            const making = recoverCluster(simulatedPath, options(old), disk.fileSystem).subscribe({ complete: () => resolve(true) })
            void stops.then(() => {
              making.unsubscribe()
              resolve(false)
            })
          })
          if (seed === 0) disk.kill()
          else disk.losePower(seededRandom(calls * 3 + seed))
          outcomes.push(
            await opened(diskStorage(simulatedPath, { fileSystem: disk.fileSystem })).then(async ({ open, abandon }) => {
              const state = plain(open.recovered) as object
              abandon()
              const kept = store && (await lastValueFrom(readWhole(handlesOn(disk.fileSystem), join(simulatedPath, 'state', storeFile))))
              return { ...state, store: kept?.toString('hex') }
            }, tagOf),
          )
        }
      }
      expect(outcomes[0]).toBe('NotBootstrapped')
      expect(outcomes.at(-1)).toEqual(whole)
      expect(outcomes.filter((outcome) => outcome !== 'NotBootstrapped' && JSON.stringify(outcome) !== JSON.stringify(whole))).toEqual([])
      expect(outcomes.length).toBeGreaterThan(3 * 20)
    },
    120_000,
  )
})
