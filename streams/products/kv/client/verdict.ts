import type { Part } from '../../../../src/products/kv/part.js'
import { isAnswer, refusalMessage } from '../../../../src/products/kv/result.js'
import { isTemporary } from '../../../../src/raft/error.js'
import { isFailure, type KvReply, replyMessage } from '../reply.js'
import type { Delivery } from '../transport.js'
import type { Outcome } from './outcome.js'

/** The meaning of a delivery for one operation of the batch. */
export type DeliveryVerdict =
  | { readonly _tag: 'Ended'; readonly outcome: Outcome }
  /** Nothing was done. */
  | { readonly _tag: 'Again' }
  /** It may have been done. */
  | { readonly _tag: 'InDoubt'; readonly why: string }
  /** Another group has the keys, so no attempt was executed here. */
  | { readonly _tag: 'Elsewhere'; readonly part: Part }
  /** This attempt did nothing, and no later one under this session will. */
  | { readonly _tag: 'SessionEnded' }
  /** This attempt did nothing: the cluster has another history than the one that this client knows. */
  | { readonly _tag: 'HistoryEnded' }

/** The state of the server that was asked, as a delivery shows it. */
export type ServerCondition =
  | { readonly _tag: 'Leads' }
  | { readonly _tag: 'DoesNotLead'; readonly leader: string | null; readonly why: string }
  | { readonly _tag: 'Busy'; readonly why: string }
  | { readonly _tag: 'Fails'; readonly leader?: never; readonly why: string }
  /** It refuses batches of this size. */
  | { readonly _tag: 'TakesLess' }

export interface JudgedDelivery {
  readonly verdicts: ReadonlyArray<DeliveryVerdict>
  readonly condition: ServerCondition
}

const again: DeliveryVerdict = { _tag: 'Again' }

/** Interprets a delivery for a batch of `count` operations. */
export const judge = (count: number, delivery: Delivery): JudgedDelivery => {
  const all = (verdict: DeliveryVerdict): ReadonlyArray<DeliveryVerdict> => Array<DeliveryVerdict>(count).fill(verdict)
  switch (delivery._tag) {
    case 'Answered':
      if (delivery.replies.length === count) return judgeReplies(delivery.replies)
      return judge(count, { _tag: 'Lost', message: `the server answered ${delivery.replies.length} of ${count} requests` })
    case 'Misdirected':
      return {
        verdicts: all(again),
        condition: { ...delivery, _tag: 'DoesNotLead', why: replyMessage({ ...delivery, _tag: 'NotLeader' }) },
      }
    case 'Busy':
      return { verdicts: all(again), condition: { _tag: 'Busy', why: delivery.message } }
    case 'Denied':
      // A server refuses a whole batch because of one command. The others may be allowed.
      return {
        verdicts: all(count > 1 ? again : { _tag: 'Ended', outcome: delivery }),
        condition: count > 1 ? { _tag: 'TakesLess' } : leads,
      }
    case 'NeverSent':
      return { verdicts: all(again), condition: { _tag: 'Fails', why: delivery.message } }
    case 'Lost':
      return { verdicts: all({ _tag: 'InDoubt', why: delivery.message }), condition: { _tag: 'Fails', why: delivery.message } }
    case 'TooLarge':
      return { verdicts: all(count > 1 ? again : tooLarge(delivery.message)), condition: { _tag: 'TakesLess' } }
  }
}

/** A request that is too large by itself fails at every try. */
const tooLarge = (message: string): DeliveryVerdict => ({
  _tag: 'Ended',
  outcome: { _tag: 'Refused', refusal: { _tag: 'Malformed', reason: message }, message },
})

const judgeReplies = (replies: ReadonlyArray<KvReply>): JudgedDelivery => ({
  verdicts: replies.map(verdictOf),
  condition: replies.map(conditionOf).find(({ _tag }) => _tag !== 'Leads') ?? leads,
})

const verdictOf = (reply: KvReply): DeliveryVerdict => {
  if (reply._tag === 'Overloaded' && !isTemporary(reply.limit)) return tooLarge(replyMessage(reply))
  if (isFailure(reply))
    return reply._tag === 'Indeterminate' ? { _tag: 'InDoubt', why: 'the server stopped leading before it knew' } : again
  if (isAnswer(reply)) return { _tag: 'Ended', outcome: { _tag: 'Done', answer: reply } }
  if (reply._tag === 'UnknownSession') return { _tag: 'SessionEnded' }
  if (reply._tag === 'OtherHistory') return { _tag: 'HistoryEnded' }
  if (reply._tag === 'TooManyUnanswered') return again
  if (reply._tag === 'WrongShard') return { _tag: 'Elsewhere', part: reply }
  return { _tag: 'Ended', outcome: { _tag: 'Refused', refusal: reply, message: refusalMessage(reply) } }
}

const leads: ServerCondition = { _tag: 'Leads' }

const conditionOf = (reply: KvReply): ServerCondition => {
  switch (reply._tag) {
    case 'NotLeader':
      return { _tag: 'DoesNotLead', leader: reply.leader, why: replyMessage(reply) }
    case 'Indeterminate':
      return { _tag: 'DoesNotLead', leader: null, why: replyMessage(reply) }
    case 'Overloaded':
      return isTemporary(reply.limit) ? { _tag: 'Busy', why: replyMessage(reply) } : leads
    case 'TooManyUnanswered':
      return { _tag: 'Busy', why: replyMessage(reply) }
    default:
      return leads
  }
}
