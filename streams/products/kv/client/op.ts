import { either } from 'fp-ts'
import type { KvCommand, TxnOp } from '../../../../src/products/kv/command.js'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { checkNames } from '../../../../src/options/names.js'
import { known } from '../../../../src/options/given.js'
import { checkRange, rangeCommand, rangeNames, type RangeOptions } from '../rangeOptions.js'
import { type KvAnswerOf, expecting, type Question } from './asking.js'
import * as commands from './commands.js'
import { itemOrNull, type KvConflict, type KvDeleted, type KvItem, type KvPage, type KvWritten, pageOf } from './items.js'

/** An operation of a transaction, and the type of its answer. `op` makes them. */
export type KvOperation<A> = Question<A, TxnOp>

const question = <A, C extends KvCommand, Tag extends KvAnswer['_tag']>(
  command: commands.Command<C>,
  tags: ReadonlyArray<Tag>,
  answerOf: (answer: KvAnswerOf<Tag>) => A,
): Question<A, C> => ({ command, answerOf: (answer) => answerOf(expecting(...tags)(answer)) })

const writtenOf = ({ revision }: KvAnswerOf<'Written'>): KvWritten => ({ revision })

const deletedOf = ({ revision, deleted }: KvAnswerOf<'Deleted'>): KvDeleted => ({ revision, deleted })

/**
 * The operations of a transaction. They take and answer the same as the methods of a client with these names. Each
 * sees what those before it did.
 *
 * @example
 * const { answers } = await client.txn().then(op.put('a', '1'), op.delete('b'), op.range('', { limit: 10 })).commit()
 */
export const op = {
  /** Writes a value. With `lease`, the key is deleted when that lease ends. */
  put: (key: string, value: string | Uint8Array, options: { readonly lease?: string } = {}): KvOperation<KvWritten> =>
    put(key, value, known(options, ['lease']).lease),
  /** Writes the old value followed by `value`. */
  append: (key: string, value: string | Uint8Array): KvOperation<KvWritten> =>
    question(commands.append(key, value), ['Written'], writtenOf),
  /** Deletes a key; `deleted` is 0 if there was none. */
  delete: (key: string): KvOperation<KvDeleted> => question(commands.remove(key), ['Deleted'], deletedOf),
  /** Deletes every key with `prefix`. The empty prefix means all keys. */
  deleteRange: (prefix: string): KvOperation<KvDeleted> => question(commands.removeRange(prefix), ['Deleted'], deletedOf),
  /** Reads a key, now or at `revision`; null if there is none. */
  get: (key: string, options: Pick<RangeOptions, 'revision'> = {}): KvOperation<KvItem | null> =>
    get(key, known(options, ['revision']).revision),
  /** The keys with `prefix`, all that `query` selects if it has no `limit`. Throws `InvalidOption`. */
  range: (prefix: string, query: RangeOptions = {}): KvOperation<KvPage> => {
    checkNames(query, rangeNames)
    checkRange(query)
    return question(either.map((start: Key) => rangeCommand(withPrefix(start), query))(commands.keyIn(prefix)), ['Ranged'], pageOf)
  },
}

/** Not an operation of a transaction: a `Txn` says the same with conditions. */
export const compareAndSet = (
  key: string,
  value: string | Uint8Array,
  revision: number,
): Question<({ readonly _tag: 'Written' } & KvWritten) | KvConflict> =>
  question(commands.compareAndSet(key, value, revision), ['Written', 'Conflict'], (answer) =>
    answer._tag === 'Written' ? { _tag: 'Written', revision: answer.revision } : { _tag: 'Conflict', item: itemOrNull(answer.kv) },
  )

export const put = (key: string, value: string | Uint8Array, lease: string | undefined): KvOperation<KvWritten> =>
  question(commands.put(key, value, lease), ['Written'], writtenOf)

export const get = (key: string, revision: number | undefined): KvOperation<KvItem | null> =>
  question(commands.get(key, revision), ['Got'], ({ kv }) => itemOrNull(kv))
