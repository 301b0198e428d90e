import { describe, expect, it } from '@jest/globals'
import { catchError, concat, defer, from, NEVER, throwError } from 'rxjs'
import type { Persist } from '../../../src/raft/effect.js'
import { logIndex, snapshotRef } from '../../../src/raft/ids.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../streams/storage/storage.js'
import { type StorageConformance, storageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { configuration, incarnation } from '../../storage/values.js'
import { inLevel, keepingAll, unsynced } from './level.js'
import { failureOf, finding, opening } from './mistakes.js'
import { forgetful, inMemory, onDisk } from './storages.js'

const failure = (sentence: string, promises: Partial<StorageConformance>, of = inMemory): Promise<string | null> =>
  failureOf((it) => storageConformance(it, { ...of, ...promises }), sentence)

/** Reports that a write is done, and does it with the next one or on closing. */
const lazy = (storage: Storage): Storage =>
  opening(storage, (open) => {
    let waiting: ReadonlyArray<Persist> = []
    return {
      write: (batch) => {
        const former = waiting
        waiting = batch
        return open.write(former)
      },
      close: () =>
        concat(
          defer(() => open.write(waiting)),
          defer(() => open.close()),
        ),
    }
  })

interface Mistake {
  readonly does: string
  readonly mistaken: (storage: Storage) => Storage
  /** The test that finds it, and what it says. */
  readonly sentence: string
  readonly says: string
}

const mistakes: ReadonlyArray<Mistake> = [
  {
    does: 'forgets its vote',
    mistaken: (storage) => finding(storage, () => ({ votedFor: null })),
    sentence: 'what was written is found after it was closed',
    says: 'what is found after batch 1, closed differs: votedFor must be "n1", not null',
  },
  {
    does: 'loses the last entry',
    mistaken: (storage) => finding(storage, ({ log }) => ({ log: log.truncateFrom(log.lastIndex) })),
    sentence: 'what was written in one life is found',
    says: 'what is found in the middle differs: log[7] must be',
  },
  {
    does: 'says that more is committed than was written',
    mistaken: (storage) => finding(storage, ({ log }) => ({ commitIndex: logIndex(log.lastIndex + 1) })),
    sentence: 'what was written is found after it was closed',
    says: 'that was never written',
  },
  {
    does: 'acknowledges a write before it makes it',
    mistaken: lazy,
    sentence: 'what was written is found after a crash of the server',
    says: 'what is found after batch 1, abandoned differs: currentTerm must be 1, not 0',
  },
  {
    does: 'lets two servers in',
    mistaken: (storage) => ({ open: () => from(storage.open()).pipe(catchError(() => memoryStorage(configuration).open())) }),
    sentence: 'one server at a time has it open',
    says: 'must be "Locked"',
  },
  {
    does: 'reads a snapshot from its beginning only',
    mistaken: (storage) =>
      opening(storage, ({ snapshots }) => ({ snapshots: { ...snapshots, read: (ref, _offset, most) => snapshots.read(ref, 0, most) } })),
    sentence: 'a snapshot is read in any range',
    says: 'from byte 1 of a snapshot',
  },
  {
    does: 'discards the next snapshot too',
    mistaken: (storage) =>
      opening(storage, ({ snapshots }) => ({
        snapshots: { ...snapshots, discard: (refs) => snapshots.discard(refs.flatMap((ref) => [ref, snapshotRef(ref + 1)])) },
      })),
    sentence: 'a snapshot stays until it is discarded',
    says: 'snapshot 2',
  },
  {
    does: 'never gives room back',
    mistaken: (storage) => {
      let most = 0
      return opening(storage, (open) => ({ sizeBytes: () => (most = Math.max(most, open.sizeBytes())) }))
    },
    sentence: 'an incomplete snapshot, and one that no write points to',
    says: 'of a snapshot that is not needed',
  },
  {
    does: 'has a name that it does not declare',
    mistaken: () => memoryStorage(configuration, { incarnation }),
    sentence: 'it has no incarnation',
    says: 'a storage without a name',
  },
]

describe('the suite finds a storage that', () => {
  it.each(mistakes)('$does', async ({ mistaken, sentence, says }) => {
    expect(await failure(sentence, { make: () => ({ storage: mistaken(memoryStorage(configuration)) }) })).toContain(says)
  })

  it('never answers, at once if its time is virtual', async () => {
    const make = () => ({
      storage: opening(memoryStorage(configuration), () => ({ write: () => NEVER })),
      scheduler: new VirtualScheduler(),
    })
    expect(await failure('what was written is found after it was closed', { make, limitMs: 3_600 })).toContain('more than 3600 ms')
  })

  it('does not count the writes of a run', async () => {
    const make = () => ({
      storage: opening(memoryStorage(configuration, { incarnation }), (open) => {
        const began = open.run!()
        return { run: () => began }
      }),
    })
    expect(await failure('it has an incarnation that stays', { make, hasIncarnation: true })).toContain('does not count')
  })

  it('has a name and remembers no run of the others', async () => {
    const make = () => ({
      storage: opening(memoryStorage(configuration, { incarnation }), () => ({ remember: undefined as never })),
    })
    expect(await failure('it remembers the last runs', { make, hasIncarnation: true })).toContain('does not `remember`')
  })

  it('writes after a write has failed', async () => {
    const failing = () => {
      let fails = false
      const storage = opening(memoryStorage(configuration), (open) => ({
        write: (batch) => {
          const failsNow = fails
          fails = false
          return failsNow ? throwError((): unknown => ({ _tag: 'StorageFailed', message: 'It failed.' })) : open.write(batch.slice(0, 0))
        },
      }))
      return { storage, failNextWrite: () => (fails = true) }
    }
    expect(await failure('after a write that failed', { failing })).toContain('the error of the next write')
  })

  it('syncs nothing', async () => {
    const losingPower = () => forgetful((fileSystem) => ({ ...fileSystem, O_DSYNC: 0, fdatasync: (_fd, done) => setImmediate(done, null) }))
    expect(await failure('an acknowledged write survives a power loss', { losingPower }, onDisk)).toContain('a power loss removed')
  })

  it('syncs nothing of LevelDB', async () => {
    expect(await failure('an acknowledged write survives a power loss', { losingPower: unsynced }, inLevel)).toContain(
      'a power loss removed',
    )
  })

  it('removes nothing from LevelDB', async () => {
    expect(await failure('what was written is found after it was closed', { make: keepingAll }, inLevel)).toContain('is damaged: entry')
  })

  it('survives a power loss, and does not declare it', async () => {
    expect(await failure('a power loss removes acknowledged writes', { survivesPowerLoss: false }, onDisk)).toContain(
      'declare `survivesPowerLoss`',
    )
  })

  it('does not look for damage', async () => {
    const damaged = () => ({ storage: memoryStorage(configuration), damage: () => undefined })
    expect(await failure('damage is found', { damaged })).toContain('must be "Corrupt"')
  })
})

it('a promise without the means to prove it is refused', () => {
  expect(() => storageConformance(it, { ...inMemory, survivesPowerLoss: true, losingPower: undefined as never })).toThrow(
    'losingPower: is needed to prove survivesPowerLoss',
  )
})

it('the framework gets a time limit above `limitMs`', () => {
  const timeouts: unknown[] = []
  storageConformance((_sentence, _test, timeoutMs) => timeouts.push(timeoutMs), { ...inMemory, limitMs: 30_000 })
  expect(new Set(timeouts)).toEqual(new Set([150_000]))
})
