import { absurd } from '../../../../src/absurd.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { GatewayOutcome } from '../gateway/outcome.js'
import { type HttpAnswer, overloaded } from '../../../base/http/answer.js'
import { noAnswer, noLeader, outcomeUnknown } from './refused.js'

/** The answer for an outcome. `render` makes the answer from the reply of the store. */
export const answerOf = (outcome: GatewayOutcome, render: (result: KvResult) => HttpAnswer): HttpAnswer =>
  outcome._tag === 'Replied' ? render(outcome.result) : answerOfOther(outcome)

/** The answer if the store did not reply. */
export const answerOfOther = (outcome: Exclude<GatewayOutcome, { readonly _tag: 'Replied' }>): HttpAnswer => {
  switch (outcome._tag) {
    case 'NoLeader':
      return noLeader(outcome.waitedMs)
    case 'Overloaded':
      return overloaded(outcome.limit)
    case 'NoAnswer':
      return noAnswer(outcome.waitedMs)
    case 'Indeterminate':
      return outcomeUnknown()
    default:
      return absurd(outcome)
  }
}
