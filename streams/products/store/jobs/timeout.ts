import { defer, finalize, map, type Observable, type SchedulerLike, takeUntil, tap, timer } from 'rxjs'
import type { HostSignal } from '../../../base/abort.js'

/** Runs work, and fails if it takes longer than `timeoutMs`. Its signal is aborted unless the work completes. */
export const withTimeout = <T>(work: (signal: HostSignal) => Observable<T>, timeoutMs: number, scheduler: SchedulerLike): Observable<T> =>
  defer(() => {
    const controller = new AbortController()
    let isDone = false
    const overdue$ = timer(timeoutMs, scheduler).pipe(
      map(() => {
        throw new Error(`The work took longer than timeoutMs, ${timeoutMs}.`)
      }),
    )
    return defer(() => work(controller.signal)).pipe(
      tap({ complete: () => (isDone = true) }),
      takeUntil(overdue$),
      finalize(() => isDone || controller.abort()),
    )
  })
