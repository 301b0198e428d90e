import { concatWith, defer, EMPTY, type MonoTypeOperatorFunction, takeWhile, throwError } from 'rxjs'
import { type KeyRange, withPrefix } from '../../../../src/products/service/key.js'
import { isWithin } from '../../../../src/products/kv/shard.js'
import { partsAt } from '../memoryTransport.js'
import { Refused } from '../router/groups.js'
import type { KvServer } from '../server/kvServer.js'
import type { Changes } from '../server/watch.js'

/**
 * A client of etcd cannot follow its keys to another group. So a watch of them fails with `Refused` after their last
 * change here, and is not silent for ever.
 */
export const untilGiven =
  (server: Pick<KvServer, 'store'>, range: KeyRange): MonoTypeOperatorFunction<Changes> =>
  (changes$) =>
    defer(() => {
      let refused: Refused | null = null
      const isHere = ({ revision, changes }: Changes): boolean => {
        const { parts = [], isBehind = false } = changes.length === 0 ? partsAt(server.store(), range, revision) : {}
        const part = isBehind ? undefined : parts.find(({ prefix }) => isWithin(range, withPrefix(prefix)))
        if (part !== undefined) refused = new Refused({ _tag: 'WrongShard', prefix: part.prefix, group: part.group })
        return part === undefined
      }
      return changes$.pipe(takeWhile(isHere, true), concatWith(defer(() => (refused === null ? EMPTY : throwError(() => refused)))))
    })
