import { either, function as F } from 'fp-ts'
import type * as t from 'io-ts'
import { concat, defer, filter, firstValueFrom, map, type Observable, of, tap, timeout } from 'rxjs'
import { signalIn, type WaitOptions } from '../../../../base/abort.js'
import { list, orNull, text, whole } from '../../../../../src/options/checks.js'
import { checked } from '../../../../../src/options/given.js'
import { checkCredentials, type Credentials } from '../../../../base/tls/credentials.js'
import { failingOnAbort } from '../asking.js'
import { ClientError, type ClientFailure, indeterminate, malformed, unavailable } from '../outcome.js'
import { refusalOfUser } from '../../json/refusals.js'
import { Connector, originOf } from '../../../../base/http/connector.js'
import { denialIn, Problem } from '../../json/problem.js'
import { exchange, type Exchange } from '../../../../base/http/exchange.js'
import { AuthChanged, AuthStatus, Roles, Token, Users } from '../../json/userAnswers.js'
import type { UserChange } from './userChange.js'
import { jsonIn } from '../../json/txn.js'

/* eslint-disable @typescript-eslint/unified-signatures -- a callback has only the last signature */

/**
 * The options of `httpUsers`.
 *
 * @example
 * import { readFileSync } from 'node:fs'
 *
 * const tls = { ca: readFileSync('ca.pem', 'utf8') }
 * httpUsers({ endpoints: ['https://10.0.0.1:7401'], tls, token: 'f1a7c1e0b9d24d6e', timeoutMs: 5_000 })
 */
export interface HttpUsersOptions {
  /** The servers: `http://host:port` or `https://host:port`. They are asked in this order. */
  readonly endpoints: ReadonlyArray<string>
  /**
   * The certificates for `https` endpoints, as with `httpTransport`. Default: the authorities that the system trusts,
   * and no certificate of the client.
   */
  readonly tls?: Partial<Credentials>
  /** The token of the user who asks. Default null. */
  readonly token?: string | null
  /** The time limit for a request. Default 10,000. */
  readonly timeoutMs?: number
}

/** The users and roles of a store. All methods reject with a `ClientError`. */
export interface HttpUsers {
  /** Changes users or roles, once. `revision` rises with each change. */
  change(change: UserChange, options?: WaitOptions): Promise<t.TypeOf<typeof AuthChanged>>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  change(change: UserChange): Promise<t.TypeOf<typeof AuthChanged>>
  /** All users, in the order of their names. */
  users(options?: WaitOptions): Promise<t.TypeOf<typeof Users>['users']>
  /** All roles, in the order of their names. */
  roles(options?: WaitOptions): Promise<t.TypeOf<typeof Roles>['roles']>
  /** True if every request needs a user. */
  isEnabled(options?: WaitOptions): Promise<boolean>
  /** A token for `httpTransport`, `fetchTransport` and `httpUsers`. It ends after a day, or with the password. */
  logIn(name: string, password: string, options?: WaitOptions): Promise<string>
}

const defaults = { tls: {}, token: null, timeoutMs: 10_000 }

/** The lists may be long: the store bounds them. */
const maxAnswerBytes = 64 << 20

interface Question<A> {
  readonly path: string
  /** Left out: it only reads. */
  readonly body?: object
  /** True if it must not be done twice. */
  readonly isChange?: boolean
  readonly answer: t.Type<A, unknown>
}

/** Null: nothing was done there, and another server may answer. */
type Verdict<A> = either.Either<ClientFailure, A> | null

/**
 * Manages the users and roles of a store over HTTP. Nothing is sent before the first call. Throws `InvalidOption`.
 *
 * @example
 * import { createClient } from 'rxraft/kv'
 *
 * const endpoints = ['http://127.0.0.1:7401', 'http://127.0.0.1:7402']
 * const users = httpUsers({ endpoints })
 * await users.change({ type: 'addUser', name: 'root', password: 'secret' })
 * await users.change({ type: 'grantRole', user: 'root', role: 'root' })
 * await users.change({ type: 'enable' })
 * const token = await users.logIn('root', 'secret')
 * createClient({ transport: httpTransport({ token }), endpoints })
 */
export const httpUsers = (options: HttpUsersOptions): HttpUsers => {
  const resolved = checked(options, defaults, {
    endpoints: list(text),
    tls: (name, value) => checkCredentials(name, value, []),
    token: orNull(text),
    timeoutMs: whole(),
  })
  const { endpoints, tls, token, timeoutMs } = resolved
  const connector = new Connector({}, tls, token)

  const ask = async <A>({ path, body, isChange = false, answer }: Question<A>, how?: WaitOptions): Promise<A> => {
    const signal = signalIn(how)
    const mayBeApplied = isChange && signal?.aborted !== true
    const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body))
    const request = { method: body === undefined ? 'GET' : 'POST', path, headers: { 'content-type': 'application/json' }, body: bytes }
    let why: string | null = null
    const attempts = endpoints.map((endpoint): Observable<Verdict<A>> =>
      exchange(connector, originOf(endpoint), request, maxAnswerBytes).pipe(
        tap((exchanged) => (why = exchanged._tag === 'Responded' ? why : exchanged.message)),
        map((exchanged) => verdictOf(exchanged, answer, isChange)),
      ),
    )
    const late = (): ClientFailure => (isChange ? indeterminate(`no answer came within ${timeoutMs} ms`) : unavailable(timeoutMs, why))
    return firstValueFrom(
      concat(
        ...attempts,
        defer(() => of(either.left(unavailable(timeoutMs, why)))),
      ).pipe(
        filter((verdict) => verdict !== null),
        timeout({ first: timeoutMs, with: () => of(either.left(late())) }),
        map(
          either.getOrElse((failure): A => {
            throw new ClientError(failure)
          }),
        ),
        failingOnAbort(signal, () => mayBeApplied),
      ),
    )
  }

  return {
    change: (change, how?: WaitOptions) => ask({ path: '/v1/auth', body: change, isChange: true, answer: AuthChanged }, how),
    users: async (how) => (await ask({ path: '/v1/users', answer: Users }, how)).users,
    roles: async (how) => (await ask({ path: '/v1/roles', answer: Roles }, how)).roles,
    isEnabled: async (how) => (await ask({ path: '/v1/auth', answer: AuthStatus }, how)).enabled,
    logIn: async (name, password, how) => (await ask({ path: '/v1/login', body: { name, password }, answer: Token }, how)).token,
  }
}

const verdictOf = <A>(exchanged: Exchange, answer: t.Type<A, unknown>, isChange: boolean): Verdict<A> => {
  if (exchanged._tag === 'NeverSent') return null
  if (exchanged._tag === 'Lost') return isChange ? either.left(indeterminate(exchanged.message)) : null
  const { status, body } = exchanged
  if (status === 503) return null
  if (status !== 200) return either.left(failureIn(status, body))
  return F.pipe(
    jsonIn(body),
    either.fromOption(() => null),
    either.chainW((json: unknown) => answer.decode(json)),
    either.mapLeft(() => malformed('the answer is not understood: check that this is the HTTP port, and that the versions of rxraft fit')),
  )
}

/** The refusal in an answer. */
const failureIn = (status: number, body: Buffer): ClientFailure => {
  const denied = denialIn(status, body.toString())
  if (denied !== null) return { _tag: 'Denied', message: denied }
  const json = jsonIn(body)
  if (json._tag === 'None' || !Problem.is(json.value)) return malformed(`the server answered with status ${status}`)
  const { tag, message } = json.value.error
  if (tag === 'Indeterminate') return { _tag: 'Indeterminate', message }
  return { _tag: 'Refused', refusal: refusalOfUser(tag) ?? { _tag: 'Malformed', reason: message }, message }
}
