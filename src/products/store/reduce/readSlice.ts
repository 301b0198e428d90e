import { supports } from '../../../values/formats.js'
import { forReaders } from '../../../values/forReaders.js'
import { copyOf, isRecord, partAt } from '../../../values/state.js'
import { type Transaction, transactionOf } from './context.js'
import { type AnySlice, definition } from './definition.js'
import type { ReducerContext } from './reducer.js'

/**
 * Lets a reducer read another slice. Returns that slice's frozen state, after all earlier commands. If a page has not
 * received the data that the reducer reads, it does not predict the command.
 *
 * @example
 * const billing = slice({ name: 'billing', initial: { seats: 5 }, reducers: {} })
 * const invited = reducer(t.string, (members: string[], name, context) =>
 *   members.length < readSlice(context, billing).seats ? void members.push(name) : decline('full'),
 * )
 */
export function readSlice<S extends AnySlice>(context: ReducerContext, slice: S): Readonly<S[typeof definition]['initial']>
export function readSlice(context: ReducerContext, slice?: Partial<AnySlice>): unknown {
  const transaction = transactionOf(context)
  const name = slice?.[definition]?.name
  if (transaction === undefined || name === undefined)
    throw new TypeError('`readSlice` takes the third argument of a reducer, uncopied, and a slice. In a test, use `pureStore`.')
  const { state, initial, rules } = transaction
  if (name === transaction.name) return refuse(transaction, `A reducer of ${name} reads that slice through its draft.`)
  if (!supports(rules, 'changes')) return refuse(transaction, 'Reducers cannot read other slices until rxraft is upgraded on every server.')
  if (!Object.hasOwn(initial, name)) return refuse(transaction, `The store has no slice ${name}: add it to \`slices\`.`)
  if (!Object.hasOwn(rules.received ?? state, name))
    return refuse(transaction, `The slice ${name} is not in the state yet: read it only from the \`version\` on that brings it.`)
  const read = forReaders(state[name])
  return guardMissingFields(transaction.guard?.(read) ?? read, name, transaction)
}

/** The command fails even if its reducer catches this. */
const refuse = (transaction: Transaction, problem: string): never => {
  transaction.refusal = new Error(problem)
  throw transaction.refusal
}

/** A view may leave fields out, and a query brings only some rows of a table. */
const guardMissingFields = (slice: unknown, name: string, transaction: Transaction): unknown => {
  const { received } = transaction.rules
  const initial = transaction.initial[name]
  if (received === undefined || !isRecord(slice) || !isRecord(initial)) return slice
  const missing = Object.keys(initial).filter((field) => partAt(received, [name, field]) === undefined)
  if (missing.length === 0) return slice
  const guarded = copyOf(slice)
  for (const field of missing)
    Object.defineProperty(guarded, field, { enumerable: true, get: () => refuse(transaction, `This page lacks ${field}.`) })
  return Object.freeze(guarded)
}
