import * as t from 'io-ts'
import { concatMap, defer, ignoreElements, of, take, tap } from 'rxjs'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { type Clerk, clerkOf } from '../kv/clerk.js'
import type { PeerEnd } from '../requestResponse.js'
import { GroupEnd, pauseMs } from '../service/groupEnd.js'
import { type ClerkOptions, clerkOptions } from '../service/session.js'
import { noGroups, type ShardConfig, shardOf } from './config.js'
import { makeShardCtrlerClerk } from './ctrlerClerk.js'
import type { MakeEnd } from './shardKv.js'

/**
 * Makes a clerk that asks the group of each key. It learns from the controller, `ctrlers`, which one that is. Throws
 * `InvalidOption`.
 *
 * @example
 * const ends = labNetwork({ servers: 7, scheduler, random }).ends(6) // the controller, a group of three, and this clerk
 * const clerk = makeShardKvClerk(ends.slice(0, 3), (name) => ends[Number(name)], { scheduler, random })
 * clerk.put('greeting', 'hello').subscribe(() => console.log('done'))
 */
export const makeShardKvClerk = (ctrlers: ReadonlyArray<PeerEnd>, makeEnd: MakeEnd, options: ClerkOptions = {}): Clerk => {
  const { scheduler, random } = clerkOptions(options)
  const ctrler = makeShardCtrlerClerk(ctrlers, { scheduler, random })
  let config: ShardConfig = noGroups
  /** The groups that were asked. They never change their servers. */
  const groups = new Map<number, GroupEnd<string>>()
  const groupOf = (key: string): GroupEnd<string> => {
    const gid = config.shards[shardOf(key)]!
    const group = groups.get(gid) ?? new GroupEnd((config.groups[gid] ?? []).map(makeEnd), t.string, scheduler)
    if (gid !== 0) groups.set(gid, group)
    return group
  }
  const learn = defer(() => ctrler.query()).pipe(
    tap((newest) => (config = newest)),
    ignoreElements(),
  )
  return clerkOf(random, (request) =>
    defer(() => groupOf(request.key).askOnce(request)).pipe(
      concatMap((reply) => (reply === null || reply.err === 'ErrWrongGroup' ? learn : of(reply))),
      repeatAfter(pauseMs, scheduler),
      take(1),
    ),
  )
}
