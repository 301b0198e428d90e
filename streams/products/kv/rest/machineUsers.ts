import { distinctUntilChanged, filter, map } from 'rxjs'
import { noAuth } from '../../../../src/products/kv/auth/state.js'
import { present } from '../../../base/rx/present.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { authIn } from '../shards/users.js'
import type { WithUsers } from '../auth/storeUsers.js'

/**
 * The users as the map of a sharded store has them. Each machine has the map, so this says who may operate a machine,
 * whatever groups it has. They count as read when group 0 has reported them.
 */
export const machineUsers = ({ map$, raft }: Pick<ShardedServer, 'map$' | 'raft'>): WithUsers => {
  let known = { edition: 0, auth: noAuth }
  const store = (): typeof known => {
    const users = present(map$)?.users
    if (users !== undefined && users.edition !== known.edition) known = { edition: users.edition, auth: authIn(users) }
    return known
  }
  return {
    store,
    store$: map$.pipe(map(store), distinctUntilChanged()),
    raft: { read$: (read) => raft.read$(read).pipe(filter(() => present(map$)?.users !== undefined)) },
  }
}
