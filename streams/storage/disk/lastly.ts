import { catchError, concat, defer, type MonoTypeOperatorFunction, type Observable, throwError } from 'rxjs'

/**
 * Does `cleanup` at the end of a stream. Subscribers hear of the completion or the error only after it.
 *
 *   source    a--b|        a--#
 *   cleanup       --|         --|
 *   result    a--b--|      a----#
 */
export const lastly =
  <A>(cleanup: () => Observable<never>): MonoTypeOperatorFunction<A> =>
  (source) =>
    concat(source, defer(cleanup)).pipe(
      catchError((error: unknown) =>
        concat(
          defer(cleanup),
          throwError(() => error),
        ),
      ),
    )
