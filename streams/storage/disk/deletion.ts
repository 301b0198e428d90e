import { fstat } from 'node:fs'
import { stat } from 'node:fs/promises'
import { isAbsolute, resolve } from 'node:path'
import { promisify } from 'node:util'
import { concatMap, defer, filter, type Observable } from 'rxjs'
import { refuse } from '../refuse.js'
import { hasCode, storageError } from './errors.js'

/** A file that is being written. */
export interface OpenFile {
  readonly path: string
  readonly fd: number
}

/**
 * Looks once for each subscription, and fails if one of the open files has lost its name. Writes to such a file still
 * succeed, so the server would go on acknowledging commands that the next start cannot find.
 */
export const failIfDeleted = (openFiles: () => ReadonlyArray<OpenFile>): Observable<never> => {
  // The program may change its working directory later. With absolute paths, that directory need not even exist.
  const workingDirectory = openFiles().every(({ path }) => isAbsolute(path)) ? '' : resolve()
  return defer(openFiles).pipe(
    concatMap(async ({ path, fd }) => ((await isDeleted({ path: resolve(workingDirectory, path), fd })) ? path : null)),
    // The writer may have finished a segment meanwhile, and removed it itself.
    filter((deleted) => openFiles().some(({ path }) => path === deleted)),
    concatMap((path) => refuse(storageError('StorageFailed', `${String(path)} ${advice}`))),
  )
}

const advice =
  'was deleted or moved while the server ran, so nothing more is written. If it was moved, move it back and start again. Otherwise this server has lost its disk. A replica that heals joins again at its next start. For other servers see docs/kv/membership.md, "Replace a disk".'

/** Another file may have the name by now. Some file systems count no links at all, so both counts are compared. */
const isDeleted = async ({ path, fd }: OpenFile): Promise<boolean> => {
  try {
    const [named, open] = await Promise.all([stat(path), promisify(fstat)(fd)])
    return open.nlink === 0 && named.nlink > 0
  } catch (error) {
    return hasCode(error, 'ENOENT', 'ENOTDIR')
  }
}
