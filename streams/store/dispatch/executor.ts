import {
  type BehaviorSubject,
  concatMap,
  defer,
  EMPTY,
  first,
  map,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  take,
  tap,
} from 'rxjs'
import { bytesOfEntry, isReduce, type LoggedReduce, reduceEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { supports } from '../../../src/store/format/formats.js'
import type { ReplicaState, StoreResult } from '../../../src/store/log/replica.js'
import { isPaused } from '../../../src/store/versions/rollout.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { Proposal } from '../../raft/sinks/proposal.js'

/** The result of an entry. `mayBeApplied`: an earlier try may have been executed too. */
export interface Executed<R = StoreResult> {
  readonly result: R
  readonly mayBeApplied: boolean
}

/** Is called with false while no log can have the entry, and with true before it is sent. */
export type Track = (mayBeApplied: boolean) => void

/** `isRetry`: another server may have sent it to a leader before. */
export type SentBatch = LoggedReduce & { readonly isRetry?: boolean }

/** Brings an entry or a batch into the log, and emits its result once. */
export type Execute<Entry = StoreEntry | SentBatch> = (entry: Entry, track?: Track) => Observable<Executed>

/** Between two tries, while there is no leader. */
export const retryMs = 50

/** Proposes until the log has answered. */
export const untilAnswered = (propose: () => Proposal<StoreResult>, scheduler: SchedulerLike, track?: Track): Observable<Executed> =>
  defer(() => {
    let mayBeApplied = false
    return defer(() => {
      track?.(true)
      return propose()
    }).pipe(
      mergeMap((event) => {
        if (event._tag === 'Applied') return of({ result: event.result, mayBeApplied })
        mayBeApplied ||= event._tag === 'Indeterminate'
        return EMPTY
      }),
      tap({ complete: () => track?.(mayBeApplied) }),
      repeatAfter(retryMs, scheduler),
      take(1),
    )
  })

export interface ExecutorOptions {
  readonly propose: (entry: Uint8Array) => Proposal<StoreResult>
  /** Sends a batch to the leader, which reduces it. */
  readonly submit: Execute<SentBatch>
  readonly store$: BehaviorSubject<ReplicaState>
  readonly scheduler: SchedulerLike
}

export const executor = ({ propose, submit, store$, scheduler }: ExecutorOptions): Execute => {
  const wallNow = wallNowOf(scheduler)
  /** Up to format 3 the batch itself is the entry. Before that format, a retry with another time was another batch. */
  const entryOf = (batch: SentBatch): Uint8Array =>
    bytesOfEntry({ ...reduceEntry(batch), ...(supports(store$.value, 'now') && { now: Math.floor(wallNow()) }) })
  const unpaused$ = store$.pipe(first((replica) => !isPaused(replica)))

  /** Such an entry may meet a migration, or the next format. Then its batch is sent again. */
  const sending = (batch: SentBatch, track?: Track): Observable<Executed> =>
    supports(store$.value, 'changes')
      ? submit(batch, track)
      : untilAnswered(() => propose(entryOf(batch)), scheduler, track).pipe(
          concatMap((executed) => (['Paused', 'Stale'].includes(executed.result._tag) ? again(batch, executed, track) : of(executed))),
        )
  const again = (batch: SentBatch, { mayBeApplied: before }: Executed, track?: Track): Observable<Executed> => {
    track?.(before)
    return unpaused$.pipe(
      concatMap(() => sending(batch, (now) => track?.(before || now))),
      map(({ result, mayBeApplied }) => ({ result, mayBeApplied: before || mayBeApplied })),
    )
  }
  return (entry, track) => (isReduce(entry) ? sending(entry, track) : untilAnswered(() => propose(bytesOfEntry(entry)), scheduler, track))
}
