import { shareWeakMap } from '../../platform.js'
import { supports } from '../format/formats.js'
import type { State } from '../values/state.js'
import type { ReducerContext } from './reducer.js'

/** The problem of a command without a time, whose reducer reads `now`. */
export const missingTimeProblem = 'Commands have no `now` until rxraft is upgraded on every server.'

/**
 * The prototype of a context from before `user` or `now`. Only a reducer that names such a field meets it. One that
 * keeps, copies, lists or answers its context sees the object that the release of its entry made.
 */
const laterFields: object = new Proxy(Object.prototype, {
  get: (prototype, key, context): unknown => {
    if (key === 'now') throw new Error(missingTimeProblem)
    return key === 'user' ? null : Reflect.get(prototype, key, context)
  },
})

/** The context of a command under a format of the log. `now` is undefined for a command without a time. */
export const makeReducerContext = (rules: { readonly logFormat: number }, { version, user, now }: ContextFields): ReducerContext => {
  if (now !== undefined) return { version, user: user ?? null, now }
  const fields = supports(rules, 'users') || user !== undefined ? { version, user: user ?? null } : { version }
  return Object.setPrototypeOf(fields, laterFields) as ReducerContext
}

interface ContextFields {
  readonly version: number
  readonly user: string | undefined
  readonly now: number | undefined
}

/** What `readSlice` needs of a running command. */
export interface Transaction {
  /** The slice that the command changes. */
  readonly name: string
  readonly state: State
  readonly initial: State
  /** A prediction has `received`: the slices as a server has sent them. */
  readonly rules: { readonly logFormat: number; readonly received?: State | undefined }
  /** Set by a read that has failed. */
  refusal?: Error
}

/**
 * A reducer may store or spread its context, so that has no field for this. All copies of this package share the map,
 * because slices may be bundled with their own.
 */
const transactions = shareWeakMap<Transaction>('rxraft.transactions')

export const transactionOf = (context: ReducerContext): Transaction | undefined => transactions.get(context)

export const runInTransaction = (context: ReducerContext, transaction: Transaction, recipe: () => unknown): unknown => {
  transactions.set(context, transaction)
  try {
    const returned = recipe()
    if (transaction.refusal !== undefined) throw transaction.refusal
    return returned
  } finally {
    transactions.delete(context)
  }
}
