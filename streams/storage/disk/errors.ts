import { either } from 'fp-ts'
import { dirname } from 'node:path'
import { catchError, type MonoTypeOperatorFunction, throwError } from 'rxjs'
import type { StorageError } from '../storage.js'
import { dataDirectoryOf } from './layout.js'

export const storageError = (_tag: StorageError['_tag'], message: string): StorageError => ({ _tag, message })

/**
 * Damage to `file` that a crash cannot explain. It is never repaired by guessing, because a guess could drop entries or
 * votes that other servers rely on.
 */
export const corrupt = (file: string, offset: number, what: string): StorageError =>
  damaged(dataDirectoryOf(dirname(file)), `${file} is damaged at byte ${offset}: ${what}`)

/** The same for any part of a data directory. `what` names the file. */
export const damaged = (directory: string, what: string): StorageError =>
  storageError(
    'Corrupt',
    `${what}. Nothing was changed. The other servers go on without this one as long as they are a majority, ` +
      `and \`rxraft repair ${directory}\` brings it back. Start it from no older copy, since it may have voted. See docs/repairs.md, "A damaged directory".`,
  )

const codeOf = (error: unknown): string | null =>
  typeof error === 'object' && error !== null && 'code' in error && typeof error.code === 'string' ? error.code : null

export const messageOf = (error: unknown): string =>
  typeof error === 'object' && error !== null && 'message' in error ? String(error.message) : String(error)

export const hasCode = (error: unknown, ...codes: ReadonlyArray<string>): boolean => codes.includes(codeOf(error) ?? '')

/** The result of a synchronous call, or what it has thrown. */
export const attempt = <A>(call: () => A): either.Either<unknown, A> => either.tryCatch(call, (error) => error)

/** True if the disk has no space, or the user's quota is used up. */
export const isFull = (error: unknown): boolean =>
  hasCode(error, 'ENOSPC', 'EDQUOT') || (typeof error === 'object' && error !== null && '_tag' in error && error._tag === 'StorageFull')

/** Turns an error of the operating system into one that says what it means here. Other errors pass unchanged. */
const naming = <A>(name: (error: unknown) => StorageError): MonoTypeOperatorFunction<A> =>
  catchError((error: unknown) => throwError(() => (codeOf(error) === null ? error : name(error))))

const full = (path: string): StorageError =>
  storageError(
    'StorageFull',
    `No space is left to write ${path}. Make room on that disk and start the server again: what was acknowledged is there.`,
  )

/** For calls that only read: opening, listing, reading. */
export const whileReading = <A>(path: string): MonoTypeOperatorFunction<A> =>
  naming((error) =>
    isFull(error)
      ? full(path)
      : storageError(
          'Unreadable',
          `${path} cannot be opened (${messageOf(error)}). Check that it is a directory which this user may read and write.`,
        ),
  )

/** For calls that change the disk. */
export const whileWriting = <A>(path: string): MonoTypeOperatorFunction<A> =>
  naming((error) =>
    isFull(error)
      ? full(path)
      : storageError(
          'StorageFailed',
          `Writing ${path} failed (${messageOf(error)}). What the disk now holds is not known, so nothing more is written. Check the disk, then start the server again: it reads what is really there.`,
        ),
  )
