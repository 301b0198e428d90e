import type { AuthRefusal } from '../../../../src/products/kv/auth/commands.js'
import type { KvRefusal } from '../../../../src/products/kv/result.js'
import { type HttpAnswer, problem, soon } from '../../../base/http/answer.js'
import type { ClientAddresses } from '../../../base/http/clientAddresses.js'
import { indeterminate, type NotLeader } from '../gateway/outcome.js'
import { refusalStatus, userStatus } from '../json/refusals.js'
import { replyMessage } from '../reply.js'
import { textOfKey } from '../text.js'
import { noUsersYet } from '../auth/clientPort.js'

/* Answers for what the store refused, and for what had no answer. */

export const refused = (refusal: KvRefusal): HttpAnswer => {
  const { _tag, ...details } = refusal
  if (_tag === 'AuthRefused') return refusedUser(refusal.reason, replyMessage(refusal))
  const status = refusalStatus[_tag]
  return problem(status, _tag, replyMessage(refusal), status === 429 ? soon : {}, { ...details, ...keysAsText(refusal) })
}

const keysAsText = (refusal: KvRefusal): object => {
  if (refusal._tag === 'CrossShard') return { keys: refusal.keys.map(textOfKey) }
  return 'prefix' in refusal ? { prefix: textOfKey(refusal.prefix) } : {}
}

const refusedUser = (reason: AuthRefusal, message: string): HttpAnswer => {
  const status = userStatus[reason]
  if (status !== undefined) return problem(status, reason, message)
  if (reason === 'UserEmpty') return problem(401, 'Unauthenticated', message, { 'www-authenticate': 'Bearer' })
  return reason === 'AuthOldRevision' ? problem(503, 'AuthOldRevision', message, soon) : problem(403, 'Forbidden', message)
}

/**
 * For another server or a client of ours: both know what to do. The requests of other clients are forwarded, or wait
 * for a leader.
 */
export const misdirected = (notLeader: NotLeader, addresses: ClientAddresses): HttpAnswer => {
  const { leader } = notLeader
  const url = leader === null ? null : addresses.urlOf(leader)
  return problem(421, 'NotLeader', replyMessage(notLeader), url === null ? {} : { 'rxraft-leader': url }, { leader })
}

export const noLeader = (waitedMs: number): HttpAnswer =>
  problem(
    503,
    'NoLeader',
    `No leader was found within ${waitedMs} ms, and nothing was done: check that a majority runs, and try again.`,
    soon,
  )

/** For a server that has not read its disk yet, or that no longer runs. */
export const notRunning = (): HttpAnswer => problem(503, 'NotRunning', 'The server behind this address is starting or has stopped.', soon)

/** For a read. It changes nothing, so no doubt remains. */
export const noAnswer = (waitedMs: number): HttpAnswer =>
  problem(503, 'NoAnswer', `The read was not answered within ${waitedMs} ms: try again.`, soon)

export const outcomeUnknown = (): HttpAnswer => problem(504, indeterminate._tag, replyMessage(indeterminate))

/** In the answer to a client without a certificate, which may be another machine (groups.ts). */
export const uncertifiedHeader = 'rxraft-uncertified'

export const noSuchPath = problem(404, 'NoSuchPath', 'There is no such path: docs/kv/http.md lists those there are.')

export const noSuchGroup = (group: number): HttpAnswer =>
  problem(404, 'NoSuchPath', `There is no group ${group}: \`rxraft shards\` lists those there are.`)

export const uncertified = problem(
  403,
  'NoCertificate',
  'This server asks for a certificate that an authority of its clients has signed: show a valid one.',
  { [uncertifiedHeader]: 'true' },
)

export const unproven = problem(503, 'NoUsers', noUsersYet)
