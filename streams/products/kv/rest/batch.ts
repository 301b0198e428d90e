import type { ServerResponse } from 'node:http'
import { either } from 'fp-ts'
import { absurd } from '../../../../src/absurd.js'
import type { BadBytes } from '../../../../src/products/kv/bytes.js'
import { inNameOf } from '../../../../src/products/kv/requestCodec.js'
import { decodeRequests, encodeReplies, repliesInPieces } from '../batchCodec.js'
import { type KvReply, sizeOfReply, overBudget } from '../reply.js'
import type { BatchOutcome } from '../gateway/gateway.js'
import { type Body, type HttpAnswer, problem } from '../../../base/http/answer.js'
import { misdirected, outcomeUnknown } from './refused.js'
import { readBody } from '../../../base/http/body.js'
import { badRequest } from './execute.js'
import { consistencyIn } from './consistency.js'
import type { HttpContext } from './httpContext.js'
import { parameters } from '../url.js'
import { refusedInBatch, userIn } from './rights.js'
import { reply } from '../../../base/http/send.js'
import type { Route } from './route.js'
import { chunkBytes } from '../../../base/http/chunks.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/**
 * Many commands in one request, for our own client. The client knows all servers. So a server that does not lead
 * answers with the leader's name, and does not forward. Every server answers stale reads.
 */
export const onBatch: Route['answer'] = ({ context, req, res, query }) => {
  const { options, gateway, buffered } = context
  const { answerTimeoutMs, maxBatch, maxBatchBytes: maxBytes, maxBufferedBytes } = options
  const answer = (answered: HttpAnswer): void => reply(context, res, answered)
  const asked = either.chain(({ consistency }: { readonly consistency?: string }) => consistencyIn(consistency))(
    parameters(query, ['consistency']),
  )
  if (either.isLeft(asked)) return answer(badRequest(asked.left))
  const how = { consistency: asked.right }

  const run = (body: Buffer): void => {
    const requests = decodeRequests(body, maxBatch)
    if (either.isLeft(requests)) return answer(badBatch(requests.left))
    const refusal = refusedInBatch(context, req, requests.right)
    if (refusal !== null) return answer(refusal)
    const { user } = userIn(context, req)
    const named = requests.right.map((request) => inNameOf(request, user))
    subscribeFor(res, gateway.batch(named, answerTimeoutMs, how), (outcome) => answer(answerOf(context, res, outcome)))
  }
  // A batch may be long: refuse it before it is read.
  subscribeFor(res, gateway.notLeader(how), (notLeader) => {
    if (notLeader === null) readBody(req, res, { maxBytes, maxBufferedBytes, buffered }, run, answer)
    else answer(misdirected(notLeader, context.addresses))
  })
}

const badBatch = ({ at, reason }: BadBytes): HttpAnswer =>
  problem(400, 'BadBatch', `The batch ends to make sense at byte ${at}: ${reason}.`)

const answerOf = (context: HttpContext, res: ServerResponse, outcome: BatchOutcome): HttpAnswer => {
  switch (outcome._tag) {
    case 'Replied':
      return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body: bodyOf(context, res, outcome.replies) }
    case 'NotLeader':
      return misdirected(outcome, context.addresses)
    case 'Indeterminate':
      return outcomeUnknown()
    default:
      return absurd(outcome)
  }
}

/** Sends short replies at once. Long ones go in chunks if there is memory for them, otherwise without their values. */
const bodyOf = ({ answerBudget }: HttpContext, res: ServerResponse, replies: ReadonlyArray<KvReply>): Body => {
  const holds = replies.reduce((bytes, one) => bytes + sizeOfReply(one), 0)
  if (holds <= chunkBytes) return encodeReplies(replies)
  const release = answerBudget.take(holds)
  if (release === null) return encodeReplies(replies.map((one) => overBudget(one, 'maxAnswerBytes')))
  res.once('close', release)
  return { _tag: 'Chunked', holds: 0, chunks: repliesInPieces(replies, chunkBytes) }
}
