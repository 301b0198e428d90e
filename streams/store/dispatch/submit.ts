import { defer, EMPTY, map, merge, Observable, of, type SchedulerLike, type Subscriber, switchMap, take, tap } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { type BatchKey, hashOfBatch, textOfRequest } from '../../../src/store/log/entry.js'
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
  /** The first wait for an entry. Each next one is twice as long, three times. */
  readonly silenceMs: number
  readonly scheduler: SchedulerLike
}

/**
 * Sends a batch to the leader until the log has an entry for it, and emits its result. It is sent again to each new
 * leader, after a snapshot, and after a silence. The session sees to it that only one of these tries counts.
 *
 *   leader   --1-------2----
 *   batch    a--------------
 *   sent     --a---a---a----
 *   log      -------------A-
 */
export const submitter = ({ route$, restored$, result$, send, silenceMs, scheduler }: SubmitOptions): Execute<SentBatch> => {
  const resultOf = resultsByBatch(result$)
  return (batch, track) =>
    defer(() => {
      const hash = hashOfBatch(batch)
      let firstTerm: number | null = null
      // This replica sees every entry of the batch, and the first one answers. Only a snapshot can hide one.
      let mayBeApplied = false
      const sending = ({ leader, term }: Route): Observable<never> => {
        let tries = 0
        return defer(() => {
          firstTerm ??= term
          track?.(true)
          send(leader, textOfRequest({ ...batch, hash, isRetry: batch.isRetry === true || term !== firstTerm }))
          return EMPTY
        }).pipe(repeatAfter(() => silenceMs << Math.min(tries++, 3), scheduler))
      }
      const again$ = restored$.pipe(tap(() => (mayBeApplied ||= firstTerm !== null)))
      const tries$ = merge(again$, of(null)).pipe(
        switchMap(() => route$),
        tap((route) => route === null && firstTerm === null && track?.(false)),
        switchMap((route) => (route === null ? EMPTY : sending(route))),
      )
      return merge(resultOf({ ...batch, hash }), tries$).pipe(
        take(1),
        map((result) => ({ result, mayBeApplied })),
      )
    })
}

const nameOf = ({ session, serial, hash }: BatchKey): string => `${session} ${serial} ${hash}`

/** A filter for each batch would cost as much as there are pages. */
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
