import type { IncomingHttpHeaders } from 'node:http'
import { either } from 'fp-ts'
import { anonymous, type KvRequest } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { HistoryId } from '../../../../src/products/kv/ids.js'
import { serial, sessionId } from '../../../../src/products/service/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { type BadText, naturalIn } from '../url.js'

/**
 * The caller, from the headers `idempotency-key`, or `rxraft-session`, `rxraft-serial` and `rxraft-first-unanswered`.
 */
export const callerOf = (headers: IncomingHttpHeaders): either.Either<BadText, Caller> => {
  const idempotencyKey = headers['idempotency-key']
  const session = headers['rxraft-session']
  if (session === undefined) {
    // Node gives header values as one character per byte. The store's names have the same form.
    return either.right(typeof idempotencyKey === 'string' ? { _tag: 'Once', idempotencyKey: key(idempotencyKey) } : anonymous)
  }
  if (idempotencyKey !== undefined) return either.left('A request has an idempotency-key or an rxraft-session, not both.')
  const [id, its, first] = [
    naturalAt(headers, 'rxraft-session'),
    naturalAt(headers, 'rxraft-serial'),
    naturalAt(headers, 'rxraft-first-unanswered'),
  ]
  if (id === null || its === null || first === null)
    return either.left('rxraft-session, rxraft-serial and rxraft-first-unanswered go together, each a whole number.')
  return either.right({ _tag: 'Session', session: sessionId(id), serial: serial(its), firstUnanswered: serial(first) })
}

/** The history that the request names, in the header `rxraft-history`. */
export const historyOf = (headers: IncomingHttpHeaders): either.Either<BadText, Pick<KvRequest, 'history'>> => {
  const history = headers['rxraft-history']
  if (history === undefined) return either.right({})
  return HistoryId.is(history) ? either.right({ history }) : either.left('rxraft-history has 16 hexadecimal digits.')
}

const naturalAt = (headers: IncomingHttpHeaders, name: string): number | null => {
  const text = headers[name]
  return typeof text === 'string' ? naturalIn(text) : null
}
