import { between, contains, type Key, keyOfBytes, type KeyRange, single } from '../../../../src/products/service/key.js'
import type { DeleteRangeRequest } from './messages/kv.js'
import type { RequestOp } from './messages/txn.js'
import { failure } from './status.js'

interface Writes {
  readonly puts: ReadonlySet<Key>
  readonly deletes: ReadonlyArray<KeyRange>
}

/**
 * The keys that these operations may write. Fails if one of them is written twice, which etcd forbids. The two branches
 * of a nested transaction may write the same key, since only one of them runs.
 */
export const writesOf = (operations: ReadonlyArray<RequestOp>): Writes => {
  const puts = new Set<Key>()
  const deletes = operations.flatMap((op) => (op?._tag === 'DeleteRange' ? [deletedBy(op.value)] : []))
  const add = (key: Key, allowed: ReadonlySet<Key> = none): void => {
    if ((puts.has(key) && !allowed.has(key)) || deletes.some((range) => contains(range, key))) throw failure('DuplicateKey')
    puts.add(key)
  }
  for (const op of operations) {
    if (op?._tag !== 'Txn') continue
    const [success, failed] = [writesOf(op.value.success), writesOf(op.value.failure)]
    for (const key of success.puts) add(key)
    for (const key of failed.puts) add(key, success.puts)
    deletes.push(...success.deletes, ...failed.deletes)
  }
  for (const op of operations) if (op?._tag === 'Put') add(keyOfBytes(op.value.key))
  return { puts, deletes }
}

const none: ReadonlySet<Key> = new Set()

/** As in etcd, a delete of all keys from one on does not count here: "delete everything, then put" is allowed. */
const deletedBy = ({ key, rangeEnd }: DeleteRangeRequest): KeyRange =>
  rangeEnd.length === 0 ? single(keyOfBytes(key)) : between(keyOfBytes(key), keyOfBytes(rangeEnd))
