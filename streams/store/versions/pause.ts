import { concatMap, filter, type Observable, of, take } from 'rxjs'
import { isPaused } from '../../../src/store/log/rollout.js'
import type { Execute, Executed } from '../dispatch/executor.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'

/** `execute`, which sends a batch that has met a migration again when that has ended. */
export const outlastingPauses =
  (execute: Execute, store$: Observable<ReplicaState>): Execute =>
  (entry, track) => {
    const attempt = (before: boolean): Observable<Executed> =>
      execute(entry, (now) => track?.(before || now)).pipe(
        concatMap((executed) => {
          const mayBeApplied = before || executed.mayBeApplied
          if (executed.result._tag !== 'Paused') return of({ ...executed, mayBeApplied })
          track?.(mayBeApplied)
          return store$.pipe(
            filter((replica) => !isPaused(replica)),
            take(1),
            concatMap(() => attempt(mayBeApplied)),
          )
        }),
      )
    return attempt(false)
  }
