import { type BehaviorSubject, concatMap, first, map, Observable, of, type SchedulerLike, timer } from 'rxjs'
import { encodeEntry, isReduce, type LoggedReduce, reduceEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { supports } from '../../../src/store/format/formats.js'
import type { ReplicaState, StoreResult } from '../../../src/store/log/replica.js'
import { isPaused } from '../../../src/store/versions/rollout.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { Proposal, ProposalEvent } from '../../raft/sinks/proposal.js'

/** The result of an entry. `mayBeApplied`: an earlier try may have been executed too. */
export interface ExecutionResult<R = StoreResult> {
  readonly result: R
  readonly mayBeApplied: boolean
}

/** Gets true before each attempt, and false when it is certain that no log has the entry. */
export type OnAttempt = (mayBeApplied: boolean) => void

/** `isRetry`: another server may have sent it to a leader before. */
export type SentBatch = LoggedReduce & { readonly isRetry?: boolean }

/** Brings an entry or a batch into the log, and emits its result once. */
export type Execute<Entry = StoreEntry | SentBatch> = (entry: Entry, onAttempt?: OnAttempt) => Observable<ExecutionResult>

/** The pause between two attempts, while there is no leader. */
export const retryMs = 50

/** Proposes again after each failure, until the entry is applied here. Emits its result once. */
export const proposeUntilApplied = (
  propose: () => Proposal<StoreResult>,
  scheduler: SchedulerLike,
  onAttempt?: OnAttempt,
): Observable<ExecutionResult> =>
  new Observable((subscriber) => {
    let mayBeApplied = false
    const attempt = (): void => {
      onAttempt?.(true)
      subscriber.add(propose().subscribe(onEvent))
    }
    const onEvent = (event: ProposalEvent<StoreResult>): void => {
      if (event._tag === 'Appended' || event._tag === 'Committed') return
      if (event._tag === 'Applied') {
        subscriber.next({ result: event.result, mayBeApplied })
        return subscriber.complete()
      }
      mayBeApplied ||= event._tag === 'Indeterminate'
      onAttempt?.(mayBeApplied)
      const retried$ = timer(retryMs, scheduler).pipe(map(attempt))
      subscriber.add(retried$.subscribe({ error: (error: unknown) => subscriber.error(error) }))
    }
    attempt()
  })

export interface ExecutorOptions {
  readonly propose: (entry: Uint8Array) => Proposal<StoreResult>
  /** Sends a batch to the leader, which reduces it. */
  readonly submit: Execute<SentBatch>
  readonly store$: BehaviorSubject<ReplicaState>
  readonly scheduler: SchedulerLike
}

/**
 * Makes the function that gets entries into the log. From format 4 on, a batch goes to the leader's reducers.
 * Everything else is proposed as it is.
 */
export const createExecutor = ({ propose, submit, store$, scheduler }: ExecutorOptions): Execute => {
  const wallNow = wallNowOf(scheduler)
  /** Up to format 3 the batch itself is the entry. Before that format, a retry with another time was another batch. */
  const entryOf = (batch: SentBatch): Uint8Array =>
    encodeEntry({ ...reduceEntry(batch), ...(supports(store$.value, 'now') && { now: Math.floor(wallNow()) }) })
  const unpaused$ = store$.pipe(first((replica) => !isPaused(replica)))

  /** Such an entry may meet a migration, or the next format. Then its batch is sent again. */
  const sendBatch = (batch: SentBatch, onAttempt?: OnAttempt): Observable<ExecutionResult> =>
    supports(store$.value, 'changes')
      ? submit(batch, onAttempt)
      : proposeUntilApplied(() => propose(entryOf(batch)), scheduler, onAttempt).pipe(
          concatMap((executed) =>
            ['Paused', 'Stale'].includes(executed.result._tag) ? resendBatch(batch, executed, onAttempt) : of(executed),
          ),
        )
  const resendBatch = (batch: SentBatch, { mayBeApplied: before }: ExecutionResult, onAttempt?: OnAttempt): Observable<ExecutionResult> => {
    onAttempt?.(before)
    return unpaused$.pipe(
      concatMap(() => sendBatch(batch, (now) => onAttempt?.(before || now))),
      map(({ result, mayBeApplied }) => ({ result, mayBeApplied: before || mayBeApplied })),
    )
  }
  return (entry, onAttempt) =>
    isReduce(entry) ? sendBatch(entry, onAttempt) : proposeUntilApplied(() => propose(encodeEntry(entry)), scheduler, onAttempt)
}
