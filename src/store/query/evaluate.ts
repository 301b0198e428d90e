import * as either from '../../either.js'
import { InvalidOption } from '../../options/invalidOption.js'
import { type QueryRefused, refuseQuery } from './results.js'
import { ignoreRejection } from '../values/ignoreRejection.js'
import { withCloneAdvice } from '../values/cloneAdvice.js'
import type { Compute } from './computationCache.js'
import type { AnyQuery, QueryContext } from './query.js'
import type { TrackedRun } from './tracking.js'

/* Runs the functions of a query, `allow` and `select`, through the cache that all its subscribers share. */

/** A query with validated arguments. The same query with equal arguments has the same `key`. */
export interface ParsedQuery {
  readonly key: string
  readonly name: string
  readonly query: AnyQuery
  readonly args: unknown
}

/** The user for whom a query runs. A higher `revision` invalidates the cached runs that have read the user. */
export interface Principal {
  readonly key: string
  readonly user: unknown
  readonly revision: number
}

/** The context in which the functions of a query run. */
export interface Evaluation {
  readonly compute: Compute
  readonly principal: Principal
  readonly version: number
  /** Gets what a function of the query has thrown, and returns the message for the subscriber. */
  readonly onError: (name: string, error: unknown) => string
  /** Calls a function of the query, and may note how long it takes. */
  readonly timed?: <T>(what: string, call: () => T) => T
}

export const parseQuery = (key: string, name: string, query: AnyQuery, input: unknown): either.Either<QueryRefused, ParsedQuery> => {
  const args = query.parse(input)
  return either.isLeft(args)
    ? either.left(refuseQuery('Invalid', `${name}: ${args.left}`))
    : either.right({ key, name, query, args: args.right })
}

/** Runs `allow`. Returns the refusal, or null if the user may see the result. */
export const authorizeQuery = (parsed: ParsedQuery, evaluation: Evaluation): QueryRefused | null => {
  const { name, query, args } = parsed
  const { allow } = query
  if (allow === undefined) return null
  const verdict = runShared('allow', parsed, evaluation, (run, context) => {
    const given: unknown = ignoreRejection(allow(run.tracked(), args, context))
    if (typeof given === 'object' && given !== null) throw new TypeError('`allow` must return true, false or a string, not a promise.')
    return given
  })
  if (either.isLeft(verdict)) return verdict.left
  if (verdict.right === true) return null
  return refuseQuery(
    'Denied',
    typeof verdict.right === 'string' && verdict.right !== '' ? verdict.right : `${name}: this user may not see it`,
  )
}

/** Cached in place of a shared value if the function has read `user`. */
const dependsOnUser = Symbol('isPersonal')

/**
 * Runs a function of a query once for all users. If it reads the user, that run is given up, and each user gets one.
 */
export const runShared = <T>(
  kind: 'allow' | 'select',
  { key, name }: ParsedQuery,
  { compute, principal, version, onError, timed = (_, call) => call() }: Evaluation,
  work: (run: TrackedRun, context: QueryContext<unknown>) => T,
): either.Either<QueryRefused, T> => {
  const failure = errorToRefusal(name, onError)
  const attempt = (run: TrackedRun, context: QueryContext<unknown>): T =>
    timed(`\`${kind}\` of the query ${name}`, () => work(run, context))
  const common = compute(`${kind} ${key}`, (run) => {
    const tried = { readsUser: false }
    const context = {
      version,
      get user(): never {
        tried.readsUser = true
        throw new Error('This run is for all users.')
      },
    }
    const outcome = either.tryCatch(
      () => attempt(run, context),
      (error) => error,
    )
    return tried.readsUser ? dependsOnUser : either.mapLeft(failure)(outcome)
  })
  if (common !== dependsOnUser) return common
  const personal = (run: TrackedRun): either.Either<QueryRefused, T> =>
    either.tryCatch(() => attempt(run, { version, user: principal.user }), failure)
  return compute(`${kind} ${principal.key} ${key}`, personal, principal.revision)
}

/** Turns an exception into a refusal. A bad cursor is the caller's mistake, so it is `Invalid`, and is not reported. */
export const errorToRefusal =
  (name: string, onError: Evaluation['onError']) =>
  (error: unknown): QueryRefused =>
    error instanceof InvalidOption && error.option === 'after'
      ? refuseQuery('Invalid', `${name}: ${error.message}`)
      : refuseQuery('Failed', onError(name, withCloneAdvice(error)))

/** The value that `select` has returned, without tracking proxies. It may be `undefined`. */
export const unwrapValue = (run: TrackedRun, returned: unknown): unknown =>
  returned === undefined ? undefined : run.unwrap(ignoreRejection(returned), 'query')
