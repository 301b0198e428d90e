import { map, type MonoTypeOperatorFunction, type Observable, race, retry, throwError } from 'rxjs'
import { isFull } from './errors.js'
import type { Notify } from './notice.js'

/** How a write waits on a full disk. The operator's notice names `path`, and what happens until there is space. */
export type WaitForSpace = <A>(path: string, meanwhile?: string) => MonoTypeOperatorFunction<A>

/** On a full disk, a write is tried again after this time. */
export const writeAgainMs = 1_000

/**
 * A snapshot is large, so each try doubles the time to the next. It waits about as long as the disk has been full: what
 * comes after it, such as a leader's newer snapshot, waits too.
 */
export const snapshotAgainMs = (tries: number): number => Math.min(writeAgainMs * 2 ** (tries - 1), 30_000)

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
  (path, meanwhile = 'this server acknowledges nothing and gives no vote') =>
    retry({
      delay: (error: unknown, tries) => {
        if (!isFull(error)) return throwError(() => error)
        if (tries === 1) notify({ _tag: 'Full', message: sentence(path, meanwhile) })
        const stopped$ = closing$.pipe(
          map((): never => {
            throw error
          }),
        )
        return race(again(tries), stopped$)
      },
    })

const sentence = (path: string, meanwhile: string): string =>
  `No space is left to write ${path}. Make room on that disk. Until then ${meanwhile}; then it goes on by itself.`
