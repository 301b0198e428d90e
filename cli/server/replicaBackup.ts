import { BackupError, type BackupSummary, contentsIn, summaryOf } from '../../streams/open/backup/format.js'
import { restoreFrom } from '../../streams/open/backup/restore.js'
import type { LargeBytes } from '../../streams/raft/storage/disk/largeBytes.js'
import type { Settings } from '../config/settings.js'
import { done, type Outcome, refused } from '../outcome.js'
import { count } from '../view/format.js'
import { directoryOf, unnamed } from './member.js'

/* `verify` and `restore` for the backup of `openStore` or `openRaft`. */

export const verifyReplicaBackup = (name: string, file: LargeBytes): Promise<Outcome> =>
  refusing(name, () => {
    const summary = summaryOf(contentsIn(file))
    return done({ ...summary }, `${described(name, summary)} Its checksum is right.\n`)
  })

export const restoreReplicaBackup = (name: string, file: LargeBytes, { id, data }: Settings): Promise<Outcome> =>
  refusing(name, async () => {
    if (id === undefined) return unnamed
    const directory = directoryOf(id, data)
    const summary = await restoreFrom(file, { id, data: directory })
    const next = `${directory} is ${id} of a new cluster. Start it, and the other replicas with empty directories: they join.\nRestore no other replica: each would be a cluster of its own.`
    return done({ id, directory, ...summary }, `${described(name, summary)}\n${next}\n`)
  })

export const described = (name: string, { cluster, index }: BackupSummary): string =>
  `${name} is the backup of a replica of ${cluster}, up to entry ${count(index)}.`

/** Turns a `BackupError` into a refusal that names the file. */
export const refusing = async (name: string, work: () => Outcome | Promise<Outcome>): Promise<Outcome> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof BackupError) return refused(error.name, `${name}: ${error.message}`)
    throw error
  }
}
