import { filter, map, type Observable, ReplaySubject, take } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'

/**
 * Emits once the server has applied all that it knew to be committed at its start, and replays that. It needs no
 * leader. Call it before the start. It completes without a value if the server stops earlier.
 */
export const whenReplayed = (state$: Observable<Server>): Observable<null> => {
  const replayed$ = new ReplaySubject<null>(1)
  let known: number | undefined
  state$
    .pipe(
      filter(({ commitIndex, lastApplied }) => lastApplied >= (known ??= commitIndex)),
      take(1),
      map(() => null),
    )
    .subscribe(replayed$)
  return replayed$
}
