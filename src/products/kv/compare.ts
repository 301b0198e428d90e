import type { LeaseId } from './ids.js'
import type { KeyRange } from '../service/key.js'

/**
 * The relation between a key's field and the operand. Bytes are compared one by one, as in etcd.
 *
 * @example
 * const relation: Relation = '<'
 * const isOld: kv.Compare = { _tag: 'ModRevision', range: kv.single(kv.key('a')), relation, operand: 100 } // or there is no such key
 */
export type Relation = '=' | '!=' | '<' | '>'

/**
 * Holds if every key of the range has this relation to the operand. If the range has no key, numbers count as 0, and a
 * comparison of values fails.
 *
 * @example
 * // Holds where there is no such key.
 * const isFree: Compare = { _tag: 'CreateRevision', range: single(key('lock')), relation: '=', operand: 0 }
 */
export type Compare =
  CompareNumber<'CreateRevision'> | CompareNumber<'ModRevision'> | CompareNumber<'Version'> | CompareValue | CompareLease

/** A comparison of one of a key's three numbers. */
export interface CompareNumber<Tag extends string> {
  readonly _tag: Tag
  readonly range: KeyRange
  readonly relation: Relation
  readonly operand: number
}

/** A comparison of a key's bytes. */
export interface CompareValue {
  readonly _tag: 'Value'
  readonly range: KeyRange
  readonly relation: Relation
  readonly operand: Uint8Array
}

/** A comparison of the lease that a key names. A key without one counts as `leaseId('0000000000000000')`. */
export interface CompareLease {
  readonly _tag: 'Lease'
  readonly range: KeyRange
  readonly relation: Relation
  readonly operand: LeaseId
}
