import type { Guard } from '../../../inheritedNames.js'
import { shareWeakMap } from '../../../platform.js'
import type { State } from '../../../values/state.js'
import type { ReducerContext } from './reducer.js'

/** Gives a reducer another context: that of a former format, or one that is watched. */
export type AdaptContext = (context: ReducerContext) => ReducerContext

/** What `readSlice` needs of a running command. */
export interface Transaction {
  /** The slice that the command changes. */
  readonly name: string
  readonly state: State
  readonly initial: State
  /** A prediction has `received`: the slices as a server has sent them. */
  readonly rules: { readonly logFormat: number; readonly received?: State | undefined }
  /** Absent unless the command holds a name that objects inherit. */
  readonly guard?: Guard | undefined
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
