import {
  defer,
  EMPTY,
  filter,
  finalize,
  firstValueFrom,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  take,
  throwError,
} from 'rxjs'
import { aborted, signalIn, type WaitOptions, whenAborted } from '../../base/abort.js'
import { fn } from '../../../src/options/checks.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { ReadError, type ReadEvent } from '../../raft/sinks/reading.js'
import { stopped } from '../../raft/sinks/stopped.js'
import { retryMs } from '../dispatch/executor.js'

/** Reads that see every command that any server had acknowledged when they began (thesis §6.4). */
export interface LinearizableReads<S> {
  /**
   * Resolves with a part of the state, by default with all of it. Any server can answer. Without a leader it waits, as
   * a command does. Rejects with a `ReadError` if the server stops, `maxReads` reads wait, or the signal is aborted.
   */
  read<T = S>(select?: (state: S) => T, options?: WaitOptions): Promise<T>
  /** The same as a cold stream: subscribing begins a read, and unsubscribing ends it. */
  read$<T = S>(select?: (state: S) => T): Observable<T>
}

interface Parts<S> {
  readonly raft: { readonly readIndex: () => Observable<ReadEvent<unknown>> }
  /** Null while this server must not serve its state. */
  readonly state: () => S | null
  readonly scheduler: SchedulerLike
  readonly maxReads: number
}

export const linearizableReads = <S>({ raft, state, scheduler, maxReads }: Parts<S>): LinearizableReads<S> => {
  let waiting = 0
  const state$ = defer(() => raft.readIndex()).pipe(
    mergeMap((event) => {
      if (event._tag === 'NotLeader') return EMPTY
      if (event._tag !== 'Read') throw new ReadError(event)
      const now = state()
      if (now === null) throw new ReadError(stopped)
      return of(now)
    }),
    repeatAfter(retryMs, scheduler),
    take(1),
  )
  const read$ = <T>(select: (state: S) => T = (all) => all as unknown as T): Observable<T> => {
    fn('select', select)
    return defer(() => (++waiting > maxReads ? failing({ _tag: 'Overloaded', limit: 'maxReads' }) : state$)).pipe(
      finalize(() => waiting--),
      map((now) => select(now)),
    )
  }
  return {
    read$,
    read: async (select, options) =>
      firstValueFrom(merge(whenAborted(signalIn(options)).pipe(mergeMap((cause) => failing(aborted, { cause }))), read$(select))),
  }
}

/** Emits once, when this server has all that was committed at the subscription (thesis §6.4). */
export const fresh = ({ readIndex, scheduler }: Parts<unknown>['raft'] & { readonly scheduler: SchedulerLike }): Observable<unknown> =>
  defer(readIndex).pipe(
    filter(({ _tag }) => _tag === 'Read'),
    repeatAfter(retryMs, scheduler),
    take(1),
  )

const failing = (...args: ConstructorParameters<typeof ReadError>): Observable<never> => throwError(() => new ReadError(...args))
