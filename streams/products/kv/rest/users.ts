import { either } from 'fp-ts'
import { map, mergeMap, type Observable, of } from 'rxjs'
import { refusalForRoot } from '../../../../src/products/kv/auth/rights.js'
import type { Auth } from '../../../../src/products/kv/auth/state.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { isAnswer, type KvResult } from '../../../../src/products/kv/result.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { logIn, type NoToken } from '../auth/logIn.js'
import { hashOf } from '../auth/passwords.js'
import { keyOfName } from '../text.js'
import { type HttpAnswer, json, overloaded, problem } from '../../../base/http/answer.js'
import { refused } from './refused.js'
import { readBody } from '../../../base/http/body.js'
import { badRequest, execute } from './execute.js'
import type { HttpContext } from './httpContext.js'
import { answerOfOther } from './outcome.js'
import { parameters } from '../url.js'
import { refusedToManage, userIn } from './rights.js'
import { reply } from '../../../base/http/send.js'
import type { Asked, Route } from './route.js'
import { changeIn, jsonOfRoles, jsonOfUsers, loginIn } from '../json/users.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/* The users and roles in the store: their list, their changes, and the tokens that users get for their passwords. */

/** The users and roles, with every change that was acknowledged before. */
const authNow = ({ gateway, options, users }: HttpContext): Observable<either.Either<HttpAnswer, Auth>> =>
  gateway
    .members(options.answerTimeoutMs)
    .pipe(map((outcome) => (outcome._tag === 'Listed' ? either.right(users.auth()) : either.left(answerOfOther(outcome)))))

/** True if users are enabled. Everyone may know. */
export const authStatus = ({ context }: Asked): Observable<HttpAnswer> =>
  authNow(context).pipe(
    map((known) => (either.isLeft(known) ? known.left : json(200, { enabled: known.right.isEnabled, revision: known.right.revision }))),
  )

/** All users or roles, or the one whose `name` the query has. A user may see itself and its own roles. */
export const listAuth =
  (what: 'users' | 'roles') =>
  ({ context, req, query }: Asked): Observable<HttpAnswer> => {
    const asked = parameters(query, ['name'])
    if (either.isLeft(asked)) return of(badRequest(asked.left))
    const { name } = asked.right
    return authNow(context).pipe(
      map((known) => {
        if (either.isLeft(known)) return known.left
        const auth = known.right
        const { user } = userIn(context, req)
        const isOwn =
          user !== undefined &&
          name !== undefined &&
          (what === 'users' ? user.name === name : auth.users.get(user.name)?.roles.includes(name))
        const refusal = isOwn === true ? null : refusedToManage(context, req, (all) => refusalForRoot(all, user))
        if (refusal !== null) return refusal
        if (name !== undefined && !auth[what].has(name))
          return refused({ _tag: 'AuthRefused', reason: what === 'users' ? 'UserNotFound' : 'RoleNotFound' })
        const all = what === 'users' ? jsonOfUsers(auth) : jsonOfRoles(auth)
        return json(200, { [what]: name === undefined ? all : all.filter((one) => keyOfName(one.name) === name) })
      }),
    )
  }

/** A change of users and roles. A server that passes it on hashes the password in vain. */
export const onChangeAuth: Route['answer'] = ({ context, req, res }) => {
  const { options, buffered } = context
  const answer = (answered: HttpAnswer): void => reply(context, res, answered)
  const run = (body: Buffer): void => {
    const asked = changeIn(body)
    if (either.isLeft(asked)) return answer(badRequest(asked.left))
    const { password, change } = asked.right
    const executeWith = (hash: Uint8Array | null): void =>
      execute(context, req, res, { caller: anonymous, command: { _tag: 'ChangeAuth', change: change(hash) }, render: changeAnswer })
    if (password === null) return executeWith(null)
    subscribeFor(res, hashOf(password), (hash) => (hash === null ? answer(busy) : executeWith(hash)))
  }
  readBody(req, res, { maxBytes: options.maxBodyBytes, maxBufferedBytes: options.maxBufferedBytes, buffered }, run, answer)
}

const busy = overloaded('the number of passwords that wait')

const changeAnswer = (result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  if (result._tag !== 'AuthChanged') throw new TypeError(`A change of users was answered with ${result._tag}.`)
  return json(200, { revision: result.authRevision })
}

/** A token for a name and a password. */
export const onLogIn: Route['answer'] = ({ context, req, res }) => {
  const { options, buffered, users } = context
  const { scheduler, tokenTtlMs } = options
  const run = (body: Buffer): void => {
    const login = loginIn(body)
    if (either.isLeft(login)) return reply(context, res, badRequest(login.left))
    const expiresAt = (): number => wallNowOf(scheduler)() + tokenTtlMs
    const token$ = logIn(() => ({ auth: users.auth() }), login.right, expiresAt).pipe(
      map((token) => (either.isLeft(token) ? withoutToken(token.left) : json(200, { token: token.right }))),
    )
    const answer$ = authNow(context).pipe(mergeMap((known) => (either.isLeft(known) ? of(known.left) : token$)))
    subscribeFor(res, answer$, (answer) => reply(context, res, answer))
  }
  const refuse = (answer: HttpAnswer): void => reply(context, res, answer)
  readBody(req, res, { maxBytes: options.maxBodyBytes, maxBufferedBytes: options.maxBufferedBytes, buffered }, run, refuse)
}

export const withoutToken = (reason: NoToken): HttpAnswer => {
  if (reason === 'TooManyRequests') return busy
  return reason === 'AuthNotEnabled'
    ? problem(409, 'AuthNotEnabled', 'Users are not enabled in the store, so there are no tokens: ask without one.')
    : problem(401, 'Unauthenticated', 'There is no user with this name and password: check both.', { 'www-authenticate': 'Bearer' })
}
