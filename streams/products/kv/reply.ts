import { absurd } from '../../../src/absurd.js'
import type { LimitName } from '../../../src/raft/error.js'
import { isAnswer, type KvAnswer, type KvRefusal, type KvResult, refusalMessage, sizeOfResult } from '../../../src/products/kv/result.js'
import { overloadedSentence } from '../../../src/raft/error.js'

/** The bounds that a read or a reply with values can meet, by the names of their options. */
export type ReplyLimit = 'maxReads' | 'maxBatchReplyBytes' | 'maxAnswerBytes'

/** A server did not answer. `_tag` says whether the request was done. */
export type KvFailure =
  /** Nothing was done. `leader` is the server to ask, if this server knows it. */
  | { readonly _tag: 'NotLeader'; readonly leader: string | null }
  /** Nothing was done, because the bound `limit` is reached. */
  | { readonly _tag: 'Overloaded'; readonly limit: LimitName | ReplyLimit }
  /**
   * It may have been done, or may still be done. This server stopped, or stopped leading, before it knew. Or there was
   * no budget for the values in the answer to a write. A read is never indeterminate.
   */
  | { readonly _tag: 'Indeterminate' }

/**
 * The reply of a server whose store has no history yet: a client could not know what the numbers in an answer belong
 * to. The first leader begins one within a few round trips.
 */
export const noHistoryYet: KvFailure = { _tag: 'NotLeader', leader: null }

/** The reply of a server to a request: an answer or a refusal of the store, or a failure before there was one. */
export type KvReply = KvResult | KvFailure

const failures: Readonly<Record<KvFailure['_tag'], true>> = { NotLeader: true, Overloaded: true, Indeterminate: true }

export const isFailure = (reply: KvReply): reply is KvFailure => reply._tag in failures

/** True if the store executed the command. */
export const isDone = (reply: KvReply): reply is KvAnswer => !isFailure(reply) && isAnswer(reply)

/**
 * The reply if there is no budget for its values. A read can be asked again. A write was done, so its outcome is
 * unknown to the client.
 */
export const overBudget = (reply: KvReply, limit: ReplyLimit): KvReply => {
  if (!carriesValues(reply)) return reply
  return reply._tag === 'Got' || reply._tag === 'Ranged' ? { _tag: 'Overloaded', limit } : { _tag: 'Indeterminate' }
}

/** An estimate of the memory of a reply. */
export const sizeOfReply = (reply: KvReply): number => (isFailure(reply) ? 0 : sizeOfResult(reply))

const carriesValues = (reply: KvReply): boolean => {
  switch (reply._tag) {
    case 'Got':
    case 'Conflict':
      return reply.kv !== null
    case 'Written':
      return reply.prevKv !== null
    case 'Ranged':
      return reply.kvs.length > 0
    case 'Deleted':
      return reply.prevKvs.length > 0
    case 'TxnDone':
      return reply.answers.some(carriesValues)
    default:
      return false
  }
}

/** A refusal or failure as a sentence that says what to do. */
export const replyMessage = (reply: KvRefusal | KvFailure): string => {
  if (!isFailure(reply)) return refusalMessage(reply)
  switch (reply._tag) {
    case 'NotLeader':
      return reply.leader === null ? 'No leader is known here: try again soon.' : `Not the leader: ask ${reply.leader}.`
    case 'Overloaded':
      return overloadedSentence(reply.limit)
    case 'Indeterminate':
      return 'The outcome is unknown: it may have been done. Read what is there, or retry under the same session serial or idempotency key.'
    default:
      return absurd(reply)
  }
}
