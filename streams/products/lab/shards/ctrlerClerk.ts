import { defer, filter, map, type Observable, tap } from 'rxjs'
import { check, list, whole } from '../../../../src/options/checks.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { PeerEnd } from '../requestResponse.js'
import { GroupEnd } from '../service/groupEnd.js'
import { type ClerkOptions, clerkOptions, Session } from '../service/session.js'
import type { Stamp } from '../service/sessions.js'
import { shardConfig, type ShardConfig, shardCount } from './config.js'
import type { CtrlerCommand } from './ctrler.js'

/**
 * A client of the shard controller. Each call begins when it is subscribed to, and asks until a server answers. A clerk
 * makes one change at a time: a second one meanwhile fails with an `Error`.
 */
export interface ShardCtrlerClerk {
  /** Adds groups, and gives them their part of the shards. Emits the configuration that has them. */
  join(groups: ShardConfig['groups']): Observable<ShardConfig>
  /** Removes groups. Their shards go to the others. */
  leave(gids: ReadonlyArray<number>): Observable<ShardConfig>
  /** Gives a shard to a group that has joined. The next `join` or `leave` may move it again. */
  move(shard: number, gid: number): Observable<ShardConfig>
  /** The configuration with this number; the newest if there is none, or for -1, which is the default. */
  query(num?: number): Observable<ShardConfig>
  /** Emits the configurations from this number on, each as soon as it is there. Default: from the newest on. */
  configs(from?: number): Observable<ShardConfig>
}

/** How often one looks for a next configuration. */
export const lookEveryMs = 100

/**
 * Makes a clerk that asks the servers of a shard controller. Throws `InvalidOption`.
 *
 * @example
 * const ctrler = makeShardCtrlerClerk(labNetwork({ servers: 4, scheduler, random }).ends(3).slice(0, 3), { scheduler, random })
 * ctrler.configs().subscribe(({ num, shards }) => console.log(num, shards))
 * ctrler.join({ 100: ['a', 'b', 'c'] }).subscribe()
 */
export const makeShardCtrlerClerk = (ctrlers: ReadonlyArray<PeerEnd>, options: ClerkOptions = {}): ShardCtrlerClerk => {
  const { scheduler, random } = clerkOptions(options)
  const [servers, session] = [new GroupEnd(ctrlers, shardConfig, scheduler), new Session(random)]
  const ask = (command: CtrlerCommand): Observable<ShardConfig> => servers.ask(command).pipe(map(({ value }) => value!))
  const change = (of: (stamp: Stamp) => CtrlerCommand): Observable<ShardConfig> => session.call((stamp) => ask(of(stamp)))
  const query = (num = -1): Observable<ShardConfig> => defer(() => ask({ op: 'Query', num, ...session.stamp() }))
  return {
    join: (groups) => {
      check({ gids: Object.keys(groups).map(Number) }, { gids: list(whole()) })
      return change((stamp) => ({ op: 'Join', groups, ...stamp }))
    },
    leave: (gids) => change((stamp) => ({ op: 'Leave', gids, ...stamp })),
    move: (shard, gid) => {
      check({ shard }, { shard: whole(0, shardCount - 1) })
      return change((stamp) => ({ op: 'Move', shard, gid, ...stamp }))
    },
    query,
    configs: (from = -1) =>
      defer(() => {
        let [next, isNew] = [from, false]
        return defer(() => query(next)).pipe(
          tap(({ num }) => {
            isNew = num >= next
            if (isNew) next = num + 1
          }),
          filter(() => isNew),
          repeatAfter(() => (isNew ? 0 : lookEveryMs), scheduler),
        )
      }),
  }
}
