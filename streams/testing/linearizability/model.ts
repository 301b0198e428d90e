import type { Operation } from './operation.js'

/**
 * A sequential object: what each operation does to its state. The checker asks if the operations of a history, in some
 * order, are steps of this model.
 *
 * @example
 * // A counter: each operation adds to it and answers the sum.
 * const counter: Model<number, number, number> = {
 *   partition: () => '',
 *   initial: 0,
 *   step: (sum, add, answer) => (answer === undefined || answer === sum + add ? [sum + add] : []),
 *   print: (add, answer) => `add ${add} → ${answer ?? '?'}`,
 * }
 */
export interface Model<State, Input, Output> {
  /**
   * Operations of different partitions do not affect each other, so each partition is checked by itself:
   * linearizability is local (Herlihy and Wing 1990, §3.3).
   */
  readonly partition: (operation: Operation<Input, Output>) => string
  /** The state that each partition begins in. */
  readonly initial: State
  /**
   * The states after `input`, if it answers `output`; with any answer if `output` is undefined. None if it cannot
   * answer so.
   */
  readonly step: (state: State, input: Input, output: Output | undefined) => ReadonlyArray<State>
  /**
   * The key that distinguishes states. Default: the state itself, which must then be a string, a number, null or the
   * like.
   */
  readonly keyOf?: (state: State) => unknown
  /**
   * True if an operation that answered `output` leaves every state as it was. Such an operation is done as soon as it
   * may be, which makes the search faster.
   */
  readonly onlyReads?: (input: Input, output: Output) => boolean
  /** `put "1"`, `get → "1"`; without the output if that is unknown. */
  readonly print: (input: Input, output: Output | undefined) => string
  /**
   * True if the answer of `reader` may come from `writer`. When the checker makes an illegal history smaller, it keeps
   * the operations that an answer may come from. Otherwise a stale read would look like the read of a value that no
   * operation wrote.
   */
  readonly explains?: (writer: Operation<Input, Output>, reader: Operation<Input, Output>) => boolean
}

/**
 * A model without its types, for code that keeps models of many kinds and gives each its own operations.
 *
 * @example
 * const model = { linearizable: erased(keyValueModel) } // as a `Workload` takes it
 */
export const erased = <State, Input, Output>(model: Model<State, Input, Output>): Model<unknown, unknown, unknown> =>
  model as unknown as Model<unknown, unknown, unknown>
