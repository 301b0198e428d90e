import { concat, concatMap, defer, EMPTY, from, ignoreElements, mergeMap, type Observable, type ObservableInput, of } from 'rxjs'
import { type LogIndex, snapshotRef, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Snapshot } from '../storage.js'
import { type Bootstrap, identityFor } from './bootstrap.js'
import { copyInto, type CopySource } from '../copyInto.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import type { Identity } from './identity.js'
import { replicaDirectory } from './layout.js'
import { inMemory, type LargeBytes } from './largeBytes.js'
import { makeFilled } from './makeFilled.js'

/** A snapshot in the memory, or one that is read in parts. */
export type FirstSnapshot = Snapshot | { readonly index: LogIndex; readonly data: LargeBytes }

/** A further group (`createHost`) that begins on this machine. Its snapshot is asked for when its turn comes. */
export interface GroupWith extends Pick<Bootstrap, 'configuration'> {
  readonly group: number
  readonly snapshot: () => ObservableInput<FirstSnapshot>
}

/** The contents of a new data directory whose cluster begins with a snapshot. */
export interface BootstrapWith extends Bootstrap {
  readonly snapshot: FirstSnapshot
  readonly groups?: ReadonlyArray<GroupWith>
}

/**
 * Makes the data directory of a new server, as `bootstrap` does, but its log begins after a snapshot. Give every server
 * of the cluster the same configuration. Snapshots with the same index must be equal, because each server takes its own
 * log for that of the others. If the indexes differ, the first election needs every vote and so chooses the highest
 * index. That server then sends its snapshot to the others.
 *
 * Errors and `InvalidOption` are those of `bootstrap`, and those of the snapshots.
 */
export const bootstrapWith = (
  directory: string,
  { snapshot, groups = [], ...options }: BootstrapWith,
  fileSystem: FileSystem = nodeFileSystem,
): Observable<Identity> => {
  const identity = identityFor(options)
  /** `more` is done before the directory counts. */
  const make = (path: string, its: Identity, configuration: Configuration, first: FirstSnapshot, more: Observable<never>) =>
    makeFilled(
      path,
      its,
      configuration,
      (disk) => concat(copyInto(disk, sourceOf(first, configuration), configuration, []), more),
      fileSystem,
    )
  const others$ = from(groups).pipe(
    concatMap(({ group, configuration, snapshot: its }) =>
      defer(its).pipe(
        mergeMap((first) => make(replicaDirectory(directory, group, 1), { ...identity, group }, configuration, first, EMPTY)),
      ),
    ),
    ignoreElements(),
  )
  return make(directory, identity, options.configuration, snapshot, others$)
}

const sourceOf = ({ index, data }: FirstSnapshot, configuration: Configuration): CopySource => {
  const { size, read } = 'read' in data ? data : inMemory(data)
  return {
    recovered: { log: logFrom({ index, term: term(1), configuration }), commitIndex: index, snapshot: { ref: snapshotRef(1), size } },
    snapshots: { read: (_ref, offset, maxBytes) => of(read(offset, Math.min(size, offset + maxBytes))) },
  }
}
