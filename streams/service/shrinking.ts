import { catchError, first, from, mergeMap, type Observable, type ObservableInput, of } from 'rxjs'
import type { LogIndex } from '../../src/raft/ids.js'
import type { Raft } from '../raft/server/contract/raftServer.js'
import type { Snapshot } from '../raft/storage/storage.js'

/**
 * Replaces the log by a snapshot of the present store. That frees the disk space of what was deleted and compacted.
 * Emits once when it is done, or when the server has stopped.
 */
export const shrinking = (
  raft: Pick<Raft, 'state$' | 'snapshot'>,
  snapshot: (lastApplied: LogIndex) => ObservableInput<Snapshot>,
): Observable<unknown> => {
  const idle$ = raft.state$.pipe(first(({ snapshots }) => snapshots.taking === null && snapshots.receiving === null, null))
  return idle$.pipe(
    mergeMap((server) => {
      if (server === null) return of(null)
      return from(snapshot(server.lastApplied)).pipe(
        mergeMap(({ index, data }) => {
          // If another snapshot has begun meanwhile, it is as new as this one.
          raft.snapshot(index, data)
          return idle$
        }),
        catchError(() => of(null)), // A server that cannot write its state stops by itself.
      )
    }),
  )
}
