import { catchError, concat, defer, EMPTY, from, forkJoin, ignoreElements, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { configurationOf } from '../configurationOf.js'
import { isOpenGroup, noGroup, noRemoval } from '../groupErrors.js'
import type { Founders } from '../hostStorage.js'
import { refuse } from '../refuse.js'
import { replicaIn } from '../replica.js'
import { makeDirectory } from './bootstrap.js'
import type { DirectoryLock } from './directoryLock.js'
import { hasCode, whileReading, whileWriting } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, handlesOn } from './handles.js'
import { identityIn } from './identity.js'
import { groupsDirectory, removedReplica, type Replica, replicaDirectory, replicasAmong } from './layout.js'
import { lastly } from './lastly.js'
import { type DiskOptions, openDirectory, type OpenDisk } from './openDirectory.js'

/**
 * The groups in a data directory beside group 0. Each has a directory of its own, and all share the lock. A removal is
 * one renaming: after it, the replica is gone, and its number is never used again.
 */
export class GroupDirectories {
  private readonly fileSystem: FileSystem

  constructor(
    private readonly lock: DirectoryLock,
    private readonly options: DiskOptions,
  ) {
    this.fileSystem = options.fileSystem ?? nodeFileSystem
  }

  /** Opens a group. Makes it first, if it is not here and `founders` are given. */
  open(group: number, founders: Founders | undefined): Observable<OpenDisk> {
    const { lock, options } = this
    const found$ = this.using((handles) =>
      forkJoin([identityIn(handles, lock.directory), replicasIn(handles, lock.directory)]).pipe(
        mergeMap(([identity, replicas]) => {
          const latest = replicas.get(group)
          if (latest?.isHere === true) return of({ identity, directory: replicaDirectory(lock.directory, group, latest.replica) })
          if (founders === undefined) return refuse(noGroup(group))
          const removals = latest?.replica ?? 0
          const directory = replicaDirectory(lock.directory, group, removals + 1)
          const replica = { ...identity, group, incarnation: replicaIn(identity.incarnation, removals) }
          const made = makeDirectory(`${directory}.new`, replica, removals === 0 ? configurationOf(founders) : noMembers, this.fileSystem)
          return concat(
            removeAll(handles, `${directory}.new`), // A crash left it.
            made.pipe(ignoreElements()),
            this.rename(handles, `${directory}.new`, directory),
            of({ identity, directory }),
          )
        }),
      ),
    )
    return found$.pipe(
      mergeMap(({ identity, directory }) =>
        openDirectory({ directory, group, lock }, options).pipe(map((disk) => ({ ...disk, directory: identity.incarnation }))),
      ),
    )
  }

  /** Emits the numbers of the groups that are here, ascending. */
  list(): Observable<ReadonlyArray<number>> {
    return this.using((handles) =>
      replicasIn(handles, this.lock.directory).pipe(
        map((replicas) => [0, ...[...replicas].flatMap(([group, { isHere }]) => (isHere ? [group] : [])).sort((a, b) => a - b)]),
      ),
    )
  }

  /** Removes a group. Does the rest if a crash interrupted an earlier removal. */
  remove(group: number): Observable<never> {
    if (group === 0) return refuse(noRemoval)
    const { directory } = this.lock
    return this.using((handles) =>
      concat(
        this.lock.enter(handles, group).pipe(catchError(() => refuse(isOpenGroup(group)))),
        this.lock.take(handles),
        replicasIn(handles, directory).pipe(
          mergeMap((replicas) => {
            const latest = replicas.get(group)
            if (latest === undefined) return EMPTY
            const removed = removedReplica(directory, group, latest.replica)
            return concat(
              latest.isHere ? this.rename(handles, replicaDirectory(directory, group, latest.replica), removed) : EMPTY,
              defer(() => namesIn(handles, removed)).pipe(
                mergeMap((names) => from(names).pipe(mergeMap((name) => removeAll(handles, `${removed}/${name}`)))),
              ),
            )
          }),
        ),
      ),
    )
  }

  /** Completes when the new name would survive a power loss. */
  private rename(handles: Handles, old: string, path: string): Observable<never> {
    return concat(
      handles.call((fs, done) => fs.rename(old, path, done)).pipe(ignoreElements()),
      handles.fsyncDirectory(groupsDirectory(this.lock.directory)),
    ).pipe(whileWriting(path))
  }

  private using<A>(work: (handles: Handles) => Observable<A>): Observable<A> {
    return defer(() => {
      const handles = handlesOn(this.fileSystem)
      return work(handles).pipe(lastly(() => handles.release()))
    })
  }
}

const namesIn = (handles: Handles, directory: string): Observable<ReadonlyArray<string>> =>
  handles
    .call<string[]>((fs, done) => fs.readdir(directory, done))
    .pipe(
      catchError((error: unknown) => (hasCode(error, 'ENOENT') ? of([]) : throwError(() => error))),
      whileReading(directory),
    )

const replicasIn = (handles: Handles, directory: string): Observable<ReadonlyMap<number, Replica>> =>
  namesIn(handles, groupsDirectory(directory)).pipe(map(replicasAmong))

const removeAll = (handles: Handles, path: string): Observable<never> =>
  handles
    .call((fs, done) => (fs.rm === undefined ? done(null) : fs.rm(path, { recursive: true, force: true }, done)))
    .pipe(ignoreElements(), whileWriting(path))
