import { either } from 'fp-ts'
import { InvalidOption } from '../../../options/invalidOption.js'
import { type QueryRefused, refuseQuery } from './results.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { withCloneAdvice } from '../../../values/cloneAdvice.js'
import { type Compute, tickMs } from './computationCache.js'
import { ResultTooLarge } from './limits.js'
import type { AnyQuery, RunContext } from './query.js'
import type { TrackedRun } from './tracking.js'
import { isInstance } from '../../../thrown.js'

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
  readonly now: number
  /** When the subscriber has asked for the query. */
  readonly askedAt: number
  /** Gets what a function of the query has thrown, and returns the message for the subscriber. */
  readonly onError: (name: string, error: unknown) => string
  readonly guard?: Guard
}

/** Calls a function of a query, and may end or refuse that run. `key` is that of its computation. */
export type Guard = <T>(what: string, key: string, run: TrackedRun, call: () => T) => T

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
  { compute, principal, version, now, askedAt, onError, guard = (_what, _key, _run, call) => call() }: Evaluation,
  work: (run: TrackedRun, context: RunContext) => T,
): either.Either<QueryRefused, T> => {
  const failure = errorToRefusal(name, onError)
  // `allow` may have read what nothing tracks, such as `Date.now()`. So no one gets an old verdict.
  const maxAgeMs = kind === 'allow' ? Math.min(tickMs, Math.abs(now - askedAt)) : Infinity
  const attempt = (run: TrackedRun, whose: string, readUser: () => unknown): T =>
    guard(`\`${kind}\` of the query ${name}`, `${kind} ${whose} ${key}`, run, () =>
      work(
        run,
        contextOf(version, readUser, () => run.readClock(now)),
      ),
    )
  const forAll = (run: TrackedRun): either.Either<QueryRefused, T> | typeof dependsOnUser => {
    const tried = { readsUser: false }
    const giveUp = (): never => {
      tried.readsUser = true
      throw new Error('This run is for all users.')
    }
    const outcome = either.tryCatch(
      () => attempt(run, '', giveUp),
      (error) => error,
    )
    return tried.readsUser ? dependsOnUser : either.mapLeft(failure)(outcome)
  }
  const common = compute(`${kind} ${key}`, forAll, 0, maxAgeMs)
  if (common !== dependsOnUser) return common
  const personal = (run: TrackedRun): either.Either<QueryRefused, T> =>
    either.tryCatch(() => attempt(run, principal.key, () => principal.user), failure)
  return compute(`${kind} ${principal.key} ${key}`, personal, principal.revision, maxAgeMs)
}

/** A context that shows when the user or the clock is read. */
export const contextOf = (version: number, readUser: () => unknown, readClock: () => number): RunContext => ({
  version,
  get user() {
    return readUser()
  },
  get now() {
    return readClock()
  },
})

/** Turns an exception into a refusal. A bad cursor is the caller's mistake, so it is `Invalid`, and is not reported. */
export const errorToRefusal =
  (name: string, onError: Evaluation['onError']) =>
  (error: unknown): QueryRefused => {
    if (isInstance(error, ResultTooLarge)) return refuseQuery('TooLarge', `${name}: ${error.message}`)
    if (isInstance(error, InvalidOption) && error.option === 'after') return refuseQuery('Invalid', `${name}: ${error.message}`)
    return refuseQuery('Failed', onError(name, withCloneAdvice(error)))
  }

/** The value that `select` has returned, without tracking proxies. It may be `undefined`. */
export const unwrapValue = (run: TrackedRun, returned: unknown): unknown =>
  returned === undefined ? undefined : run.unwrap(ignoreRejection(returned), 'query')
