import type { IncomingMessage } from 'node:http'
import { either } from 'fp-ts'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { AuthRefusal, RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { refusalForRoot } from '../../../../src/products/kv/auth/rights.js'
import type { Auth } from '../../../../src/products/kv/auth/state.js'
import { decodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { type Denial, denialOfUnknown, rightsFor } from '../auth/access.js'
import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { refused, uncertified, unproven } from './refused.js'
import type { HttpContext } from './httpContext.js'
import type { Route } from './route.js'

/** The refusal of a connection that lacks the proof which the port asks for; null if there is none. */
export const refusedCaller = ({ isCertified, isUnproven, users }: HttpContext, { socket }: IncomingMessage): HttpAnswer | null => {
  if (!isCertified(socket)) return uncertified
  return isUnproven(socket, users) ? unproven : null
}

/**
 * The refusal of a request because of its user; null if there is none. While the store has users, they alone count. The
 * store itself then looks at the commands.
 */
export const refusedByRights = (context: HttpContext, req: IncomingMessage, route: Route): HttpAnswer | null => {
  const { access, users } = context
  const { right } = route
  const auth = users.auth()
  if (right !== null && auth.isEnabled) {
    const user = users.userOf(tokenIn(req))
    if (user === undefined || user === 'InvalidToken') return answerTo(denialOfUnknown(tokenIn(req)))
    const reason = right === 'operate' || route.path === '/v1/backup' ? refusalForRoot(auth, user) : null
    return reason === null ? null : refused({ _tag: 'AuthRefused', reason })
  }
  return right === null ? null : answerTo(access.denial(tokenIn(req), right === 'Identity' ? null : right))
}

/**
 * The refusal of a client that wants to know the users and roles; null if it may. While users are enabled in the store,
 * `refusalOf` decides, otherwise the right to operate.
 */
export const refusedToManage = (
  { access, users }: HttpContext,
  req: IncomingMessage,
  refusalOf: (auth: Auth) => AuthRefusal | null,
): HttpAnswer | null => {
  const auth = users.auth()
  if (!auth.isEnabled) return answerTo(access.denial(tokenIn(req), 'operate'))
  const reason = refusalOf(auth)
  return reason === null ? null : refused({ _tag: 'AuthRefused', reason })
}

/** The refusal of commands because of their user; null if there is none. */
export const refusedCommands = (context: HttpContext, req: IncomingMessage, commands: ReadonlyArray<KvCommand>): HttpAnswer | null => {
  const { access, users } = context
  if (access.isOpen || users.auth().isEnabled) return null
  const denials = [...new Set(commands.flatMap(rightsFor))].map((right) => access.denial(tokenIn(req), right))
  return answerTo(denials.find((denial) => denial !== null) ?? null)
}

/** The refusal of a batch because of its commands. A request that cannot be read needs no right: it does nothing. */
export const refusedInBatch = (context: HttpContext, req: IncomingMessage, requests: ReadonlyArray<Uint8Array>): HttpAnswer | null => {
  if (context.access.isOpen) return null
  const commands = requests.map(decodeRequest).flatMap((read) => (either.isRight(read) ? [read.right.command] : []))
  return refusedCommands(context, req, commands)
}

/** The user of the store that a request comes from. Nothing, if the store has no users. */
export const userIn = ({ users }: HttpContext, req: IncomingMessage): { readonly user?: RequestUser } => {
  const user = users.userOf(tokenIn(req))
  return user === undefined || user === 'InvalidToken' ? {} : { user }
}

export const tokenIn = ({ headers: { authorization = '' } }: IncomingMessage): string | null =>
  /^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? null

export const answerTo = (denial: Denial | null): HttpAnswer | null => {
  if (denial === null) return null
  return denial._tag === 'Forbidden'
    ? problem(403, 'Forbidden', denial.message)
    : problem(401, 'Unauthenticated', denial.message, { 'www-authenticate': 'Bearer' })
}
