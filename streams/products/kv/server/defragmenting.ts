import { catchError, defer, type Observable, of } from 'rxjs'
import type { KvStateParts } from './state.js'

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
