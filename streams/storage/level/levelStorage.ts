import type { Configuration } from '../../../src/raft/state/configuration.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { configurationOf } from '../configurationOf.js'
import { hasCode, messageOf } from '../disk/errors.js'
import { damagedIn } from '../records/errors.js'
import { recordsStorage } from '../records/recordsStorage.js'
import type { Storage, StorageError } from '../storage.js'
import { closed, connected } from './database.js'

/**
 * A storage in a LevelDB database, in `directory`. It survives a power loss. One server may open it at a time; a second
 * one gets `Locked`.
 *
 * A new database begins with `cluster`: the first configuration (§6), or the names of its voters. Each database has an
 * incarnation. So if the directory is lost, the others do not count the votes of this server until you replace it
 * (docs/sinks.md#the-built-in-sinks). Throws `InvalidOption`.
 *
 * It needs the package `classic-level`. If the end of LevelDB's own log is damaged, LevelDB drops it silently. The
 * other servers then treat this server as an older copy, and you replace its disk.
 *
 * @example
 * const storage = levelStorage('./data/n1', ['n1', 'n2', 'n3'])
 */
export const levelStorage = (directory: string, cluster: ReadonlyArray<string> | Configuration): Storage => {
  if (typeof directory !== 'string' || directory === '') throw new InvalidOption('directory', 'must be a path that is not empty')
  return recordsStorage({
    name: directory,
    configuration: configurationOf(cluster),
    records$: connected(directory),
    closed: () => closed(directory),
    unreadable: unreadable(directory),
    unwritten: unwritten(directory),
  })
}

/** LevelDB's own reason. The error around it only says that the database is not open. */
const reasonOf = (error: unknown): unknown => (error instanceof Error && error.cause !== undefined ? error.cause : error)

const unreadable =
  (directory: string) =>
  (error: unknown): StorageError => {
    const reason = reasonOf(error)
    if (hasCode(reason, 'LEVEL_CORRUPTION')) return damagedIn(directory)(messageOf(reason))
    return hasCode(reason, 'LEVEL_LOCKED')
      ? { _tag: 'Locked', message: `${directory} is open in this process or another one. Give each server a directory of its own.` }
      : {
          _tag: 'Unreadable',
          message: `The database ${directory} cannot be opened (${messageOf(reason)}). Check that it is a directory which this user may read and write.`,
        }
  }

const unwritten =
  (directory: string) =>
  (error: unknown): StorageError =>
    messageOf(error).includes('No space left')
      ? {
          _tag: 'StorageFull',
          message: `No space is left for the database ${directory}. Make room on that disk, and start the server again.`,
        }
      : {
          _tag: 'StorageFailed',
          message: `Writing to the database ${directory} failed (${messageOf(error)}). Check the disk, and start the server again: it then reads what is there.`,
        }
