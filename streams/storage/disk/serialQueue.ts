import { AsyncSubject, defer, type Observable } from 'rxjs'

/** Does `work` after all earlier work of this row, and emits its result. Acts when it is called. */
export type SerialQueue = <A>(work: () => Observable<A>) => Observable<A>

/**
 * Rows of work. Within a row, each piece begins when the one before it is done; the rows run side by side. The first
 * failure fails all work that has not begun, in every row. So nothing more is written after a failed write or sync.
 *
 *   a row      a---b--#
 *   another    c-------- d#    d never begins
 */
export const serialQueues = (): (() => SerialQueue) => {
  let failed: { readonly error: unknown } | null = null
  return () => {
    /** The first one is in flight. */
    const row: (() => void)[] = []
    const ended = (): void => {
      row.shift()
      row[0]?.()
    }
    return <A>(work: () => Observable<A>) => {
      const done$ = new AsyncSubject<A>()
      const error = (error: unknown): void => {
        failed ??= { error }
        done$.error(error)
        ended()
      }
      const complete = (): void => {
        done$.complete()
        ended()
      }
      const begin = (): void => {
        if (failed === null) defer(work).subscribe({ next: (value) => done$.next(value), error, complete })
        else error(failed.error)
      }
      if (row.push(begin) === 1) begin()
      return done$
    }
  }
}
