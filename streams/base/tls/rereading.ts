import type { either } from 'fp-ts'
import { defer, distinctUntilChanged, EMPTY, exhaustMap, mergeMap, type Observable, of, type SchedulerLike, throwError, timer } from 'rxjs'

export interface Rereading {
  readonly everyMs: number
  /** Called once for each change that cannot be used. */
  readonly onTrouble: (message: string) => void
  readonly scheduler: SchedulerLike
}

/**
 * Reads again and again, and emits what it finds: at the beginning and after each change. It leaves out what cannot be
 * used (a left, with a sentence). If that is so at the beginning, it fails with `{ _tag, message }`.
 */
export const rereading = <A>(
  read: () => Promise<either.Either<string, A>>,
  _tag: string,
  { everyMs, onTrouble, scheduler }: Rereading,
): Observable<A> =>
  timer(0, everyMs, scheduler).pipe(
    exhaustMap(() => defer(read)),
    distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)),
    mergeMap((found, i) => {
      if (found._tag === 'Right') return of(found.right)
      if (i === 0) return throwError((): unknown => ({ _tag, message: found.left }))
      onTrouble(`${found.left} What was there before stays in use.`)
      return EMPTY
    }),
  )
