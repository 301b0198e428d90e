import { concatMap, from, mergeMap, type Observable, of, toArray } from 'rxjs'
import { type LogIndex, maxIndex, minIndex, type Term } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { HostStorage } from '../hostStorage.js'
import type { DiskStorage, OpenDisk } from './diskStorage.js'
import type { Identity } from './identity.js'
import { lastly } from './lastly.js'

/** The identity of a data directory, and what it holds. */
export interface Holdings extends Identity {
  /** The latest configuration in its log (§6). */
  readonly configuration: Configuration
  /** The last entry of its log, or of its snapshot if no entry follows that. */
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
  /** The highest index that it knew to be committed. More may have been committed. */
  readonly commitIndex: LogIndex
  /** The bytes of the snapshot and of the commands after it. */
  readonly bytes: number
}

/**
 * Reads and checks all of a data directory, as a start does, and closes it again. It may cut off the torn end of a last
 * write, as a start does.
 *
 * Errors: those of `open()`.
 */
export const readHoldings = (storage: DiskStorage): Observable<Holdings> =>
  storage.open().pipe(mergeMap((disk) => of(holdingsOf(disk)).pipe(lastly(() => disk.close()))))

/** The same for each group in the data directory beside group 0 (`createHost`). */
export const readOtherGroups = (storage: HostStorage): Observable<ReadonlyArray<Holdings>> =>
  from(storage.groups()).pipe(
    mergeMap((groups) => groups.filter((group) => group !== 0)),
    concatMap((group) => readHoldings(groupOnDisk(storage, group))),
    toArray(),
  )

/** The groups of a `diskStorage` open as it does itself. */
export const groupOnDisk = (storage: Pick<HostStorage, 'group'>, group: number): DiskStorage => storage.group(group) as DiskStorage

export const holdingsOf = ({ identity, recovered: { log, snapshot, commitIndex } }: OpenDisk): Holdings => ({
  ...identity,
  configuration: log.configuration,
  lastIndex: log.lastIndex,
  lastTerm: log.lastTerm,
  commitIndex: maxIndex(log.base.index, minIndex(commitIndex, log.lastIndex)),
  bytes: log.bytes + (snapshot?.size ?? 0),
})
