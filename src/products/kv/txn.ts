import { absurd } from '../../absurd.js'
import type { CompareAndSet, Delete, Range, Txn, TxnOp } from './command.js'
import type { Compare, CompareValue, Relation } from './compare.js'
import { noLease } from './ids.js'
import { type Key, single } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import { headRevision, readingRange, readKey } from './query.js'
import { answerTooLarge, isAnswer, type KvAnswer, type KvResult, sizeOfResult } from './result.js'
import type { Draft } from './store.js'
import { byBytes, byString } from '../service/order.js'
import type { TimeSliced } from '../../timeSlices.js'
import { scanning } from './tree.js'
import { append, deletingRange, put } from './write.js'

/** A transaction after its comparisons. */
interface Decided {
  readonly _tag: 'Decided'
  readonly succeeded: boolean
  readonly ops: ReadonlyArray<Exclude<TxnOp, Txn> | Decided>
}

/** Executes a transaction. If one operation is refused, all are refused, and the caller rolls back. */
function* transacting(draft: Draft, txn: Txn): TimeSliced<KvResult> {
  const { maxTxnOps } = draft.limits
  return sizeOfTxn(txn) > maxTxnOps ? { _tag: 'TxnTooLarge', maxTxnOps } : yield* performing(draft, yield* deciding(draft, txn))
}

/** A small transaction: one comparison, one put, and one get for the other case. */
export function* comparingAndSetting(draft: Draft, { key, modRevision, value, prevKv }: CompareAndSet): TimeSliced<KvResult> {
  const result = yield* transacting(draft, {
    _tag: 'Txn',
    compares: [{ _tag: 'ModRevision', range: single(key), relation: '=', operand: modRevision }],
    success: [{ _tag: 'Put', key, value, prevKv }],
    failure: [{ _tag: 'Get', key, revision: null }],
  })
  const answer = result._tag === 'TxnDone' ? result.answers[0] : undefined
  if (answer === undefined) return result
  return answer._tag === 'Got' ? { ...answer, _tag: 'Conflict' } : answer
}

/** Executes an operation that is done at once. Its changes are pending. */
export const perform = (draft: Draft, op: Exclude<TxnOp, Range | Delete | Txn>): KvResult => {
  switch (op._tag) {
    case 'Get':
      return readKey(draft, op)
    case 'Put':
      return put(draft, op)
    case 'Append':
      return append(draft, op)
    default:
      return absurd(op)
  }
}

/** The most bytes of an answer. The bound applies since the log has set limits: all servers know it then. */
const budgetOf = ({ areLimitsSet }: Draft): number => (areLimitsSet ? answerTooLarge.maxBytes : Infinity)

/** Executes any operation. Its answer may have `budget` bytes. */
export function* performing(draft: Draft, op: TxnOp | Decided, budget = budgetOf(draft)): TimeSliced<KvResult> {
  switch (op._tag) {
    case 'Range': {
      const result = yield* readingRange(draft, op, budget)
      return sizeOfResult(result) > budget ? answerTooLarge : result
    }
    case 'Delete':
      return yield* deletingRange(draft, op, budget)
    case 'Txn':
      return yield* transacting(draft, op)
    case 'Decided':
      return yield* performingAll(draft, op, budget)
    default:
      return perform(draft, op)
  }
}

function* performingAll(draft: Draft, { succeeded, ops }: Decided, budget: number): TimeSliced<KvResult> {
  const answers: KvAnswer[] = []
  let left = budget
  for (const op of ops) {
    const result = yield* performing(draft, op, left)
    if (!isAnswer(result)) return result
    answers.push(result)
    left -= sizeOfResult(result)
  }
  return { _tag: 'TxnDone', revision: headRevision(draft), succeeded, answers }
}

export const sizeOfTxn = ({ compares, success, failure }: Txn): number =>
  [...success, ...failure].reduce(
    (size, op) => size + (op._tag === 'Txn' ? sizeOfTxn(op) : 0),
    compares.length + success.length + failure.length,
  )

/** All comparisons see the state before the transaction, as in etcd. */
function* deciding(draft: Draft, { compares, success, failure }: Txn): TimeSliced<Decided> {
  let succeeded = true
  for (const compare of compares) succeeded &&= yield* holding(draft, compare)
  const ops: Decided['ops'][number][] = []
  for (const op of succeeded ? success : failure) ops.push(op._tag === 'Txn' ? yield* deciding(draft, op) : op)
  return { _tag: 'Decided', succeeded, ops }
}

function* holding({ keys }: Draft, compare: Compare): TimeSliced<boolean> {
  let found = false
  let allHold = true
  yield* scanning<Key, KeyValue>(keys, compare.range, (kv) => {
    found = true
    allHold = stands(compare.relation, difference(compare, kv))
    return allHold
  })
  return found ? allHold : compare._tag !== 'Value' && stands(compare.relation, differenceOfNone(compare))
}

/** Where there is no key, its numbers are 0, and it has no lease. */
const differenceOfNone = (compare: Exclude<Compare, CompareValue>): number =>
  compare._tag === 'Lease' ? byString(noLease, compare.operand) : 0 - compare.operand

const difference = (compare: Compare, kv: KeyValue): number => {
  switch (compare._tag) {
    case 'CreateRevision':
      return kv.createRevision - compare.operand
    case 'ModRevision':
      return kv.modRevision - compare.operand
    case 'Version':
      return kv.version - compare.operand
    case 'Value':
      return byBytes(kv.value, compare.operand)
    case 'Lease':
      return byString(kv.lease ?? noLease, compare.operand)
    default:
      return absurd(compare)
  }
}

const stands = (relation: Relation, difference: number): boolean => {
  switch (relation) {
    case '=':
      return difference === 0
    case '!=':
      return difference !== 0
    case '<':
      return difference < 0
    case '>':
      return difference > 0
    default:
      return absurd(relation)
  }
}
