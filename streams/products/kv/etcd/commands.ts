import type { Delete, Put, Txn, TxnOp } from '../../../../src/products/kv/command.js'
import type { Compare, Relation } from '../../../../src/products/kv/compare.js'
import { leaseId, type LeaseId } from '../../../../src/products/kv/ids.js'
import { keyOfBytes } from '../../../../src/products/service/key.js'
import { sizeOfTxn } from '../../../../src/products/kv/txn.js'
import { writesOf } from './duplicates.js'
import type { DeleteRangeRequest, PutRequest } from './messages/kv.js'
import type { Compare as CompareRequest, RequestOp, TxnRequest } from './messages/txn.js'
import { commandOfRange, keysOf } from './ranges.js'
import { failure } from './status.js'

/* The commands of the store behind the requests of etcd. They fail with etcd's own sentences, in its own order. */

/** The id of a lease here: the 64 bits of etcd's number, as 16 hexadecimal digits. */
export const leaseOf = (id: bigint): LeaseId => leaseId(BigInt.asUintN(64, id).toString(16).padStart(16, '0'))

export const commandOfPut = ({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): Put => {
  if (key.length === 0) throw failure('EmptyKey')
  if (ignoreValue && value.length > 0) throw failure('ValueProvided')
  if (ignoreLease && lease !== 0n) throw failure('LeaseProvided')
  return {
    _tag: 'Put',
    key: keyOfBytes(key),
    value,
    prevKv,
    ...(lease !== 0n && { lease: leaseOf(lease) }),
    ...(ignoreValue && { ignoreValue }),
    ...(ignoreLease && { ignoreLease }),
  }
}

export const commandOfDelete = (request: DeleteRangeRequest): Delete => ({ _tag: 'Delete', range: keysOf(request), prevKv: request.prevKv })

/** So many times the operations that a transaction may have are still searched for duplicates. */
const searchedTimes = 8

/** `maxOps` bounds each list, together with the longest list of each transaction around it. */
export const commandOfTxn = (request: TxnRequest, maxOps: number): Txn => {
  checkTxn(request, maxOps)
  const txn = txnOf(request)
  // Nested lists may be short each, and thousands together. The store refuses them, but the search for duplicates comes
  // first, as in etcd, and would take very long.
  if (sizeOfTxn(txn) > searchedTimes * maxOps) throw failure('TooManyOps')
  writesOf(request.success)
  writesOf(request.failure)
  return txn
}

const checkTxn = ({ compares, success, failure: failed }: TxnRequest, maxOps: number): void => {
  const left = maxOps - Math.max(compares.length, success.length, failed.length)
  if (left < 0) throw failure('TooManyOps')
  if (compares.some(({ key }) => key.length === 0)) throw failure('EmptyKey')
  for (const op of [...success, ...failed]) {
    if (op?._tag === 'Txn') checkTxn(op.value, left)
    else operationOf(op)
  }
}

const txnOf = ({ compares, success, failure: failed }: TxnRequest): Txn => ({
  _tag: 'Txn',
  compares: compares.map(compareOf),
  success: success.map(operationOf),
  failure: failed.map(operationOf),
})

const operationOf = (op: RequestOp): TxnOp => {
  switch (op?._tag) {
    case 'Range':
      return commandOfRange(op.value)
    case 'Put':
      return commandOfPut(op.value)
    case 'DeleteRange':
      return commandOfDelete(op.value)
    case 'Txn':
      return txnOf(op.value)
    case undefined:
      throw failure('KeyNotFound')
  }
}

const relations = ['=', '>', '<', '!='] as const

const compareOf = (request: CompareRequest): Compare => {
  const { result, target, version, createRevision, modRevision, value, lease } = request
  const relation = relations[result] ?? '='
  const range = keysOf(request)
  switch (target) {
    case 1:
      return { _tag: 'CreateRevision', range, ...toNatural(relation, createRevision) }
    case 2:
      return { _tag: 'ModRevision', range, ...toNatural(relation, modRevision) }
    case 3:
      return { _tag: 'Value', range, relation, operand: value }
    case 4:
      return { _tag: 'Lease', range, relation, operand: leaseOf(lease) }
    default:
      return { _tag: 'Version', range, ...toNatural(relation, version) }
  }
}

/** No number of a key is negative, or as high as this. So each comparison has an equal one with a natural number. */
const unreached = Number.MAX_SAFE_INTEGER

export const toNatural = (relation: Relation, operand: number): { readonly relation: Relation; readonly operand: number } => {
  if (operand >= 0) return { relation, operand }
  return { relation: relation === '>' || relation === '!=' ? '!=' : '=', operand: unreached }
}
