import { catchError, defer, mergeMap, type Observable, of, retry, takeUntil, throwError, timer } from 'rxjs'
import { refusedByMap } from '../../streams/products/kv/rest/shards.js'
import type { ShardedServer } from '../../streams/products/kv/shards/shardedServer.js'
import { stepText } from '../view/stepText.js'

const retryMs = 1_000

/**
 * Makes the shard for a prefix of `--shards`, and asks again while the outcome is unknown. Emits a sentence if it waits
 * for long, or is refused.
 */
export const firstShard = (machine: Pick<ShardedServer, 'divide' | 'raft'>, prefix: string): Observable<string> => {
  const name = JSON.stringify(prefix)
  const isUnknown = (error: unknown): boolean => refusedByMap(error)._tag === 'Indeterminate'
  return defer(() => machine.divide(Buffer.from(prefix))).pipe(
    mergeMap((step) => (step._tag === 'Waiting' ? [`The shard for ${name} is not complete yet: ${stepText(step)}.`] : [])),
    retry({ delay: (error: unknown) => (isUnknown(error) ? timer(retryMs) : throwError(() => error)) }),
    catchError((error: unknown) => {
      const failure = refusedByMap(error)
      return of(`${name} gets no shard. ${'message' in failure ? failure.message : ''}`)
    }),
    takeUntil(machine.raft.stopped$),
  )
}
