import { defaultIfEmpty, filter, firstValueFrom, map, merge, type Observable } from 'rxjs'
import { BrandedError } from '../../../../src/brandedError.js'
import { text } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { canonicalize, queryKey, type QueryRefused, type QueryResult } from '../../../../src/products/store/query/results.js'
import { findFlaw } from '../../../../src/values/plain.js'
import { type Aborted, aborted, type Signal, whenAborted } from '../../../base/abort.js'
import { stopped, type Stopped } from '../../../sinks/stopped.js'

/**
 * The error that `query` rejects with. `reason` says why there is no value.
 *
 * @example
 * const isDenied = (error: unknown) => error instanceof QueryError && error.reason._tag === 'Refused' && error.reason.reason === 'Denied'
 */
export class QueryError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.QueryError'
  override readonly name = 'QueryError'
  /** A query changes nothing. */
  readonly mayBeApplied = false
  /** True if the same query can succeed later, or at another server. */
  readonly mayRepeat: boolean

  constructor(
    readonly reason: QueryRefused | Aborted | Stopped,
    options?: { readonly cause?: unknown },
  ) {
    super(reason._tag === 'Refused' ? reason.message : `${reason._tag}: the query has no answer.`, options)
    this.mayRepeat = reason._tag !== 'Refused' || reason.reason === 'TooMany'
  }
}

/** The first value that is live. */
export const firstLiveValue = <T>(result$: Observable<QueryResult<T>>, signal?: Signal): Promise<T> => {
  const aborted$ = whenAborted(signal).pipe(
    map((cause) => {
      throw new QueryError(aborted, { cause })
    }),
  )
  const value$ = result$.pipe(
    filter((result) => result._tag === 'Live' || result._tag === 'Refused'),
    defaultIfEmpty(stopped),
    map((result) => {
      if (result._tag !== 'Live') throw new QueryError(result)
      return result.value
    }),
  )
  return firstValueFrom(merge(aborted$, value$))
}

/** The key of a query that a program asks for. Throws `InvalidOption`. */
export const validQueryKey = (name: string, args: unknown): string => {
  text('name', name)
  const flaw = args === undefined ? null : findFlaw(canonicalize(args), 'args')
  if (flaw !== null) throw new InvalidOption(flaw.path, `is ${flaw.what}, and the arguments of a query must be JSON`)
  return queryKey(name, args)
}
