import type { IncomingMessage, ServerResponse } from 'node:http'
import { either } from 'fp-ts'
import type { Observable } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { historyOf } from './caller.js'
import type { Consistency } from './consistency.js'
import type { HttpContext, Routed } from './httpContext.js'
import { answerOf } from './outcome.js'
import type { BadText } from '../url.js'
import { misdirected } from './refused.js'
import { tokenIn, userIn } from './rights.js'
import { reply } from '../../../base/http/send.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

export const badRequest = (sentence: BadText): HttpAnswer => problem(400, 'BadRequest', sentence)

/** Executes a command of the store, here or at the leader, and answers. */
export const execute = (
  context: HttpContext,
  req: IncomingMessage,
  res: ServerResponse,
  asked: {
    readonly caller: Caller
    readonly command: KvCommand
    readonly consistency?: Consistency
    readonly render: (result: KvResult) => HttpAnswer
  },
): void => {
  const { caller, command, consistency = 'linearizable', render } = asked
  const { answerTimeoutMs: timeoutMs } = context.options
  const named = historyOf(req.headers)
  if (either.isLeft(named)) return reply(context, res, badRequest(named.left))
  const request = { ...named.right, ...userIn(context, req), caller, command }
  const outcome$: Observable<Routed> = (context.router ?? context.gateway).execute({ request, token: tokenIn(req), consistency, timeoutMs })
  subscribeFor(res, outcome$, (outcome) =>
    reply(context, res, outcome._tag === 'NotLeader' ? misdirected(outcome, context.addresses) : answerOf(outcome, render)),
  )
}
