import { either } from 'fp-ts'
import { isRead, type Txn } from '../../../../src/products/kv/command.js'
import { isAnswer, type KvResult, sizeOfResult } from '../../../../src/products/kv/result.js'
import { type HttpAnswer, jsonInPieces, overAnswerBudget } from '../../../base/http/answer.js'
import { outcomeUnknown, refused } from './refused.js'
import { readBody } from '../../../base/http/body.js'
import { callerOf } from './caller.js'
import { badRequest, execute } from './execute.js'
import type { HttpContext } from './httpContext.js'
import { refusedCommands } from './rights.js'
import { reply } from '../../../base/http/send.js'
import type { Route } from './route.js'
import { chunkBytes } from '../../../base/http/chunks.js'
import { listsIn, piecesOfDone, txnIn } from '../json/txn.js'

/** A transaction: JSON in and out. */
export const onTxn: Route['answer'] = ({ context, req, res }) => {
  const { options, buffered } = context
  const { maxBodyBytes: maxBytes, maxBufferedBytes } = options
  const answer = (answered: HttpAnswer): void => reply(context, res, answered)
  const caller = callerOf(req.headers)
  if (either.isLeft(caller)) return answer(badRequest(caller.left))

  const run = (body: Buffer): void => {
    const txn = readTxn(context, body)
    if (either.isLeft(txn)) return answer(txn.left)
    const command = txn.right
    const refusal = refusedCommands(context, req, [command])
    if (refusal !== null) return answer(refusal)
    execute(context, req, res, { caller: caller.right, command, render: (result) => answerOf(context, command, result) })
  }
  readBody(req, res, { maxBytes, maxBufferedBytes, buffered }, run, answer)
}

/** The store refuses a transaction that is too large. Refuse it before its parts are read, because that takes time. */
const readTxn = ({ options: { server, rangeLimit } }: HttpContext, body: Buffer): either.Either<HttpAnswer, Txn> => {
  const lists = listsIn(body)
  if (either.isLeft(lists)) return either.left(badRequest(lists.left))
  const { maxTxnOps } = server.store().limits
  const size = Object.values(lists.right).reduce((sum, list) => sum + list.length, 0)
  if (size > maxTxnOps) return either.left(refused({ _tag: 'TxnTooLarge', maxTxnOps }))
  return either.mapLeft(badRequest)(txnIn(lists.right, rangeLimit))
}

/** If there is no memory for a long answer, a read can be asked again. A write was done. */
const answerOf = ({ answerBudget }: HttpContext, txn: Txn, result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  if (result._tag !== 'TxnDone') throw new TypeError(`A transaction was answered with ${result._tag}.`)
  const holds = sizeOfResult(result)
  if (holds > chunkBytes) {
    const release = answerBudget.take(holds)
    if (release === null) return isRead(txn) ? overAnswerBudget() : outcomeUnknown()
    release() // `reply` counts it again.
  }
  return jsonInPieces(holds, piecesOfDone(result))
}
