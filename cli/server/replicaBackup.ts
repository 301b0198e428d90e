import { BackupError, type BackupSummary, summaryIn } from '../../streams/replica/backup/format.js'
import { restoreFrom } from '../../streams/replica/backup/restore.js'
import { inPieces, type LargeBytes } from '../../streams/storage/disk/largeBytes.js'
import type { Checked } from '../client/savingBackup.js'
import type { Settings } from '../config/settings.js'
import { type Details, done, type CliOutcome, refused } from '../outcome.js'
import { count, timeWithZone } from '../view/format.js'
import { directoryOf, unnamed } from './member.js'

/* `verify` and `restore` for the backup of `openStore` or `openRaft`. */

export const verifyReplicaBackup = (name: string, file: LargeBytes): Promise<CliOutcome> =>
  refusing(name, () => {
    const summary = summaryIn(file)
    return done(detailsOf(summary), `${described(name, summary)} Its checksum is right.\n`)
  })

export const restoreReplicaBackup = (name: string, file: LargeBytes, { id, data }: Settings): Promise<CliOutcome> =>
  refusing(name, async () => {
    if (id === undefined) return unnamed
    const directory = directoryOf(id, data)
    const summary = await restoreFrom(file, { id, data: directory })
    const next = `${directory} is ${id} of a new cluster. Start it, and the other replicas with empty directories: they join.\nRestore no other replica: each would be a cluster of its own.`
    return done({ id, directory, ...detailsOf(summary) }, `${described(name, summary)}\n${next}\n`)
  })

export const described = (name: string, { cluster, index, history, now }: BackupSummary): string =>
  [
    `${name} is the backup of a replica of ${cluster}, up to entry ${count(index)}.`,
    ...(now === undefined ? [] : [`Its time is ${timeWithZone(now)}.`]),
    ...(history === undefined ? [] : [`Its history is ${history}.`]),
  ].join(' ')

export const detailsOf = ({ history, now, ...summary }: BackupSummary): Details => ({
  ...summary,
  history: history ?? null,
  now: now ?? null,
})

/** A backup that is ready to be saved. Throws `BackupError`. */
export const checkReplicaBackup = (name: string, file: LargeBytes): Checked => {
  const summary = summaryIn(file)
  return {
    pieces: inPieces(file),
    details: { ...detailsOf(summary), bytes: file.size },
    text: described(name, summary),
    mayReplace: (older) => continues(summary, older),
  }
}

/** False if the file is a good backup of another history, or of a later moment. */
const continues = ({ history, index }: BackupSummary, file: LargeBytes): boolean => {
  try {
    const older = summaryIn(file)
    return older.index <= index && (history === undefined || older.history === undefined || older.history === history)
  } catch (error) {
    if (error instanceof BackupError) return true
    throw error
  }
}

/** Turns a `BackupError` into a refusal that names the file. */
export const refusing = async (name: string, work: () => CliOutcome | Promise<CliOutcome>): Promise<CliOutcome> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof BackupError) return refused(error.name, `${name}: ${error.message}`)
    throw error
  }
}
