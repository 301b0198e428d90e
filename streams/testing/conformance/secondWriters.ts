import { race } from 'rxjs'
import type { OpenStorage, StorageError } from '../../storage/storage.js'
import { range } from './storageScenarios.js'
import { type StorageTests, writeHistoryOf } from './storageTests.js'
import { errorOf, type StorageUse } from './storageTrial.js'
import { holds, same } from './testIt.js'
import { done, type Opened, opened, perform } from './use.js'
import { hardState, persist } from './values.js'
import type { WriteBatch, WriteStep } from './writeHistory.js'

/* Two servers on one storage. Either the second one is refused, or the first one can write nothing more. */

/** Null if the write is acknowledged. */
const errorOfWrite = ({ open, failure$ }: Opened<OpenStorage>, batch: WriteBatch): Promise<Partial<StorageError> | null> =>
  errorOf(() => race(failure$, open.write(batch)))

/** Null if the second server is refused. */
const secondServer = (use: StorageUse): Promise<OpenStorage | null> =>
  use.open().catch((error: unknown) => {
    same((error as Partial<StorageError> | null)?._tag, 'Locked', 'the error of a second opening')
    return null
  })

const withFirstServer = async (use: StorageUse, test: (first: Opened<OpenStorage>) => Promise<void>): Promise<void> => {
  const first = await opened(use.trial.storage)
  await test(first).finally(first.abandon)
}

/** The first server writes until the second one has an answer, and at most so often. */
const maxWrites = 200

export const secondWriters: StorageTests = {
  'one server at a time has it open: a second one gets `Locked`, or the first one does at its next write': async (use) => {
    const [{ batch, after }] = (await writeHistoryOf(use)) as [WriteStep]
    await withFirstServer(use, async (first) => {
      const second = await secondServer(use)
      if (second === null) {
        same((await use.refusal())?._tag, 'Locked', 'the error of a third opening')
        await perform(first.open, batch)
        await done(first.open.close())
      } else {
        await perform(second, batch)
        const late = [persist({ hardState: hardState(9, 'n3') })]
        same((await errorOfWrite(first, late))?._tag, 'Locked', 'the error of a write after a second server has opened the storage')
        await use.close()
      }
    })
    await use.find(after, 'after two servers have tried to use it')
  },
  'a second server that gets it finds all that the first one has acknowledged meanwhile': async (use) => {
    for (let round = 0; round < 5; round++)
      await withFirstServer(use, async (first) => {
        const before = first.open.recovered.log.lastIndex
        let acknowledged: number = before
        let isAnswered = false
        const write = async (): Promise<void> => {
          const next = (): WriteBatch => [persist({ hardState: hardState(1), ...range(1, acknowledged + 1) })]
          while (!isAnswered && acknowledged < before + maxWrites && (await errorOfWrite(first, next())) === null) acknowledged++
        }
        const [second] = await Promise.all([secondServer(use).finally(() => (isAnswered = true)), write()])
        const found = second?.recovered.log.lastIndex ?? acknowledged
        holds(found >= acknowledged, `it found ${found} entries of ${acknowledged}: check the run in the transaction that writes`)
        await (second === null ? done(first.open.close()) : use.close())
      })
  },
}
