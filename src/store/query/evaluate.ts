import * as either from '../../either.js'
import { InvalidOption } from '../../options/invalidOption.js'
import { type QueryRefused, refused } from './results.js'
import { unawaited } from '../values/ignoreRejection.js'
import { withCloneAdvice } from '../values/cloneAdvice.js'
import type { Compute } from './computationCache.js'
import type { AnyQuery, QueryContext } from './query.js'
import type { Run } from './tracking.js'

/** A query with arguments that fit its schema. Equal questions have equal keys. */
export interface Question {
  readonly key: string
  readonly name: string
  readonly query: AnyQuery
  readonly args: unknown
}

/** A user with certain rights. The revision rises when the program may have changed them in place. */
export interface Asker {
  readonly key: string
  readonly user: unknown
  readonly revision: number
}

export interface Answering {
  readonly compute: Compute
  readonly asker: Asker
  readonly version: number
  /** Gets what a function of the query has thrown, and returns the sentence for the one who asks. */
  readonly onError: (name: string, error: unknown) => string
  /** Calls a function of the query, and may note how long it takes. */
  readonly timed?: <T>(what: string, call: () => T) => T
}

export const questionOf = (key: string, name: string, query: AnyQuery, input: unknown): either.Either<QueryRefused, Question> => {
  const args = query.parse(input)
  return either.isLeft(args)
    ? either.left(refused('Invalid', `${name}: ${args.left}`))
    : either.right({ key, name, query, args: args.right })
}

/** Null if the user may have the result. */
export const refusalOf = (question: Question, answering: Answering): QueryRefused | null => {
  const { name, query, args } = question
  const { allow } = query
  if (allow === undefined) return null
  const verdict = sharedRun('allow', question, answering, (run, context) => {
    const given: unknown = unawaited(allow(run.tracked(), args, context))
    if (typeof given === 'object' && given !== null) throw new TypeError('`allow` must return true, false or a string, not a promise.')
    return given
  })
  if (either.isLeft(verdict)) return verdict.left
  if (verdict.right === true) return null
  return refused('Denied', typeof verdict.right === 'string' && verdict.right !== '' ? verdict.right : `${name}: this user may not see it`)
}

/** The value of a run that needs a user, where one for all users was tried. */
const isPersonal = Symbol('isPersonal')

/**
 * Runs a function of a query once for all users. If it reads the user, that run is given up, and each user gets one.
 */
export const sharedRun = <T>(
  kind: 'allow' | 'select',
  { key, name }: Question,
  { compute, asker, version, onError, timed = (_, call) => call() }: Answering,
  work: (run: Run, context: QueryContext<unknown>) => T,
): either.Either<QueryRefused, T> => {
  const failure = failureOf(name, onError)
  const attempt = (run: Run, context: QueryContext<unknown>): T => timed(`\`${kind}\` of the query ${name}`, () => work(run, context))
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
    return tried.readsUser ? isPersonal : either.mapLeft(failure)(outcome)
  })
  if (common !== isPersonal) return common
  const personal = (run: Run): either.Either<QueryRefused, T> => either.tryCatch(() => attempt(run, { version, user: asker.user }), failure)
  return compute(`${kind} ${asker.key} ${key}`, personal, asker.revision)
}

/** A cursor comes from the one who asks, so a wrong one is no failure of the query. */
export const failureOf =
  (name: string, onError: Answering['onError']) =>
  (error: unknown): QueryRefused =>
    error instanceof InvalidOption && error.option === 'after'
      ? refused('Invalid', `${name}: ${error.message}`)
      : refused('Failed', onError(name, withCloneAdvice(error)))

/** The value of a query. It may be `undefined` as a whole. */
export const valueIn = (run: Run, returned: unknown): unknown =>
  returned === undefined ? undefined : run.plain(unawaited(returned), 'query')
