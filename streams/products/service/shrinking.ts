import { catchError, first, from, mergeMap, type Observable, type ObservableInput, of, skip } from 'rxjs'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { Snapshot } from '../../storage/storage.js'

/**
 * Replaces the log by a snapshot of the present store. That frees the disk space of what was deleted and compacted.
 * Emits once when it is done, or when the server has stopped.
 */
export const shrinking = (
  raft: Pick<Raft, 'state$' | 'snapshot'>,
  snapshot: (lastApplied: LogIndex) => ObservableInput<Snapshot>,
): Observable<unknown> => {
  const whenIdle = first(({ snapshots }: Server) => snapshots.taking === null && snapshots.receiving === null, null)
  const idle$ = raft.state$.pipe(whenIdle)
  // A snapshot that has begun meanwhile may be an older one, which has waited.
  const store = (taken: Snapshot): Observable<unknown> =>
    raft.snapshot(taken.index, taken.data)._tag === 'Busy'
      ? raft.state$.pipe(
          skip(1),
          whenIdle,
          mergeMap(() => store(taken)),
        )
      : idle$
  return idle$.pipe(
    mergeMap((server) => {
      if (server === null) return of(null)
      return from(snapshot(server.lastApplied)).pipe(
        mergeMap(store),
        catchError(() => of(null)), // A server that cannot write its state stops by itself.
      )
    }),
  )
}
