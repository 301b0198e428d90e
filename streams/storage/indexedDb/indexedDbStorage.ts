import { switchMap } from 'rxjs'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { locked, released } from '../../base/browser/locks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { configurationOf } from '../configurationOf.js'
import { laterIn } from '../records/errors.js'
import { recordsStorage } from '../records/recordsStorage.js'
import { refuse } from '../refuse.js'
import type { Storage, StorageError } from '../storage.js'
import { connected } from './browser.js'

/**
 * A storage for a server in a page or in a worker, in the IndexedDB database `name`. It survives the tab, the browser
 * and a power loss. One server may open it at a time, also among several tabs; a second one gets `Locked`.
 *
 * A new database begins with `cluster`: the first configuration (§6), or the names of its voters. Each database has an
 * incarnation. A browser may delete the data of a site. Then the server comes back with an empty database, and the
 * others do not count its votes until you replace it (docs/sinks.md#the-built-in-sinks). Throws `InvalidOption`.
 *
 * It needs HTTPS or localhost.
 *
 * @example
 * const storage = indexedDbStorage('shop n1', ['n1', 'n2', 'n3'])
 */
export const indexedDbStorage = (name: string, cluster: ReadonlyArray<string> | Configuration): Storage => {
  if (typeof name !== 'string' || name === '') throw new InvalidOption('name', 'must be a string that is not empty')
  return recordsStorage({
    name,
    configuration: configurationOf(cluster),
    records$: locked(name).pipe(
      switchMap((lock) => (lock === 'held' ? connected(name) : refuse(lock === 'taken' ? taken(name) : insecure(name)))),
    ),
    closed: () => released(name),
    unreadable: unreadable(name),
    unwritten: unwritten(name),
  })
}

const described = (error: unknown): string =>
  typeof error === 'object' && error !== null && 'name' in error ? String(error.name) : String(error)

const taken = (name: string): StorageError => ({
  _tag: 'Locked',
  message: `${name} is open in another tab or worker. Close that one, or give each server a storage of its own.`,
})

const insecure = (name: string): StorageError => ({
  _tag: 'Unreadable',
  message: `This page cannot lock ${name}, so two tabs could write to it. Serve the page over https, or from localhost.`,
})

const unreadable =
  (name: string) =>
  (error: unknown): StorageError =>
    described(error) === 'VersionError'
      ? laterIn(name)
      : {
          _tag: 'Unreadable',
          message: `The database ${name} cannot be opened (${described(error)}). Let this site store data in the browser.`,
        }

const unwritten =
  (name: string) =>
  (error: unknown): StorageError =>
    described(error) === 'QuotaExceededError'
      ? { _tag: 'StorageFull', message: `The browser has no more room for the database ${name}. Make room, and load the page again.` }
      : {
          _tag: 'StorageFailed',
          message: `Writing to the database ${name} failed (${described(error)}). Load the page again: the server then reads what is there.`,
        }
