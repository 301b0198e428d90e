import { join } from 'node:path'
import { catchError, concat, concatMap, EMPTY, from, ignoreElements, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { noMembers } from '../../../src/raft/state/configuration.js'
import { ClusterRecord, noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import type { ClusterRecordStorage } from '../clusterRecord.js'
import { refuse } from '../refuse.js'
import { newIdentity } from './bootstrap.js'
import { DirectoryLock } from './directoryLock.js'
import { corrupt, hasCode, storageError, whileReading } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, readWhole } from './handles.js'
import { identityIn } from './identity.js'
import { clusterFile, isBesideData } from './layout.js'
import { begin, makeParents, writeIdentity } from './newDirectory.js'
import { replaceFile } from './replaceFile.js'
import { using } from './textFile.js'

/* The data directory of a replica that bootstraps or joins its cluster by itself. It has the file `cluster.json`. */

/** Null if the directory has no such file: an operator has made it. */
export const readClusterRecord = (directory: string, fileSystem: FileSystem = nodeFileSystem): Observable<ClusterRecord | null> =>
  using(fileSystem, (handles) => recordIn(handles, directory))

export const writeClusterRecord = (directory: string, record: ClusterRecord, fileSystem: FileSystem = nodeFileSystem): Observable<never> =>
  using(fileSystem, (handles) => write(handles, directory, record))

/** A directory of an operator belongs to the cluster that its identity names. */
export const clusterRecordOnDisk = (directory: string, fileSystem: FileSystem = nodeFileSystem): ClusterRecordStorage => ({
  read: () =>
    using(fileSystem, (handles) =>
      recordIn(handles, directory).pipe(
        mergeMap((record) =>
          record === null
            ? identityIn(handles, directory).pipe(map(({ clusterId }) => ({ founding: { clusterId, founders: [] }, expelled: [] })))
            : of(record),
        ),
      ),
    ),
  write: (record) => writeClusterRecord(directory, record, fileSystem),
})

const write = (handles: Handles, directory: string, record: ClusterRecord): Observable<never> =>
  replaceFile(handles, clusterFile(directory), Buffer.from(`${JSON.stringify(record, null, 2)}\n`))

const recordIn = (handles: Handles, directory: string): Observable<ClusterRecord | null> => {
  const path = clusterFile(directory)
  const decode = (bytes: Buffer): Observable<ClusterRecord> => {
    try {
      const record: unknown = JSON.parse(bytes.toString())
      if (ClusterRecord.is(record)) return of(record)
    } catch {
      // The same damage.
    }
    return refuse(corrupt(path, 0, 'it does not name a founding'))
  }
  return readWhole(handles, path).pipe(
    mergeMap(decode),
    catchError((error: unknown) => (hasCode(error, 'ENOENT') ? of(null) : throwError(() => error))),
    whileReading(path),
  )
}

/** The lock, and what a crash may leave before any other file. */
const harmless = /^(lock(\..*)?|cluster\.json(\.new)?)$/
/** The files of a directory that was not finished. */
const unfinished = /^(0000000001\.log|vote|identity\.json\.new)$/

/**
 * Makes the directory of a new replica, unless it holds a server. `cluster.json` is written first, and has no founding
 * before the directory is complete. So that file shows that what a crash has left may be removed. Nothing else ever is.
 */
export const ensureDirectory = (
  directory: string,
  names: Parameters<typeof newIdentity>[0],
  fileSystem: FileSystem = nodeFileSystem,
): Observable<never> =>
  using(fileSystem, (handles) => {
    const list$ = handles.call<string[]>((fs, done) => fs.readdir(directory, done)).pipe(whileReading(directory))
    const unlessMade = (work: (found: ReadonlyArray<string>) => Observable<never>): Observable<never> =>
      list$.pipe(mergeMap((found) => (found.includes('identity.json') || found.includes('identity') ? EMPTY : work(found))))
    const make = (found: ReadonlyArray<string>, record: ClusterRecord | null): Observable<never> => {
      const left = record?.founding === null ? found.filter((name) => unfinished.test(name)) : []
      const foreign = found.filter((name) => !isBesideData(name) && !harmless.test(name) && !left.includes(name))
      if (foreign.length > 0) return refuse(notEmpty(directory, foreign))
      const identity = newIdentity(names)
      const remove = (name: string): Observable<unknown> => handles.call((fs, done) => fs.unlink(join(directory, name), done))
      return concat(
        from(left).pipe(concatMap(remove), ignoreElements(), whileReading(directory)),
        write(handles, directory, noCluster),
        begin(handles, directory, identity, noMembers),
        writeIdentity(handles, directory, identity),
      )
    }
    const make$ = unlessMade((found) => recordIn(handles, directory).pipe(mergeMap((record) => make(found, record))))
    return concat(
      makeParents(handles, directory),
      unlessMade(() => concat(new DirectoryLock(directory).take(handles), make$)),
    )
  })

const notEmpty = (directory: string, names: ReadonlyArray<string>) =>
  storageError(
    'WrongIdentity',
    `${directory} holds no replica, and is not empty (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}). Nothing was changed. Give the replica a directory of its own.`,
  )
