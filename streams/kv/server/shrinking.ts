import { catchError, defer, first, from, mergeMap, type Observable, of } from 'rxjs'
import type { Raft } from '../../raft/server/createRaft.js'
import type { KvStateParts } from './state.js'

/**
 * Replaces the log by a snapshot of the present store. That frees the disk space of what was deleted and compacted.
 * Emits once when it is done, or when the server has stopped.
 */
export const shrinking = (raft: Pick<Raft, 'state$' | 'snapshot'>, snapshot: Required<KvStateParts>['snapshot']): Observable<unknown> => {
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

const slowReaders = new WeakMap<object, number>()

/**
 * Notes that a client reads the store of a server at its own pace, as for a backup, until the returned function is
 * called. A defragmentation must not end that.
 */
export const readingSlowly = ({ raft }: { readonly raft: object }): (() => void) => {
  const add = (readers: number): void => void slowReaders.set(raft, (slowReaders.get(raft) ?? 0) + readers)
  add(1)
  return () => add(-1)
}

/** Gives the free space in the files of a store back. Emits once: null, or a sentence that says why it cannot. */
export const defragmenting = (raft: object, { defragment = () => of(null) }: KvStateParts): Observable<string | null> =>
  defer(() => defragment((slowReaders.get(raft) ?? 0) > 0)).pipe(catchError(() => of('The server has stopped, and its log says why.')))
