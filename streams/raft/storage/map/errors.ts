import { messageOf } from '../../../../src/thrown.js'
import type { StorageError } from '../storage.js'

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
  message: `The database ${name} no longer has the run of this server: another process has opened it, or it was emptied or restored. Run one process on each database.`,
})

export const wrongIdentity = (message: string): StorageError => ({ _tag: 'WrongIdentity', message })
