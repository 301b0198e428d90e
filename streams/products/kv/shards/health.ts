import { from, mergeMap, type Observable, pairwise, startWith } from 'rxjs'
import { groupIn, noMap } from '../../../../src/products/kv/shards/map.js'
import { lacksMajority } from '../../../../src/products/kv/shards/waits.js'
import { present } from '../../../base/rx/present.js'
import type { KvServer } from '../server/kvServer.js'
import type { ShardedServer } from './shardedServer.js'

/* A machine is its groups: what holds for a server without shards holds here for each replica. */

/** Emits the server of each replica on a machine: those that it has, and then each new one. */
export const eachServer = ({ servers$ }: Pick<ShardedServer, 'servers$'>): Observable<KvServer> =>
  servers$.pipe(
    startWith(new Map<number, KvServer>()),
    pairwise(),
    mergeMap(([before, after]) => from([...after.values()].filter((one) => before.get(one.group) !== one))),
  )

/** Why a replica has stopped, such as a damaged log; null if it runs, or was stopped on purpose. */
export const failureOf = ({ raft }: Pick<KvServer, 'raft'>): string | null => {
  const reason = present(raft.stopped$)
  return reason !== null && 'message' in reason ? reason.message : null
}

/** True if a group has a leader, as its replica on this machine knows, or else the map. */
export const isLed = (machine: Pick<ShardedServer, 'server' | 'map$'>, group: number): boolean => {
  const server = machine.server(group)
  if (server !== undefined) return failureOf(server) === null && present(server.raft.leader$) !== null
  const shards = present(machine.map$) ?? noMap
  const known = groupIn(shards, group)
  return known !== undefined && known.leader !== null && !lacksMajority(shards, known)
}

/** The machines whose disks are nearly full, as any of these replicas knows. */
export const alarmsOf = (servers: ReadonlyArray<Pick<KvServer, 'store'>>): ReadonlyArray<string> =>
  [...new Set(servers.flatMap((server) => server.store().alarms))].sort()
