import { concatMap, filter, type Observable, of, take } from 'rxjs'
import { isPaused } from '../../../src/store/rollout.js'
import type { Execute, Executed } from '../executor.js'
import type { ReplicaState } from '../replica.js'

/** `execute`, which sends a batch that has met a migration again when that has ended. */
export const outlastingPauses =
  (execute: Execute, store$: Observable<ReplicaState>): Execute =>
  (entry, track) => {
    const attempt = (wasUnsure: boolean): Observable<Executed> =>
      execute(entry, (mayBeApplied) => track?.(wasUnsure || mayBeApplied)).pipe(
        concatMap((executed) => {
          const isUnsure = wasUnsure || executed.isUnsure
          if (executed.result._tag !== 'Paused') return of({ ...executed, isUnsure })
          track?.(isUnsure)
          return store$.pipe(
            filter((replica) => !isPaused(replica)),
            take(1),
            concatMap(() => attempt(isUnsure)),
          )
        }),
      )
    return attempt(false)
  }
