import { defer, EMPTY, mergeMap, type Observable, of, type SchedulerLike, take, tap } from 'rxjs'
import { repeatAfter } from '../base/rx/repeating.js'
import type { Proposal } from '../raft/sinks/proposal.js'
import { utf8 } from '../raft/wire/codec.js'
import type { StoreResult } from './replica.js'

/** The result of an entry. `isUnsure`: an earlier try may have been executed too. */
export interface Executed<R = StoreResult> {
  readonly result: R
  readonly isUnsure: boolean
}

/**
 * Proposes an entry, given as text, and emits the answer once. `track` is called with false while no log can have the
 * entry, and with true before it is sent again.
 */
export type Execute<R = StoreResult> = (entry: string, track?: (mayBeApplied: boolean) => void) => Observable<Executed<R>>

/** Between two tries, while there is no leader. */
export const retryMs = 50

/** Proposes an entry until the log has answered. `stamp` gives the text of each try. */
export const executor =
  (propose: (command: Uint8Array) => Proposal<StoreResult>, scheduler: SchedulerLike, stamp = (entry: string) => entry): Execute =>
  (entry, track) =>
    defer(() => {
      let isUnsure = false
      return defer(() => {
        track?.(true)
        return propose(utf8.encode(stamp(entry)))
      }).pipe(
        mergeMap((event) => {
          if (event._tag === 'Applied') return of({ result: event.result, isUnsure })
          isUnsure ||= event._tag === 'Indeterminate'
          return EMPTY
        }),
        tap({ complete: () => track?.(isUnsure) }),
        repeatAfter(retryMs, scheduler),
        take(1),
      )
    })
