import { either } from 'fp-ts'
import { concatMap, from, map, mergeMap, type Observable, of, toArray } from 'rxjs'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { isKeptElsewhere } from '../../../stateMachine/keptSnapshots.js'
import type { DiskStorage } from '../../../storage/disk/diskStorage.js'
import { groupOnDisk } from '../../../storage/disk/holdings.js'
import { stateDirectory } from '../../../storage/disk/layout.js'
import { lastly } from '../../../storage/disk/lastly.js'
import type { HostStorage } from '../../../storage/hostStorage.js'
import type { OpenStorage, StorageError } from '../../../storage/storage.js'
import type { OnChecked, StateSummary } from './checkFile.js'
import { Damage, unreadable } from './damage.js'
import { checkState } from './stateFiles.js'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { hashCheckIn } from '../../../../src/products/kv/snapshot.js'
import type { Identity } from '../../../storage/disk/identity.js'

/** The state of a server whose log is whole. */
export interface StateBesideLog {
  readonly group: number
  readonly directory: string
  /** Null: the store is in memory, or was not written yet. */
  readonly found: either.Either<StorageError, StateSummary | null>
  /** The log has all of the state, from its first entry or in a snapshot. So the next start can make the state anew. */
  readonly isInLog: boolean
  /** A majority of the voters agreed on other keys than it has. */
  readonly isOutvoted: boolean
}

/** Reads and checks the state that lies in a storage, and whether it goes with the log there. */
export const checkBeside = (storage: DiskStorage, onChecked?: OnChecked): Observable<StateBesideLog> =>
  storage.open().pipe(
    mergeMap((disk) => {
      const { snapshot, log } = disk.recovered
      const directory = stateDirectory(disk.path)
      const isElsewhere$ = snapshot === null ? of(false) : isKeptElsewhere(disk.snapshots, snapshot.ref)
      return isElsewhere$.pipe(
        map((isElsewhere) => {
          const found = checkState(directory, onChecked)
          return {
            group: disk.identity.group ?? 0,
            directory,
            found: isElsewhere ? either.flatMap(found, reaches(log.base.index, directory)) : found,
            isInLog: !isElsewhere,
          }
        }),
        mergeMap((state) => wasOutvoted(disk, state.found).pipe(map((isOutvoted) => ({ ...state, isOutvoted })))),
        lastly(() => disk.close()),
      )
    }),
  )

/** The same for all groups of a data directory. */
export const checkStates = (storage: HostStorage, onChecked?: OnChecked): Observable<ReadonlyArray<StateBesideLog>> =>
  from(storage.groups()).pipe(
    mergeMap((groups) => from(groups)),
    concatMap((group) => checkBeside(groupOnDisk(storage, group), onChecked)),
    toArray(),
  )

/** The log has only what follows `index`. */
const reaches =
  (index: LogIndex, directory: string) =>
  (found: StateSummary | null): either.Either<StorageError, StateSummary | null> =>
    found !== null && found.index >= index
      ? either.right(found)
      : either.left(unreadable(directory, new Damage(`it ends with entry ${found?.index ?? 0}, and the log begins after ${index}`)))

/** The hash check stands at the beginning of a snapshot. */
const beginningBytes = 1 << 20

/** True if a replica that does not run was outvoted: its state on the disk says so, or else its snapshot. */
const wasOutvoted = (
  { identity, recovered, snapshots }: Pick<OpenStorage, 'recovered' | 'snapshots'> & { readonly identity: Identity },
  found: either.Either<unknown, StateSummary | null>,
): Observable<boolean> => {
  const state = either.isRight(found) ? found.right : null
  const { snapshot, incarnation = null } = recovered
  const check$ =
    state !== null || snapshot === null
      ? of(state?.hashCheck ?? null)
      : from(snapshots.read(snapshot.ref, 0, beginningBytes)).pipe(map(hashCheckIn))
  return check$.pipe(map((check) => isOutvoted(check, { id: identity.id, incarnation })))
}
