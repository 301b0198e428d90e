import { either } from 'fp-ts'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import { LeaseId } from '../../../../src/products/kv/ids.js'
import { isAnswer, type KvResult } from '../../../../src/products/kv/result.js'
import { textOfKey } from '../text.js'
import { type HttpAnswer, json } from '../../../base/http/answer.js'
import { refused } from './refused.js'
import { callerOf } from './caller.js'
import { badRequest, execute } from './execute.js'
import { type BadText, naturalIn, parameters } from '../url.js'
import type { Route } from './route.js'
import { reply } from '../../../base/http/send.js'

/** The command of a request for a lease, or what is wrong with the request. */
const commandOf = (verb: Route['method'], id: LeaseId, query: string): either.Either<BadText, KvCommand> => {
  const asked = parameters(query, verb === 'PUT' ? ['ttlMs'] : [])
  if (either.isLeft(asked)) return asked
  switch (verb) {
    case 'GET':
      return either.right({ _tag: 'ShowLease', id, keys: true })
    case 'POST':
      return either.right({ _tag: 'RenewLease', id })
    case 'DELETE':
      return either.right({ _tag: 'RevokeLease', id })
    case 'PUT': {
      const ttlMs = naturalIn((asked.right as { readonly ttlMs?: string }).ttlMs ?? '')
      return ttlMs === null || ttlMs === 0
        ? either.left('ttlMs is missing: say after how many milliseconds without a renewal the lease ends.')
        : either.right({ _tag: 'GrantLease', id, ttlMs })
    }
  }
}

export const onLease =
  (verb: Route['method']): Route['answer'] =>
  ({ context, req, res, name, query }) => {
    const refuse = (sentence: BadText): void => reply(context, res, badRequest(sentence))
    if (!LeaseId.is(name)) return refuse('The id of a lease has 16 hexadecimal digits.')
    const command = commandOf(verb, name, query)
    if (either.isLeft(command)) return refuse(command.left)
    const caller = callerOf(req.headers)
    if (either.isLeft(caller)) return refuse(caller.left)
    execute(context, req, res, { caller: caller.right, command: command.right, render: leaseAnswer })
  }

const leaseAnswer = (result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  switch (result._tag) {
    case 'LeaseGranted':
    case 'LeaseRenewed':
      return json(200, { lease: result.id, ttlMs: result.ttlMs })
    case 'LeaseShown':
      return json(200, { lease: result.id, ttlMs: result.ttlMs, leftMs: result.leftMs, keys: result.keys.map(textOfKey) })
    case 'LeaseRevoked':
      return json(200, { revision: result.revision, deleted: result.deleted })
    default:
      throw new TypeError(`A request for a lease was answered with ${result._tag}.`)
  }
}
