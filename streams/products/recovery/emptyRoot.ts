import { EMPTY, type Observable } from 'rxjs'
import { rootGroup } from '../../../src/products/kv/part.js'
import { logIndex, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import { noopEntry } from '../../../src/raft/state/entry.js'
import { groupIn, type ShardMap } from '../../../src/products/kv/shards/map.js'
import { reduceOffline } from '../../../src/products/store/lead/offline.js'
import { RootReducer } from '../../../src/products/store/reduce/rootReducer.js'
import { mapSlice, mapStore } from '../kv/shards/mapSlice.js'
import type { StoredMap } from '../kv/shards/storedMap.js'
import { refuse } from '../../storage/refuse.js'
import type { CopySource } from '../../storage/copyInto.js'
import { storageError } from '../../storage/disk/errors.js'
import type { Holdings } from '../../storage/disk/holdings.js'

/* The recovery of a sharded store from a machine that has no replica of group 0. */

/** The log of an empty group 0. It begins in the term of the last report, since the map takes no earlier one. */
export const emptyRoot = (shards: ShardMap, configuration: Configuration): CopySource => {
  const entry = noopEntry(term(Math.max(1, groupIn(shards, rootGroup)!.toldAt.term)))
  const log = logFrom({ index: logIndex(0), term: term(0), configuration }, [entry])
  return { recovered: { log, snapshot: null, commitIndex: log.lastIndex }, snapshots: { read: () => EMPTY } }
}

/** The refusal, unless the operator has asked for an empty group 0. */
export const noRoot = ({ id }: Holdings, shards: ShardMap): Observable<never> => {
  const holders = Object.entries(groupIn(shards, rootGroup)!.replicas).flatMap(([machine, stage]) => (stage === 'Member' ? [machine] : []))
  return refuse(
    storageError(
      'WrongIdentity',
      `${id} has no replica of group 0, which has all keys without a shard of their own. Nothing was done. Recover from a machine that has ` +
        `one (${holders.join(', ')}), or restore a backup. With --without-root (\`withoutRoot\`), group 0 begins with the users and no keys.`,
    ),
  )
}

/** The entries after the log of the map that put group 0 on this machine. */
export const mapCommands = (id: string, { shards, ...logEnd }: StoredMap): ReadonlyArray<Uint8Array> => {
  const { toldAt, refounded } = groupIn(shards, rootGroup)!
  // The map hears no leader on a stale machine, and this replica is a new one.
  const discarded =
    refounded === undefined ? [] : [mapSlice.reported({ _tag: 'Discarded', group: rootGroup, machine: id, term: refounded.term })]
  const settled = mapSlice.reported({ _tag: 'Settled', group: rootGroup, leader: id, ...toldAt, members: [id], epoch: shards.epoch })
  return reduceOffline(new RootReducer(mapStore.slices), logEnd, [...discarded, settled])
}
