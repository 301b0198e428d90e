import { either } from 'fp-ts'
import type { Compare, Relation } from '../../../../src/products/kv/compare.js'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import { type KeyRange, single } from '../../../../src/products/service/key.js'
import { oneOf, whole } from '../../../../src/options/checks.js'
import { keyIn, leaseIn, valueIn } from './commands.js'
import type { ClientFailure } from './outcome.js'

/** A condition of a transaction. `when` makes them. */
export interface KvCondition {
  /** @internal Left if it cannot be sent. */
  readonly compare: either.Either<ClientFailure, Compare>
}

const isRelation = oneOf('=', '!=', '<', '>')

const onKey = (key: string, relation: Relation, compare: (range: KeyRange) => Compare): KvCondition => {
  isRelation('relation', relation)
  return { compare: either.map(compare)(either.map(single)(keyIn(key))) }
}

const onNumber =
  (_tag: 'Version' | 'ModRevision' | 'CreateRevision', name: string) =>
  (key: string, relation: Relation, operand: number): KvCondition => {
    whole(0)(name, operand)
    return onKey(key, relation, (range) => ({ _tag, range, relation, operand }))
  }

const version = onNumber('Version', 'version')

/**
 * The conditions of a transaction. All are about the store before it. The numbers of a key that does not exist are 0;
 * it has no value, so a condition on its value fails. Throws `InvalidOption` if a relation or a number cannot be.
 *
 * @example
 * await client
 *   .txn()
 *   .if(when.value('gate', '=', 'open'), when.version('visitors', '<', 100), when.missing('alarm'))
 *   .then(op.append('visitors', 'Ada\n'))
 *   .commit()
 */
export const when = {
  /** There is such a key. */
  exists: (key: string): KvCondition => version(key, '>', 0),
  /** There is no such key. */
  missing: (key: string): KvCondition => version(key, '=', 0),
  /** Compares bytes, one by one. */
  value: (key: string, relation: Relation, value: string | Uint8Array): KvCondition => ({
    compare: either.chain((operand: Uint8Array) => onKey(key, relation, (range) => ({ _tag: 'Value', range, relation, operand })).compare)(
      valueIn(value),
    ),
  }),
  /** 1 for a new key; each write adds 1. */
  version,
  /** The revision that made this version: `modRevision` of an item. */
  modRevision: onNumber('ModRevision', 'modRevision'),
  /** The revision that made the key. */
  createRevision: onNumber('CreateRevision', 'createRevision'),
  /** The lease that the key ends with. */
  lease: (key: string, relation: Relation, lease: string): KvCondition => ({
    compare: either.chain((operand: LeaseId) => onKey(key, relation, (range) => ({ _tag: 'Lease', range, relation, operand })).compare)(
      leaseIn(lease),
    ),
  }),
}
