import { combineLatest, concat, defer, first, mergeMap, NEVER, type Observable } from 'rxjs'
import { editionOf } from '../../../../src/products/kv/auth/state.js'
import type { Key } from '../../../../src/products/service/key.js'
import { areUsersTaken } from '../../../../src/products/kv/shards/duties.js'
import { groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type KvServer, type KvServerOptions, kvServerOver } from '../server/kvServer.js'
import type { OtherGroups } from '../server/shardLeases.js'
import { createWiredRaft } from '../../../server/createRaft.js'
import { boundingUsers } from './users.js'

/* The key/value servers of a sharded store, and what they need of the map. */

type GroupOptions = KvServerOptions & { readonly group: number; readonly maxCommandBytes: number }

/** The server of group 0. It answers a change of users when that counts in all groups. */
export const rootServer = (options: GroupOptions, map$: Observable<ShardMap>, others: OtherGroups): KvServer => {
  // If this machine stops before, the change times out as `Indeterminate`.
  const usersTaken = (edition: number): Observable<unknown> => concat(map$, NEVER).pipe(first((shards) => areUsersTaken(shards, edition)))
  const server: KvServer = kvServerOver(
    (given, wiring) => boundingUsers(createWiredRaft(given, wiring), () => server.store(), options.maxCommandBytes),
    options,
    { usersTaken, others },
  )
  return server
}

/** The server of any other group. */
export const shardServer = (options: GroupOptions, map$: Observable<ShardMap>, others: OtherGroups): KvServer => {
  const server: KvServer = kvServerOver(createWiredRaft, options, { prefix$: defer(() => keysOf(options.group, map$, server)), others })
  return server
}

/** Emits the keys of a group when its parent has given them up, and when the group has the users. */
const keysOf = (group: number, map$: Observable<ShardMap>, { store$ }: Pick<KvServer, 'store$'>): Observable<Key> =>
  combineLatest([map$, store$]).pipe(
    mergeMap(([shards, { auth }]) => {
      const one = groupIn(shards, group)
      const hasUsers = shards.users !== undefined && shards.users.edition <= editionOf(auth)
      return one === undefined || one.keys === 'Wanted' || !hasUsers ? [] : [one.prefix]
    }),
  )
