import { catchError, from, map, mergeMap, type Observable, of } from 'rxjs'
import { atOnce } from '../../../../src/timeSlices.js'
import { after } from '../../../../src/raft/ids.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { ApplyMsg } from '../../../stateMachine/stateMachine.js'
import type { OpenStorage } from '../../../storage/storage.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica, type MachineConfig } from '../../../../src/products/store/log/replica.js'
import { restoreReplica } from '../../store/log/snapshots.js'
import { mapStore } from './mapSlice.js'
import type { LogEnd } from '../../../../src/products/store/lead/offline.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'

/* The map in the storage of a machine that does not run. It says which of the replicas beside it count. */

export interface StoredMap extends LogEnd {
  readonly shards: ShardMap
}

/** Emits the map at the end of a log. Null: the group has no map, or one that has not begun. */
export const storedMap = ({
  recovered: { log, snapshot },
  snapshots,
}: Required<Pick<OpenStorage, 'recovered' | 'snapshots'>>): Observable<StoredMap | null> => {
  const rules: MachineConfig = { ...mapStore, rootReducer: new RootReducer(mapStore.slices) }
  const data$: Observable<Uint8Array | null> = snapshot === null ? of(null) : from(snapshots.read(snapshot.ref, 0, snapshot.size))
  const commands = Array.from(log).flatMap((entry, i): ReadonlyArray<ApplyMsg> =>
    entry.kind === 'command' ? [{ index: after(log.base.index, i + 1), term: entry.term, command: entry.command }] : [],
  )
  return data$.pipe(
    mergeMap((data) =>
      of(data).pipe(
        map((data) => (data === null ? emptyReplica(rules.rootReducer) : atOnce(restoreReplica({ index: log.base.index, data }, rules)))),
        map((replica) => applyEntries(rules, replica, commands).store),
        map((replica) => {
          const shards = replica.state['shards'] as Partial<ShardMap> | undefined
          const hasBegun = (shards?.epoch ?? 0) > 0 && Array.isArray(shards?.groups)
          return hasBegun ? { shards: shards as ShardMap, replica, lastIndex: log.lastIndex } : null
        }),
        // A program may keep anything in group 1 of its host.
        catchError(() => of(null)),
      ),
    ),
  )
}
