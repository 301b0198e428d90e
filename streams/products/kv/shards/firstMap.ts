import type { Observable } from 'rxjs'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import type { Snapshot } from '../../../storage/storage.js'
import { snapshotOf } from '../../store/log/snapshots.js'
import { realClock } from '../../../base/time/clock.js'
import { mapSlice } from './mapSlice.js'

/** The snapshot with which the group of the map begins, if the store is not a new one. */
export const firstMap = (shards: ShardMap): Observable<Snapshot> =>
  snapshotOf({ ...emptyReplica(new RootReducer({ shards: mapSlice })), appliedIndex: 1, version: 1, state: { shards } }, realClock)
