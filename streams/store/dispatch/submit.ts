import { defer, EMPTY, map, merge, Observable, of, type SchedulerLike, type Subscriber, switchMap, take, tap } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { type BatchKey, encodeRequest, hashOfBatch } from '../../../src/store/log/entry.js'
import type { BatchResult, StoreResult } from '../../../src/store/log/replica.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import type { Execute, SentBatch } from './executor.js'

/** The leader that takes batches now. */
export interface Route {
  readonly leader: NodeId
  readonly term: number
}

export interface SubmitOptions {
  /** Null while no leader is known, and during a migration. Replays the last. */
  readonly route$: Observable<Route | null>
  /** Emits when a snapshot has taken the place of entries that this replica never saw. */
  readonly restored$: Observable<unknown>
  /** The results of the entries that this replica applies. */
  readonly result$: Observable<StoreResult>
  readonly send: (leader: NodeId, text: string) => void
  /** The wait before a batch is sent to the same leader again. It doubles up to three times. */
  readonly resendMs: number
  readonly scheduler: SchedulerLike
}

/**
 * Sends a batch to the leader until the log has an entry for it, and emits its result. It is sent again to each new
 * leader, after a snapshot, and after a timeout. Its session drops the duplicates.
 *
 *   leader   --1-------2----
 *   batch    a--------------
 *   sent     --a---a---a----
 *   log      -------------A-
 */
export const createSubmitter = ({ route$, restored$, result$, send, resendMs, scheduler }: SubmitOptions): Execute<SentBatch> => {
  const resultOf = resultsByBatch(result$)
  return (batch, onAttempt) =>
    defer(() => {
      const hash = hashOfBatch(batch)
      let firstTerm: number | null = null
      // This replica sees every entry of the batch, and the first one answers. Only a snapshot can hide one.
      let mayBeApplied = false
      const sendRepeatedly = ({ leader, term }: Route): Observable<never> => {
        let tries = 0
        return defer(() => {
          firstTerm ??= term
          onAttempt?.(true)
          send(leader, encodeRequest({ ...batch, hash, isRetry: batch.isRetry === true || term !== firstTerm }))
          return EMPTY
        }).pipe(repeatAfter(() => resendMs << Math.min(tries++, 3), scheduler))
      }
      const again$ = restored$.pipe(tap(() => (mayBeApplied ||= firstTerm !== null)))
      const tries$ = merge(again$, of(null)).pipe(
        switchMap(() => route$),
        switchMap((route) => {
          if (route === null && firstTerm === null) onAttempt?.(false)
          return route === null ? EMPTY : sendRepeatedly(route)
        }),
      )
      return merge(resultOf({ ...batch, hash }), tries$).pipe(
        take(1),
        map((result) => ({ result, mayBeApplied: mayBeApplied && result._tag !== 'Refused' })),
      )
    })
}

const nameOf = ({ session, serial, hash }: BatchKey): string => `${session} ${serial} ${hash}`

/** Routes each result to those who wait for its batch. A `filter` for each would cost O(pages) per result. */
const resultsByBatch = (result$: Observable<StoreResult>): ((batch: BatchKey) => Observable<BatchResult>) => {
  const waiting = new Map<string, Set<Subscriber<BatchResult>>>()
  result$.subscribe((answered) => {
    if (answered._tag === 'Answered')
      for (const subscriber of [...(waiting.get(nameOf(answered.batch)) ?? [])]) subscriber.next(answered.result)
  })
  return (batch) =>
    new Observable((subscriber) => {
      const name = nameOf(batch)
      const all = (waiting.get(name) ?? new Set()).add(subscriber)
      waiting.set(name, all)
      return () => all.delete(subscriber) && all.size === 0 && waiting.delete(name)
    })
}
