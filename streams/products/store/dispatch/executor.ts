import { map, Observable, type SchedulerLike, timer } from 'rxjs'
import { encodeEntry, isReduce, type LoggedReduce, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import type { ReceivedBatch } from '../../../../src/products/store/lead/inflight.js'
import type { StoreResult } from '../../../../src/products/store/log/replica.js'
import type { Proposal, ProposalProgress } from '../../../sinks/proposal.js'
import { retryMs } from '../../../server/calls/linearizableReads.js'

/** The result of an entry. `mayBeApplied`: an earlier try may have been executed too. */
export interface ExecutionResult<R = StoreResult> {
  readonly result: R
  readonly mayBeApplied: boolean
}

/** Gets true before each attempt, and false when it is certain that no log has the entry. */
export type OnAttempt = (mayBeApplied: boolean) => void

/**
 * `isRetry`: another server may have sent it to a leader before. `isOfPage`: a page has dispatched it. With `term`,
 * only the leader of that term gets it.
 */
export type SentBatch = LoggedReduce & { readonly isRetry?: boolean; readonly isOfPage?: boolean; readonly term?: number } & Pick<
    ReceivedBatch,
    'preconditions'
  >

/** Brings an entry or a batch into the log, and emits its result once. */
export type Execute<Entry = StoreEntry | SentBatch> = (entry: Entry, onAttempt?: OnAttempt) => Observable<ExecutionResult>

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
      subscriber.add(propose().follow(onEvent))
    }
    const onEvent = (event: ProposalProgress<StoreResult>): void => {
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
  readonly scheduler: SchedulerLike
}

/** Makes a function that gets entries into the log. A batch goes to the leader's reducers. All else is proposed. */
export const createExecutor =
  ({ propose, submit, scheduler }: ExecutorOptions): Execute =>
  (entry, onAttempt) =>
    isReduce(entry) ? submit(entry, onAttempt) : proposeUntilApplied(() => propose(encodeEntry(entry)), scheduler, onAttempt)
