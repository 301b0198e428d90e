import { defer, filter, firstValueFrom, map, merge, mergeMap, Observable, type SchedulerLike, take, throwError, timer } from 'rxjs'
import { aborted, signalIn, type WaitOptions, whenAborted } from '../../base/abort.js'
import { fn } from '../../../src/options/checks.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import { ReadError, type ReadEnding } from '../../sinks/reading.js'
import { stopped } from '../../sinks/stopped.js'

/** The pause between two attempts, while there is no leader. */
export const retryMs = 50

/** Reads that see every command that any server had acknowledged when they began (thesis §6.4). */
export interface LinearizableReads<S> {
  /**
   * Resolves with a part of the state, or by default all of it, including every command that was acknowledged before
   * the call. Any server or page can answer. It waits without a leader, and while a page is offline. Rejects with a
   * `ReadError` if the server or page stops, if `maxReads` reads are waiting, if the signal is aborted, or if a page's
   * server is too old to answer. A page has at most 10,000 waiting reads. It also waits while it was built for another
   * version than the active one.
   */
  read<T = S>(select?: (state: S) => T, options?: WaitOptions): Promise<T>
  /** A linearizable read as a cold stream: subscribing begins a read, and unsubscribing cancels it. */
  read$<T = S>(select?: (state: S) => T): Observable<T>
}

/** How a wait for all that is committed has ended. A page does not learn the index. */
type Waited = Exclude<ReadEnding<unknown>, { readonly _tag: 'Read' }> | { readonly _tag: 'Read' }

interface ReadOptions<S> {
  readonly readIndex: () => Observable<Waited>
  /** Null while this server must not serve its state. */
  readonly state: () => S | null
  readonly scheduler: SchedulerLike
  readonly maxReads: number
}

export const linearizableReads = <S>({ readIndex, state, scheduler, maxReads }: ReadOptions<S>): LinearizableReads<S> => {
  let waiting = 0
  /** One subscriber does it all: a pipe of operators for each read would cost more than the read itself. */
  const read$ = <T>(select: (state: S) => T = (all) => all as unknown as T): Observable<T> => {
    fn('select', select)
    return new Observable<T>((subscriber) => {
      subscriber.add(() => waiting--)
      if (++waiting > maxReads) throw new ReadError({ _tag: 'Overloaded', limit: 'maxReads' })
      const answer = (event: Waited): void => {
        if (event._tag === 'NotLeader') return
        try {
          const now = event._tag === 'Read' ? state() : null
          if (now === null) throw new ReadError(event._tag === 'Read' ? stopped : event)
          subscriber.next(select(now))
          subscriber.complete()
        } catch (error) {
          subscriber.error(error)
        }
      }
      const askLater = (): void => (subscriber.closed ? undefined : subscriber.add(timer(retryMs, scheduler).subscribe(ask)))
      const ask = (): void =>
        subscriber.add(readIndex().subscribe({ next: answer, error: (error: unknown) => subscriber.error(error), complete: askLater }))
      ask()
    })
  }
  return {
    read$,
    read: async (select, options) => {
      const signal = signalIn(options)
      if (signal === undefined) return firstValueFrom(read$(select))
      return firstValueFrom(
        merge(whenAborted(signal).pipe(mergeMap((cause) => throwError(() => new ReadError(aborted, { cause })))), read$(select)),
      )
    },
  }
}

/** Emits an index once, when this server has all that was committed at the subscription (thesis §6.4). */
export const awaitReadIndex = ({
  readIndex,
  scheduler,
}: {
  readonly readIndex: () => Observable<ReadEnding<unknown>>
  readonly scheduler: SchedulerLike
}): Observable<number> =>
  defer(readIndex).pipe(
    filter((event) => event._tag === 'Read'),
    map(({ index }) => index),
    repeatAfter(retryMs, scheduler),
    take(1),
  )
