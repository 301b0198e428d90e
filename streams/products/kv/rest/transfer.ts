import { either } from 'fp-ts'
import { NodeId } from '../../../../src/raft/ids.js'
import { transferSentence } from '../../../sinks/leadershipTransfer.js'
import type { TransferOutcome } from '../gateway/transfers.js'
import { type HttpAnswer, json, problem } from '../../../base/http/answer.js'
import { refused } from './refused.js'
import { userIn } from './rights.js'
import { parameters } from '../url.js'
import { reply } from '../../../base/http/send.js'
import type { Route } from './route.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/* POST /v1/transfer: the leader hands over (thesis §3.10). */

export const onTransfer: Route['answer'] = ({ context, req, res, query }) => {
  const refuse = (sentence: string): void => reply(context, res, problem(400, 'BadRequest', sentence))
  const asked = parameters(query, ['to'])
  if (either.isLeft(asked)) return refuse(asked.left)
  const { to = null } = asked.right
  if (to !== null && !NodeId.is(to)) return refuse('to is not the name of a server: it matches [a-z0-9][a-z0-9._-]{0,63}.')
  subscribeFor(res, context.gateway.transfer({ to, user: userIn(context, req).user ?? null }), (outcome) =>
    reply(context, res, answerOf(outcome)),
  )
}

const soon = { 'retry-after': '1' }

const answerOf = (outcome: TransferOutcome): HttpAnswer => {
  const { _tag, ...details } = outcome
  switch (outcome._tag) {
    case 'Transferred':
      return json(200, details)
    case 'NotLeader':
      return problem(503, 'NoLeader', 'No leader is known here that can be asked, and nothing was done: try again soon.', soon)
    case 'NotRearranged':
      return problem(409, _tag, outcome.message)
    case 'AuthRefused':
      return refused(outcome)
    default: {
      const status = transferStatus[outcome._tag]
      return problem(status, outcome._tag, transferSentence(outcome), status === 503 ? soon : {}, details)
    }
  }
}

const transferStatus = {
  NotVoter: 400,
  LeadsAlready: 409,
  Transferring: 409,
  OtherLeader: 409,
  NoAnswer: 503,
  TimedOut: 503,
  Indeterminate: 504,
} as const
