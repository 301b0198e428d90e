import { last, map, mergeMap, type Observable, of, scan, takeWhile } from 'rxjs'
import type { Range } from '../../../../src/products/kv/command.js'
import { isSingle } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { selectAmong } from '../../../../src/products/kv/selection.js'
import { type KvAnswerOf, allPages } from '../client/asking.js'
import { execute, type EtcdContext } from './context.js'
import type { GrpcCall } from './grpc.js'

/**
 * The whole answer to a read of a range. A server gives only so many keys at once, and says that there are more.
 * Clients of etcd would take them for all. So this reads the other pages too, at the revision of the first.
 */
export const wholeRange = (
  context: EtcdContext,
  call: GrpcCall,
  command: Range,
  isSerializable: boolean,
): Observable<KvAnswerOf<'Ranged'>> => {
  const read = (query: Range, consistency: 'stale' | 'linearizable'): Observable<KvAnswerOf<'Ranged'>> =>
    execute(context, call, query, consistency) as Observable<KvAnswerOf<'Ranged'>>
  const first$ = read(command, isSerializable ? 'stale' : 'linearizable')
  // Most reads are of one key, and that needs no other page.
  if (isSingle(command.range)) return first$
  return first$.pipe(
    mergeMap((first) => {
      const { select, limit, ...query } = command
      if (!first.more || first.kvs.length >= (limit ?? Infinity)) return of(first)
      const enough = select === undefined ? (limit ?? Infinity) : Infinity
      const revision = command.revision ?? first.revision
      // The keys are selected afterwards, perhaps by their values. This server has that revision, and asks no leader.
      const page = (range: Range['range']) => read({ ...query, range, revision, limit: null, keysOnly: false, count: false }, 'stale')
      return allPages(page, command.range).pipe(
        scan((all: KeyValue[], { kvs }) => {
          for (const kv of kvs) all.push(kv)
          return all
        }, []),
        takeWhile((all) => all.length <= enough, true),
        last(),
        map((all) => ({ ...first, ...selectAmong((visit) => void all.every(visit), command) })),
      )
    }),
  )
}
