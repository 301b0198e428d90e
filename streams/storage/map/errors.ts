import { catchError, type MonoTypeOperatorFunction } from 'rxjs'
import { messageOf } from '../../../src/thrown.js'
import { isStorageError } from '../records/errors.js'
import { refuse } from '../refuse.js'
import type { StorageError } from '../storage.js'

const tags: Readonly<Record<StorageError['_tag'], null>> = {
  NotBootstrapped: null,
  WrongIdentity: null,
  Locked: null,
  Unreadable: null,
  Corrupt: null,
  Unsupported: null,
  StorageFull: null,
  StorageFailed: null,
}

/** A map may throw a `StorageError`. The errors of its driver may have tags too, which are no reasons of a server. */
export const failingAs = <A>(failure: (error: unknown) => StorageError): MonoTypeOperatorFunction<A> =>
  catchError((error: unknown) => refuse(isStorageError(error) && Object.hasOwn(tags, error._tag) ? error : failure(error)))

export const unreadable =
  (name: string) =>
  (error: unknown): StorageError => ({
    _tag: 'Unreadable',
    message: `The database ${name} cannot be read (${messageOf(error)}). Check that it runs, and start the server again.`,
  })

export const unwritten =
  (name: string) =>
  (error: unknown): StorageError => ({
    _tag: 'StorageFailed',
    message: `Writing to the database ${name} failed (${messageOf(error)}). Check the database, and start the server again: it then reads what is there.`,
  })

export const takenOver = (name: string): StorageError => ({
  _tag: 'Locked',
  message: `The database ${name} no longer has the run of this server: another process has opened it, or it was emptied or restored. Run one process on each database. To empty one, also set its run to ''.`,
})

export const changedBytes = (name: string): StorageError => ({
  _tag: 'Corrupt',
  message: `The database ${name} gives back other bytes than it was given. Keep the values as bytes, such as in a BLOB or a bytea, and not as text. Then empty the database, and set its run to ''.`,
})

export const wrongIdentity = (message: string): StorageError => ({ _tag: 'WrongIdentity', message })
