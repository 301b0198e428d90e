import { basename } from 'node:path'
import { concat, concatMap, defer, EMPTY, endWith, finalize, from, ignoreElements, type Observable } from 'rxjs'
import { refuse } from '../refuse.js'
import type { OpenStorage, Storage, StorageError } from '../storage.js'
import { DirectoryLock } from './directoryLock.js'
import { storageError, whileReading, whileWriting } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, handlesOn } from './handles.js'
import { lastly } from './lastly.js'
import { agesFile, historyFile, identityCopy, identityFile, incarnationFile, restartSnapshotFile, wrongIndexesFile } from './layout.js'
import { makeParents } from './newDirectory.js'
import { textFile } from './textFile.js'

/**
 * A storage that keeps its log elsewhere, with a directory for the other files of its replica. The directory is locked
 * first, so that a second process on it does not stop the first one.
 */
export const withSideDirectory = (storage: Storage, directory: string, fileSystem: FileSystem = nodeFileSystem): Storage => ({
  open: () =>
    defer(() => {
      const handles = handlesOn(fileSystem)
      const lock = new DirectoryLock(directory)
      const withoutLog$ = present(handles, directory, [identityFile, identityCopy]).pipe(concatMap(() => refuse(hasLog(directory))))
      const beside = (opened: OpenStorage): Observable<OpenStorage> => {
        const close = (): Observable<unknown> => defer(() => opened.close()).pipe(lastly(() => handles.release()))
        return adopt(handles, directory, opened.recovered.incarnation!).pipe(endWith({ ...opened, close }))
      }
      const opened$ = defer(() => storage.open()).pipe(concatMap(beside))
      return concat(makeParents(handles, directory), lock.enter(handles, 0), lock.take(handles), withoutLog$, opened$).pipe(
        finalize(() => handles.release()),
      )
    }),
})

/** The directory may outlive its database. Its files then describe a log that is gone, so they go too. */
const adopt = (handles: Handles, directory: string, incarnation: string): Observable<never> => {
  const file = textFile(incarnationFile(directory), handles.fileSystem)
  const removed$ = present(handles, directory, [historyFile, agesFile, restartSnapshotFile, wrongIndexesFile]).pipe(
    concatMap((path) => handles.call((fs, done) => fs.unlink(path, done)).pipe(whileWriting(path))),
    ignoreElements(),
  )
  return file.read().pipe(concatMap((former) => (former === incarnation ? EMPTY : concat(removed$, file.write(incarnation)))))
}

/** Emits the paths of those files that exist. */
const present = (handles: Handles, directory: string, files: ReadonlyArray<(directory: string) => string>): Observable<string> =>
  handles
    .call<string[]>((fs, done) => fs.readdir(directory, done))
    .pipe(
      whileReading(directory),
      concatMap((names) => from(files.map((file) => file(directory)).filter((path) => names.includes(basename(path))))),
    )

const hasLog = (directory: string): StorageError =>
  storageError(
    'WrongIdentity',
    `${directory} holds the log of a replica, which the option \`storage\` would leave behind. Nothing was changed. Leave that option out, or move the directory away, so that this replica joins as an empty one.`,
  )
