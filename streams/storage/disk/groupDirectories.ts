import { catchError, concat, concatMap, defer, EMPTY, forkJoin, ignoreElements, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { type Configuration, noMembers } from '../../../src/raft/state/configuration.js'
import { configurationOf } from '../configurationOf.js'
import { isOpenGroup, noGroup } from '../groupErrors.js'
import type { Fill, Founders } from '../hostStorage.js'
import { refuse } from '../refuse.js'
import { replicaIn } from '../replica.js'
import { makeDirectory } from './bootstrap.js'
import { copyFiles } from './copyFiles.js'
import type { DirectoryLock } from './directoryLock.js'
import { hasCode, whileReading, whileWriting } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { type Handles, handlesOn } from './handles.js'
import { type Identity, identityIn } from './identity.js'
import { lastly } from './lastly.js'
import {
  groupsDirectory,
  isOfFirstReplica,
  removedReplica,
  type ReplicaDirectory,
  replicaDirectory,
  replicasAmong,
  stateDirectory,
} from './layout.js'
import { makeFilled } from './makeFilled.js'
import { type DiskOptions, openDirectory, type OpenDisk } from './openDirectory.js'

/** Makes the directory of a replica. */
type Make = (path: string, identity: Identity) => Observable<unknown>

/**
 * The replicas in a data directory. Each has a directory of its own, and all share the lock. The first replica of group
 * 0 is the data directory itself. A removal or a replacement is one renaming: after it, the replica is gone, and its
 * number is never used again.
 */
export class GroupDirectories {
  private readonly fileSystem: FileSystem

  constructor(
    private readonly lock: DirectoryLock,
    private readonly options: DiskOptions,
  ) {
    this.fileSystem = options.fileSystem ?? nodeFileSystem
  }

  /** Opens group 0. If the data directory cannot be read, opening its first replica says why. */
  openFirst(): Observable<OpenDisk> {
    const { lock, options } = this
    return this.using((handles) => replicasIn(handles, lock.directory)).pipe(
      map((replicas) => replicas.has(0)),
      catchError(() => of(false)),
      mergeMap((isLater) => (isLater ? this.open(0, []) : openDirectory({ directory: lock.directory, group: 0, lock }, options))),
    )
  }

  /** Opens a group. Makes it first, if it is not here and `founders` are given. */
  open(group: number, founders: Founders | undefined): Observable<OpenDisk> {
    const { lock, options } = this
    const found$ = this.using((handles) =>
      forkJoin([identityIn(handles, lock.directory), replicasIn(handles, lock.directory)]).pipe(
        mergeMap(([identity, replicas]) => {
          const { replica = 0, isHere = false } = replicas.get(group) ?? {}
          const found = (number: number) => of({ identity, directory: replicaDirectory(lock.directory, group, number) })
          // A crash may have interrupted a replacement.
          if (isHere) return concat(this.clear(handles, group, replica - 1), found(replica))
          if (founders === undefined) return refuse(noGroup(group))
          const configuration = replica === 0 ? configurationOf(founders) : noMembers
          const make: Make = (path, own) => makeDirectory(path, own, configuration, this.fileSystem)
          return concat(this.add(handles, group, replica + 1, make), found(replica + 1))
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
        map((replicas) => [...replicas].flatMap(([group, { isHere }]) => (isHere && group > 0 ? [group] : []))),
        map((groups) => [0, ...groups.sort((a, b) => a - b)]),
      ),
    )
  }

  /** Removes a group. Does the rest if a crash interrupted an earlier removal. */
  remove(group: number): Observable<never> {
    const empty: Make = (path, own) => makeDirectory(path, own, noMembers, this.fileSystem)
    return this.using((handles) =>
      concat(
        this.lock.enter(handles, group).pipe(catchError(() => refuse(isOpenGroup(group)))),
        this.lock.take(handles),
        this.latest(handles, group).pipe(
          mergeMap((replica) =>
            concat(group === 0 ? this.add(handles, group, replica + 1, empty) : EMPTY, this.clear(handles, group, replica)),
          ),
        ),
      ),
    )
  }

  /** Replaces the replica of a group by a copy. A store on the disk is copied too. */
  replace(group: number, configuration: Configuration, fill: Fill): Observable<never> {
    const { fileSystem } = this
    const copyOf =
      (former: OpenDisk): Make =>
      (path, own) => {
        const state$ = copyFiles(stateDirectory(former.path), stateDirectory(path), fileSystem)
        return makeFilled(path, own, configuration, (made) => concat(fill(made, former), state$), fileSystem)
      }
    return this.using((handles) =>
      this.latest(handles, group).pipe(
        mergeMap((replica) =>
          concat(
            (group === 0 ? this.openFirst() : this.open(group, undefined)).pipe(
              mergeMap((former) => this.add(handles, group, replica + 1, copyOf(former)).pipe(lastly(() => former.close()))),
            ),
            this.clear(handles, group, replica),
          ),
        ),
      ),
    )
  }

  /** Emits the number of the latest replica of a group; 0 if there never was one. */
  private latest(handles: Handles, group: number): Observable<number> {
    return replicasIn(handles, this.lock.directory).pipe(map((replicas) => replicas.get(group)?.replica ?? (group === 0 ? 1 : 0)))
  }

  /** Makes a replica. It gets its name when it is complete. */
  private add(handles: Handles, group: number, replica: number, make: Make): Observable<never> {
    const path = replicaDirectory(this.lock.directory, group, replica)
    return identityIn(handles, this.lock.directory).pipe(
      mergeMap((identity) => {
        const own = { ...identity, ...(group > 0 && { group }), incarnation: replicaIn(identity.incarnation, replica - 1) }
        return concat(
          this.lock.take(handles),
          removeAll(handles, `${path}.new`), // A crash left it.
          make(`${path}.new`, own).pipe(ignoreElements()),
          this.rename(handles, `${path}.new`, path),
        )
      }),
    )
  }

  /** Deletes the files of a replica, or the rest of them. */
  private clear(handles: Handles, group: number, replica: number): Observable<never> {
    const { directory } = this.lock
    const clearIn = (path: string, isOwn: (name: string) => boolean = () => true): Observable<never> =>
      namesIn(handles, path).pipe(
        mergeMap((names) => names.filter(isOwn)),
        concatMap((name) => concat(this.lock.take(handles), removeAll(handles, `${path}/${name}`))),
      )
    if (replica === 0) return EMPTY
    // The directory of the state stays: it says that this machine keeps its keys on the disk.
    if (group === 0 && replica === 1) return concat(clearIn(directory, isOfFirstReplica), clearIn(stateDirectory(directory)))
    const [path, removed] = [replicaDirectory(directory, group, replica), removedReplica(directory, group, replica)]
    return concat(
      namesIn(handles, path).pipe(
        mergeMap((names) => (names.length === 0 ? EMPTY : concat(this.lock.take(handles), this.rename(handles, path, removed)))),
      ),
      clearIn(removed),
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

const replicasIn = (handles: Handles, directory: string): Observable<ReadonlyMap<number, ReplicaDirectory>> =>
  namesIn(handles, groupsDirectory(directory)).pipe(map(replicasAmong))

const removeAll = (handles: Handles, path: string): Observable<never> =>
  handles
    .call((fs, done) => (fs.rm === undefined ? done(null) : fs.rm(path, { recursive: true, force: true }, done)))
    .pipe(ignoreElements(), whileWriting(path))
