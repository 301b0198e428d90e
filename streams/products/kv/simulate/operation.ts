import { decodeUtf8, encodeUtf8 } from '../../../../src/platform.js'
import type { KvCommand, Txn, TxnOp } from '../../../../src/products/kv/command.js'
import type { Compare } from '../../../../src/products/kv/compare.js'
import { type Revision, revision } from '../../../../src/products/kv/ids.js'
import { contains, type Key, key, type KeyRange, single, withPrefix } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { KeyValueInput } from '../../../testing/linearizability/keyValueModel.js'
import { oneOf } from '../../../testing/simulate/random.js'
import { pairOf, type TxnInput } from './pairModel.js'

/** Two groups of keys, so that a watch of one group skips the revisions of the other. */
export const prefixes = ['a/', 'b/'] as const
export const keys: ReadonlyArray<Key> = prefixes.flatMap((prefix) => ['1', '2', '3', '4'].map((name) => key(prefix + name)))

export const keysIn = (range: KeyRange): ReadonlyArray<Key> => keys.filter((one) => contains(range, one))

export const textOf = (kv: KeyValue | null): string | null => (kv === null ? null : decodeUtf8(kv.value))

/** Each write has a token of its own, which ends its value. So a write that takes effect twice is seen. */
export const tokenIn = (value: Uint8Array): string => /[^;]*;$/.exec(decodeUtf8(value))?.[0] ?? ''

/** An operation of a client: the command, and what it is to a linearizability checker. */
export interface ServiceOperation {
  readonly command: KvCommand
  /** The key; of a range, the first one. */
  readonly key: Key
  readonly input: KeyValueInput | TxnInput
  /** What it writes; null if it writes no value. */
  readonly token: string | null
}

const kinds = [
  'Get',
  'Get',
  'Get',
  'Put',
  'Put',
  'Append',
  'Append',
  'CompareAndSet',
  'CompareAndSet',
  'Delete',
  'Range',
  'Txn',
  'Txn',
] as const

/** The next operation. `known` is the version that clients saw last, so that a compare-and-set has a chance. */
export const drawOperation = (random: () => number, token: string, known: ReadonlyMap<Key, KeyValue | null>): ServiceOperation => {
  const kind = oneOf(random, kinds)
  const of = oneOf(random, keys)
  const value = encodeUtf8(token)
  switch (kind) {
    case 'Get':
      return { key: of, command: { _tag: 'Get', key: of, revision: null }, input: { _tag: 'Get' }, token: null }
    case 'Range': {
      const range = withPrefix(key(oneOf(random, prefixes)))
      const command: KvCommand = { _tag: 'Range', range, limit: null, revision: null, keysOnly: false, count: false }
      return { key: of, command, input: { _tag: 'Get' }, token: null }
    }
    case 'Delete':
      return { key: of, command: { _tag: 'Delete', range: single(of), prevKv: false }, input: { _tag: 'Delete' }, token: null }
    case 'Put':
    case 'Append':
      return { key: of, command: { _tag: kind, key: of, value, prevKv: false }, input: { _tag: kind, value: token }, token }
    case 'Txn':
      return drawTxn(pairOf(of), token, random() < 0.25, known)
    case 'CompareAndSet': {
      const version = known.get(of) ?? null
      const modRevision: Revision = version?.modRevision ?? revision(0)
      const command: KvCommand = { _tag: kind, key: of, modRevision, value, prevKv: false }
      return { key: of, command, input: { _tag: kind, expected: textOf(version), value: token }, token }
    }
  }
}

/**
 * Writes two keys if both are as clients saw them last, or writes one and deletes the other. Otherwise it reads both.
 */
const drawTxn = (pair: string, token: string, deletes: boolean, known: ReadonlyMap<Key, KeyValue | null>): ServiceOperation => {
  const [first, second] = prefixes.map((prefix) => key(prefix + pair)) as [Key, Key]
  const other = `and ${token}`
  const seen = (of: Key): KeyValue | null => known.get(of) ?? null
  const put = (of: Key, value: string): TxnOp => ({ _tag: 'Put', key: of, value: encodeUtf8(value), prevKv: false })
  const compare = (of: Key): Compare => ({
    _tag: 'ModRevision',
    range: single(of),
    relation: '=',
    operand: seen(of)?.modRevision ?? 0,
  })
  const command: Txn = {
    _tag: 'Txn',
    compares: [compare(first), compare(second)],
    success: [put(first, token), deletes ? { _tag: 'Delete', range: single(second), prevKv: false } : put(second, other)],
    failure: [first, second].map((of) => ({ _tag: 'Get', key: of, revision: null })),
  }
  const expected = [textOf(seen(first)), textOf(seen(second))] as const
  return { key: first, command, input: { _tag: 'Txn', expected, values: [token, deletes ? null : other] }, token }
}
