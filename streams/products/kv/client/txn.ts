import { either } from 'fp-ts'
import type { Txn } from '../../../../src/products/kv/command.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { whole } from '../../../../src/options/checks.js'
import { known } from '../../../../src/options/given.js'
import { type Asking, callNames, type CallOptions, expecting, type Question } from './asking.js'
import type { Command } from './commands.js'
import type { KvConflict, KvWritten } from './items.js'
import { type KvOperation, op } from './op.js'
import type { ClientFailure } from './outcome.js'
import { type KvCondition, when } from './when.js'

/**
 * The result of a transaction. `answers` has one answer for each operation that was done: those of `then` if it
 * succeeded, otherwise those of `else`.
 *
 * @example
 * const result: KvTxnResult<[KvWritten], [KvItem | null]> = await client
 *   .txn()
 *   .if(when.missing('lock'))
 *   .then(op.put('lock', 'mine'))
 *   .else(op.get('lock'))
 *   .commit()
 * const holder = result.succeeded ? 'me' : result.answers[0]?.value
 */
export type KvTxnResult<Then, Else> =
  | { readonly succeeded: true; readonly revision: number; readonly answers: Then }
  | { readonly succeeded: false; readonly revision: number; readonly answers: Else }

type Operations<Answers extends ReadonlyArray<unknown>> = { readonly [I in keyof Answers]: KvOperation<Answers[I]> }

/**
 * A transaction that is being written. Each method returns a new one, and `commit` sends it. `when` makes its
 * conditions, and `op` its operations.
 *
 * It is not a promise, although it has a `then`. An `await` without `commit()` does not compile; in JavaScript it fails
 * with `InvalidOption`.
 *
 * @example
 * // Moves a key if it has not changed since it was read.
 * const move = (from: KvItem, to: string): KvTxn<[KvWritten, KvDeleted]> =>
 *   client.txn().if(when.modRevision(from.key, '=', from.modRevision)).then(op.put(to, from.value), op.delete(from.key))
 */
export interface KvTxn<Then extends ReadonlyArray<unknown> = [], Else extends ReadonlyArray<unknown> = []> {
  /** All conditions must hold. Without any, the transaction succeeds. */
  if(...conditions: ReadonlyArray<KvCondition>): KvTxn<Then, Else>
  /** The operations that run if all conditions hold, in this order. */
  then<Answers extends ReadonlyArray<unknown>>(...operations: Operations<Answers>): KvTxn<[...Then, ...Answers], Else>
  /** The operations that run otherwise. */
  else<Answers extends ReadonlyArray<unknown>>(...operations: Operations<Answers>): KvTxn<Then, [...Else, ...Answers]>
  /** Sends it. All of its writes get one revision. If one operation is refused, none is done. */
  commit(options?: CallOptions): Promise<KvTxnResult<Then, Else>>
}

interface Parts {
  readonly conditions: ReadonlyArray<KvCondition>
  readonly success: ReadonlyArray<KvOperation<unknown>>
  readonly failure: ReadonlyArray<KvOperation<unknown>>
}

const nothing: Parts = { conditions: [], success: [], failure: [] }

/** Begins a transaction. */
export const txnOf = (ask: Asking['ask']): KvTxn => writing(ask, nothing)

const writing = <Then extends ReadonlyArray<unknown>, Else extends ReadonlyArray<unknown>>(
  ask: Asking['ask'],
  parts: Parts,
): KvTxn<Then, Else> => ({
  if: (...added) => writing(ask, { ...parts, conditions: [...parts.conditions, ...made('if', 'compare', added)] }),
  then: (...added) => writing(ask, { ...parts, success: [...parts.success, ...made('then', 'command', added)] }),
  else: (...added) => writing(ask, { ...parts, failure: [...parts.failure, ...made('else', 'command', added)] }),
  commit: (given = {}) => ask(questionOf<Then, Else>(parts), given, callNames),
})

/** Throws `InvalidOption` unless `when` or `op` made all of them. An `await` gives `then` two functions. */
const made = <T extends object>(name: string, has: keyof T & string, parts: ReadonlyArray<T>): ReadonlyArray<T> => {
  if (parts.every((part: unknown) => typeof part === 'object' && part !== null && has in part)) return parts
  throw new InvalidOption(
    name,
    `takes what ${has === 'compare' ? 'when' : 'op'} makes, such as ${has === 'compare' ? "when.exists('a')" : "op.get('a')"}; end a transaction with commit() before you await it`,
  )
}

/** The Rights among these. */
const sendable = <A>(all: ReadonlyArray<either.Either<ClientFailure, A>>): ReadonlyArray<A> =>
  all.flatMap((one) => (either.isRight(one) ? [one.right] : []))

const commandOf = ({ conditions, success, failure }: Parts): Command<Txn> => {
  const compares = conditions.map(({ compare }) => compare)
  const done = success.map(({ command }) => command)
  const otherwise = failure.map(({ command }) => command)
  return (
    [...compares, ...done, ...otherwise].find(either.isLeft) ??
    either.right({ _tag: 'Txn', compares: sendable(compares), success: sendable(done), failure: sendable(otherwise) })
  )
}

const questionOf = <Then extends ReadonlyArray<unknown>, Else extends ReadonlyArray<unknown>>(
  parts: Parts,
): Question<KvTxnResult<Then, Else>, Txn> => ({
  command: commandOf(parts),
  answerOf: (answer) => {
    const { succeeded, revision, answers } = expecting('TxnDone')(answer)
    const done = succeeded ? parts.success : parts.failure
    const results: ReadonlyArray<unknown> = done.map(({ answerOf }, i) => answerOf(answers[i]!))
    return { succeeded, revision, answers: results as Then & Else }
  },
})

/** A delete under the condition that the key still stands at a revision. */
export const deleteIf = async (
  ask: Asking['ask'],
  key: string,
  options: CallOptions & { readonly revision: number },
): Promise<({ readonly _tag: 'Deleted' } & KvWritten) | KvConflict> => {
  const { revision, ...given } = known(options, [...callNames, 'revision'])
  whole()('revision', revision)
  const result = await txnOf(ask)
    .if(when.modRevision(key, '=', revision))
    .then(op.delete(key))
    .else(op.get(key))
    .commit(given)
  return result.succeeded ? { _tag: 'Deleted', revision: result.revision } : { _tag: 'Conflict', item: result.answers[0] }
}
