import { concatMap, defer, filter, from, last, map, mergeMap, type Observable, of, toArray } from 'rxjs'
import { rootGroup } from '../../../src/products/kv/part.js'
import { type Configuration, isVoter } from '../../../src/raft/state/configuration.js'
import { groupIn, mapGroup } from '../../../src/products/kv/shards/map.js'
import { type StoredMap, storedMap } from '../kv/shards/storedMap.js'
import type { HostStorage } from '../../storage/hostStorage.js'
import type { DiskStorage } from '../../storage/disk/diskStorage.js'
import { groupOnDisk, type Holdings, holdingsOf, readHoldings } from '../../storage/disk/holdings.js'
import { lastly } from '../../storage/disk/lastly.js'

/** The groups of a data directory from which a new cluster can begin. */
export interface Usable {
  readonly groups: ReadonlyArray<number>
  /** Null if the store has no shards. All machines are in `members`, that of the map's group. */
  readonly sharded: (StoredMap & { readonly members: Configuration }) | null
}

/**
 * A machine of a sharded store may have copies that are no replicas: one that is still empty, or one that it has
 * not deleted yet. Its map distinguishes them.
 */
export const usableGroups = (storage: DiskStorage & Partial<HostStorage>): Observable<Usable> =>
  defer(() => storage.groups?.() ?? of([rootGroup])).pipe(
    mergeMap((groups) => {
      if (!groups.includes(mapGroup)) return of({ groups, sharded: null })
      const storageOf = (group: number): DiskStorage => groupOnDisk(storage as HostStorage, group)
      const read$ = storageOf(mapGroup)
        .open()
        .pipe(
          mergeMap((disk) =>
            storedMap(disk).pipe(
              map((stored) => ({ stored, ...holdingsOf(disk) })),
              lastly(() => disk.close()),
            ),
          ),
          last(),
        )
      return read$.pipe(
        mergeMap(({ stored, id, configuration: members }): Observable<Usable> => {
          if (stored === null) return of({ groups, sharded: null })
          const counts = (group: number): Observable<boolean> => {
            const stage = group === mapGroup ? 'Member' : groupIn(stored.shards, group)?.replicas[id]
            // The map learns a moment later than the log that a new replica votes.
            if (stage !== undefined && stage !== 'Member' && group !== rootGroup) return readHoldings(storageOf(group)).pipe(map(votes))
            return of(stage === 'Member')
          }
          return from(groups).pipe(
            concatMap((group) =>
              counts(group).pipe(
                filter(Boolean),
                map(() => group),
              ),
            ),
            toArray(),
            map((usable) => ({ groups: usable, sharded: { ...stored, members } })),
          )
        }),
      )
    }),
  )

const votes = ({ configuration, id, incarnation }: Holdings): boolean => isVoter(configuration, { id, incarnation })
