import type { Key } from '../../../../src/products/service/key.js'
import { type KeyValueInput, keyValueModel, type KeyValueOutput } from '../../../testing/linearizability/keyValueModel.js'
import type { Model } from '../../../testing/linearizability/model.js'
import type { Operation } from '../../../testing/linearizability/operation.js'

/** The values of two keys. */
export type Pair = readonly [string | null, string | null]

/** Writes both keys if they hold `expected`, and otherwise reads both. */
export interface TxnInput {
  readonly _tag: 'Txn'
  readonly expected: Pair
  /** Null: the key is deleted. */
  readonly values: Pair
}

/** An operation on one of the two keys, or on both. */
export type PairInput = TxnInput | { readonly _tag: 'One'; readonly side: 0 | 1; readonly input: KeyValueInput }

/** True: both keys were written. A pair: what a transaction read instead. Otherwise as for a single key. */
export type PairOutput = KeyValueOutput | Pair

const isSame = (a: Pair, b: Pair): boolean => a[0] === b[0] && a[1] === b[1]

const step = (state: Pair, input: PairInput, output: PairOutput | undefined): ReadonlyArray<Pair> => {
  if (input._tag === 'One') {
    const next = keyValueModel.step(state[input.side], input.input, output as KeyValueOutput | undefined)
    return next.map((value) => (input.side === 0 ? [value, state[1]] : [state[0], value]))
  }
  if (isSame(state, input.expected)) return output === undefined || output === true ? [input.values] : []
  return output === undefined || (output !== true && isSame(state, output as Pair)) ? [state] : []
}

type PairOperation = Operation<PairInput, PairOutput>

/** What an operation is to one of the two keys; null if it is nothing. */
const at = (side: 0 | 1, operation: PairOperation): Operation<KeyValueInput, KeyValueOutput> | null => {
  const { input, output } = operation
  const one = (part: KeyValueInput, reported: KeyValueOutput) =>
    ({ ...operation, input: part, output: reported }) as Operation<KeyValueInput, KeyValueOutput>
  if (input._tag === 'One') return input.side === side ? one(input.input, output as KeyValueOutput) : null
  if (Array.isArray(output)) return one({ _tag: 'Get' }, (output as Pair)[side])
  const value = input.values[side]
  return value === null ? one({ _tag: 'Delete' }, null) : one({ _tag: 'CompareAndSet', expected: input.expected[side], value }, true)
}

const sides = [0, 1] as const

/** The name of a pair of keys: `a/1` and `b/1` are one. */
export const pairOf = (key: Key | string): string => key.slice(key.indexOf('/') + 1)

/**
 * Two keys with the operations of the lab's store, and transactions over both. So a transaction that takes effect for
 * one key before the other is found.
 */
export const pairModel: Model<Pair, PairInput, PairOutput> = {
  partition: ({ key }) => pairOf(key ?? ''),
  initial: [null, null],
  step,
  keyOf: (state) => JSON.stringify(state),
  onlyReads: (input, output) => (input._tag === 'One' ? keyValueModel.onlyReads!(input.input, output as KeyValueOutput) : output !== true),
  print: (input, output) => {
    if (input._tag === 'One') return `key ${input.side}: ${keyValueModel.print(input.input, output as KeyValueOutput | undefined)}`
    return `txn ${JSON.stringify(input.expected)} to ${JSON.stringify(input.values)}${output === undefined ? '' : ` → ${JSON.stringify(output)}`}`
  },
  explains: (writer, reader) =>
    sides.some((side) => {
      const [writes, reads] = [at(side, writer), at(side, reader)]
      return writes !== null && reads !== null && keyValueModel.explains!(writes, reads)
    }),
}
