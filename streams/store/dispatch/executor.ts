import { defer, EMPTY, mergeMap, type Observable, of, type SchedulerLike, take, tap } from 'rxjs'
import { repeatAfter } from '../../base/rx/repeating.js'
import type { Proposal } from '../../raft/sinks/proposal.js'
import type { StoreResult } from '../../../src/store/log/replica.js'
import { bytesOfEntry, type StoreEntry } from '../../../src/store/log/entry.js'

/** The result of an entry. `mayBeApplied`: an earlier try may have been executed too. */
export interface Executed<R = StoreResult> {
  readonly result: R
  readonly mayBeApplied: boolean
}

/**
 * Proposes an entry, and emits the answer once. `track` is called with false while no log can have the
 * entry, and with true before it is sent again.
 */
export type Execute<R = StoreResult> = (entry: StoreEntry, track?: (mayBeApplied: boolean) => void) => Observable<Executed<R>>

/** Between two tries, while there is no leader. */
export const retryMs = 50

/** Proposes an entry until the log has answered. `stamp` gives the entry of each try. */
export const executor =
  (propose: (command: Uint8Array) => Proposal<StoreResult>, scheduler: SchedulerLike, stamp = (entry: StoreEntry) => entry): Execute =>
  (entry, track) =>
    defer(() => {
      let mayBeApplied = false
      return defer(() => {
        track?.(true)
        return propose(bytesOfEntry(stamp(entry)))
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
