import type { IncomingHttpHeaders } from 'node:http'
import { absurd } from '../../../../src/absurd.js'
import type { KvCommand, Txn, TxnOp } from '../../../../src/products/kv/command.js'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import { type Key, single } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { isAnswer, type KvAnswer, type KvResult } from '../../../../src/products/kv/result.js'
import { type HttpAnswer, json, problem } from '../../../base/http/answer.js'
import { refused } from './refused.js'
import { type Condition, etagOf, isKnown } from './condition.js'

/* Requests for a single key: turns a request into a command, and a result into an answer. */

const get = (key: Key): TxnOp => ({ _tag: 'Get', key, revision: null })

/** Executes `op` if the key is as expected; otherwise answers the present state. */
const conditional = (key: Key, condition: Exclude<Condition, { _tag: 'Always' }>, op: TxnOp): Txn => {
  const range = single(key)
  const success = [op]
  const failure = [get(key)]
  switch (condition._tag) {
    case 'AtRevision':
      return { _tag: 'Txn', compares: [{ _tag: 'ModRevision', range, relation: '=', operand: condition.revision }], success, failure }
    case 'Exists':
      return { _tag: 'Txn', compares: [{ _tag: 'Version', range, relation: '>', operand: 0 }], success, failure }
    case 'Never':
      return { _tag: 'Txn', compares: [{ _tag: 'Version', range, relation: '<', operand: 0 }], success, failure }
    default:
      return absurd(condition)
  }
}

const under = (condition: Condition, key: Key, op: TxnOp): KvCommand => (condition._tag === 'Always' ? op : conditional(key, condition, op))

export const putCommand = (key: Key, value: Uint8Array, condition: Condition, lease?: LeaseId): KvCommand =>
  condition._tag === 'AtRevision' && lease === undefined
    ? { _tag: 'CompareAndSet', key, modRevision: condition.revision, value, prevKv: false }
    : under(condition, key, { _tag: 'Put', key, value, prevKv: false, ...(lease !== undefined && { lease }) })

export const appendCommand = (key: Key, value: Uint8Array, condition: Condition): KvCommand =>
  under(condition, key, { _tag: 'Append', key, value, prevKv: false })

export const deleteCommand = (key: Key, condition: Condition): KvCommand =>
  under(condition, key, { _tag: 'Delete', range: single(key), prevKv: false })

const notFound = (): HttpAnswer => problem(404, 'KeyNotFound', 'There is no such key.')

const conflict = (kv: KeyValue | null): HttpAnswer =>
  problem(
    412,
    'Conflict',
    kv === null
      ? 'There is no such key, so nothing was done: read and try again.'
      : `The key stands at revision ${kv.modRevision}, so nothing was done: read and try again.`,
    kv === null ? {} : { etag: etagOf(kv.modRevision) },
    { modRevision: kv?.modRevision ?? 0 },
  )

/** The answer to a write of one key. */
export const writeAnswer = (result: KvResult): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  switch (result._tag) {
    case 'Written':
      return json(200, { revision: result.revision }, { etag: etagOf(result.revision) })
    case 'Deleted':
      return result.deleted === 0 ? notFound() : json(200, { revision: result.revision, deleted: result.deleted })
    case 'Conflict':
      return conflict(result.kv)
    case 'TxnDone':
      return result.succeeded ? writeAnswer(result.answers[0]!) : conflictIn(result.answers[0]!)
    default:
      throw new TypeError(`A write of one key was answered with ${result._tag}.`)
  }
}

const conflictIn = (answer: KvAnswer): HttpAnswer => conflict(answer._tag === 'Got' ? answer.kv : null)

/** The answer to a read of one key: the value, unchanged. */
export const readAnswer = (result: KvResult, headers: IncomingHttpHeaders): HttpAnswer => {
  if (!isAnswer(result)) return refused(result)
  if (result._tag !== 'Got') throw new TypeError(`A read of one key was answered with ${result._tag}.`)
  const { kv } = result
  if (kv === null) return notFound()
  const about = {
    etag: etagOf(kv.modRevision),
    'rxraft-create-revision': String(kv.createRevision),
    'rxraft-version': String(kv.version),
    ...(kv.lease !== undefined && { 'rxraft-lease': kv.lease }),
  }
  if (isKnown(headers, about.etag)) return { status: 304, headers: about, body: '' }
  // Send `nosniff` too. Otherwise a browser could show a stored value as a page of this origin.
  return {
    status: 200,
    headers: { 'content-type': 'application/octet-stream', 'x-content-type-options': 'nosniff', ...about },
    body: kv.value,
  }
}
