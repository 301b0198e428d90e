import { either } from 'fp-ts'
import { combineLatest, distinctUntilChanged, map, type Observable, of, switchMap } from 'rxjs'
import { isBinary } from '../../../../src/products/kv/shards/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { namesIn, without } from '../../../../src/options/names.js'
import { known } from '../../../../src/options/given.js'
import { prefixOf } from '../prefix.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { type EtcdListening, kvEtcd } from './kvEtcd.js'
import { etcdChecks, type KvEtcdOptions } from './options.js'

/** The options of `shardEtcd`: those of `kvEtcd`, and the shard. */
export interface ShardEtcdOptions extends Omit<KvEtcdOptions, 'server'> {
  /** This machine's part of the sharded store, from `createShardedServer`. */
  readonly groups: ShardedServer
  /** The boundary that the shard has. The empty text is group 0. */
  readonly prefix: string
}

/**
 * Serves one shard to clients of etcd, as a whole etcd: with revisions, watches, leases and members of its own, and for
 * any key. It listens while this machine has a replica of the shard, and emits the address each time. Null: it has
 * none, and clients go on to another machine. Throws `InvalidOption`.
 *
 * @example
 * import type { ShardedServer } from 'rxraft/kv'
 *
 * // kube-apiserver --etcd-servers-overrides=/events#http://127.0.0.1:2381
 * const eventsOf = (groups: ShardedServer) => shardEtcd({ groups, prefix: '/registry/events/', port: 2381 }).subscribe()
 */
export const shardEtcd = (given: ShardEtcdOptions): Observable<EtcdListening | null> => {
  const { groups, prefix, ...options } = known(given, ['groups', 'prefix', ...without(namesIn(etcdChecks()), ['server'])])
  const utf8 = prefixOf(prefix)
  if (either.isLeft(utf8)) throw new InvalidOption('prefix', `cannot be used: ${utf8.left}`)
  // Release 131b461f took a text as Latin-1. Such a shard has what clients wrote to this port, so it comes first.
  const prefixes = isBinary(prefix) ? [prefix, utf8.right] : [utf8.right]
  return combineLatest([groups.map$, groups.servers$]).pipe(
    map(([shards, servers]) => {
      const [shard] = prefixes.flatMap((wanted) => shards.groups.filter((one) => one.prefix === wanted))
      return shard && servers.get(shard.group)
    }),
    distinctUntilChanged(),
    switchMap((server) => (server === undefined ? of(null) : kvEtcd({ ...options, server }))),
  )
}
