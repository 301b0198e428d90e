import {
  type BehaviorSubject,
  concatMap,
  defer,
  EMPTY,
  filter,
  map,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  take,
  tap,
} from 'rxjs'
import { bytesOfEntry, isReduce, type LoggedReduce, reduceEntry, type StoreEntry } from '../../../src/store/log/entry.js'
import { supports } from '../../../src/store/log/formats.js'
import type { ReplicaState, StoreResult } from '../../../src/store/log/replica.js'
import { isPaused } from '../../../src/store/log/rollout.js'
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

export const executor = (options: ExecutorOptions): Execute => {
  const { propose, submit, store$, scheduler } = options
  return (entry, track) => {
    if (!isReduce(entry)) return untilAnswered(() => propose(bytesOfEntry(entry)), scheduler, track)
    return supports(store$.value, 'changes') ? submit(entry, track) : inFormerFormat(options, entry, track, false)
  }
}

/**
 * Up to format 3 the batch itself is the entry. One that has met a migration or the next format is sent again. `before`
 * is true if an earlier one of these entries may have been applied.
 */
const inFormerFormat = (options: ExecutorOptions, batch: SentBatch, track: Track | undefined, before: boolean): Observable<Executed> => {
  const { propose, submit, store$, scheduler } = options
  // An older release would take a retry with another time for another batch.
  const stamped = (): StoreEntry => ({
    ...reduceEntry(batch),
    ...(supports(store$.value, 'now') && { now: Math.floor(wallNowOf(scheduler)()) }),
  })
  const trackAll: Track = (now) => track?.(before || now)
  const tried$ = supports(store$.value, 'changes')
    ? submit(batch, trackAll)
    : untilAnswered(() => propose(bytesOfEntry(stamped())), scheduler, trackAll)
  return tried$.pipe(
    map(({ result, mayBeApplied }) => ({ result, mayBeApplied: before || mayBeApplied })),
    concatMap((executed) => {
      if (executed.result._tag !== 'Paused' && executed.result._tag !== 'Stale') return of(executed)
      track?.(executed.mayBeApplied)
      return store$.pipe(
        filter((replica) => !isPaused(replica)),
        take(1),
        concatMap(() => inFormerFormat(options, batch, track, executed.mayBeApplied)),
      )
    }),
  )
}
