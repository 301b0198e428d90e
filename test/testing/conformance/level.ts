import type { AbstractBatchOperation } from 'abstract-level'
import { ClassicLevel } from 'classic-level'
import { levelStorage } from '../../../streams/storage/level/levelStorage.js'
import type { StorageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { configuration, temporaryDirectory } from '../../storage/support.js'

/* What `levelStorage` promises. The calls of LevelDB are watched, since its code cannot lose power. */

type Database = ClassicLevel<string, Uint8Array>
type Operations = Array<AbstractBatchOperation<Database, string, Uint8Array>>
type Write = (this: Database, operations: Operations, options: { readonly sync?: boolean }) => Promise<void>

const databaseIn = (directory: string): Database => new ClassicLevel(directory, { valueEncoding: 'view' })

/** Replaces the call that writes. The result puts it back. */
const writingWith = (changed: (write: Write) => Write): (() => void) => {
  const calls = ClassicLevel.prototype as unknown as { batch: Write }
  const { batch } = calls
  calls.batch = changed(batch)
  return () => void (calls.batch = batch)
}

const trial = () => {
  const directory = temporaryDirectory()
  return { directory, storage: levelStorage(directory, configuration) }
}

/** After a power loss it is what was synced, in another directory. `changed` may put a mistake into its writes. */
const losingPower = (changed: (write: Write) => Write = (same) => same) => {
  let directory = temporaryDirectory()
  const synced: Operations = []
  const inMemory: Operations = []
  const restore = writingWith((write) => {
    const noted: Write = function (operations, options) {
      inMemory.push(...operations)
      if (options.sync === true) synced.push(...inMemory.splice(0))
      return write.call(this, operations, options)
    }
    return changed(noted)
  })
  return {
    storage: { open: () => levelStorage(directory, configuration).open() },
    losePower: async () => {
      directory = temporaryDirectory()
      inMemory.length = 0
      const database = databaseIn(directory)
      await database.batch([...synced], { sync: true })
      await database.close()
    },
    end: () => {
      restore()
      return []
    },
  }
}

const failing = () => {
  let restore = (): void => undefined
  const failNextWrite = (): void => {
    restore = writingWith(() => () => {
      restore()
      return Promise.reject(Object.assign(new Error('IO error: 000003.log: No space left on device'), { code: 'LEVEL_IO_ERROR' }))
    })
  }
  return { storage: trial().storage, failNextWrite }
}

const damaged = () => {
  const { directory, storage } = trial()
  const damage = async (): Promise<void> => {
    const database = databaseIn(directory)
    const place = 'entry 0000000000000002'
    const entry = await database.get(place)
    entry![entry!.length - 1]! ^= 1
    await database.put(place, entry!)
    await database.close()
  }
  return { storage, damage }
}

export const inLevel: StorageConformance = {
  make: trial,
  hasIncarnation: true,
  survivesPowerLoss: true,
  losingPower: () => losingPower(),
  failing,
  damaged,
  limitMs: 20_000, // A disk with other work may take long for a sync.
}

/** It syncs nothing. */
export const unsynced = (): ReturnType<typeof losingPower> =>
  losingPower(
    (write) =>
      function (operations) {
        return write.call(this, operations, { sync: false })
      },
  )

/** It removes nothing. */
export const keepingAll = (): ReturnType<typeof losingPower> =>
  losingPower(
    (write) =>
      function (operations, options) {
        return write.call(
          this,
          operations.filter(({ type }) => type === 'put'),
          options,
        )
      },
  )
