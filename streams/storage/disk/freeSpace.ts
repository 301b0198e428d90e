import { catchError, concatMap, finalize, type MonoTypeOperatorFunction, type Observable, race, retry, take, throwError } from 'rxjs'
import { doubled } from '../../../src/doubled.js'
import { isFull } from './errors.js'
import { type Notify, notifyOfWait } from './notice.js'

/**
 * How a write waits on a full disk. The operator's notice names `path`. A write of a snapshot, beside which the log
 * goes on, says in `meanwhile` what happens until there is space.
 */
export type WaitForSpace = <A>(path: string, meanwhile?: string) => MonoTypeOperatorFunction<A>

/** On a full disk, a write is tried again after this time. */
export const writeAgainMs = 1_000

/**
 * A snapshot is large, so each try doubles the time to the next. It waits about as long as the disk has been full: what
 * comes after it, such as a leader's newer snapshot, waits too.
 */
export const snapshotAgainMs = (tries: number): number => doubled(tries, { min: writeAgainMs, max: 30_000 })

/**
 * Does a write again, as a whole, until the disk has space for it. So a full disk is like a disk that hangs: the server
 * acknowledges nothing that is not written, and goes on by itself when there is space. Any other error ends it, and so
 * does `closing$`. `again` says how long to wait after so many tries.
 *
 *   write     -#   -#   -|     #: no space
 *   again       ---i ---i
 *   notify     f               f: Full
 */
export const waitingForSpace =
  (notify: Notify, again: (tries: number) => Observable<unknown>, closing$: Observable<unknown>): WaitForSpace =>
  (path, meanwhile) =>
  (write$) => {
    const pauseAfter = (error: unknown, tries: number): Observable<unknown> => {
      const failed$ = throwError(() => error)
      return isFull(error) ? race(again(tries), closing$.pipe(concatMap(() => failed$))).pipe(take(1)) : failed$
    }
    return write$.pipe(
      catchError((first: unknown) => {
        if (!isFull(first)) throw first
        const endWait = notifyOfWait(notify, meanwhile === undefined ? 'DiskFull' : 'NoRoomForSnapshot', sentence(path, meanwhile))
        const retried$ = write$.pipe(retry({ delay: (error: unknown, tries) => pauseAfter(error, tries + 1) }))
        return pauseAfter(first, 1).pipe(
          concatMap(() => retried$),
          finalize(endWait),
        )
      }),
    )
  }

const sentence = (path: string, meanwhile = 'this server may fail to store entries and votes'): string =>
  `No space is left to write ${path}. Make room on that disk. Until then ${meanwhile}; then it goes on by itself.`
