import { dirname } from 'node:path'
import { damaged, messageOf, storageError } from '../../../storage/disk/errors.js'
import { dataDirectoryOf } from '../../../storage/disk/layout.js'
import type { StorageError } from '../../../storage/storage.js'

/** The disk does not have what was written. The message says what was found. */
export class Damage extends Error {}

/** Why the state in a directory cannot be read. */
export const unreadable = (directory: string, error: unknown): StorageError => {
  if (isStorageError(error)) return error
  if (isDamage(error)) return damaged(dataDirectoryOf(dirname(directory)), `The store in ${directory} is damaged: ${messageOf(error)}`)
  return storageError(
    'Unreadable',
    `The store in ${directory} cannot be opened (${messageOf(error)}). Check the disk, that this is a directory, and who owns it.`,
  )
}

/** The engine finds some damage by itself. */
export const isDamage = (error: unknown): boolean =>
  error instanceof Damage || /^MDB_(CORRUPTED|CURSOR_FULL|INCOMPATIBLE|INVALID|PAGE_NOTFOUND|PANIC|PROBLEM)/.test(messageOf(error))

/** A read fails in these ways too, after the engine has met a damaged page. A write also does so on a failing disk. */
export const damageInRead = (error: unknown): Damage | null =>
  isDamage(error) || /^(MDB_BAD_TXN|Invalid key size)/.test(messageOf(error)) ? new Damage(messageOf(error)) : null

const isStorageError = (error: unknown): error is StorageError => typeof error === 'object' && error !== null && '_tag' in error
