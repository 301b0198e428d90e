import { map, type OperatorFunction, take, toArray } from 'rxjs'
import { known } from '../../../src/options/given.js'
import { checkLimits } from '../limit.js'
import { checkLinearizability, type Verdict } from './check.js'
import type { Model } from './model.js'
import type { Operation } from './operation.js'
import type { SearchLimits } from './search.js'

/** The options of `linearizable`. */
export interface LinearizableOptions extends Partial<SearchLimits> {
  /**
   * The most operations that are kept until the history ends. Beyond it the verdict is `Unknown`, at once. Default
   * 10,000,000.
   */
  readonly maxOperations?: number
}

/**
 * Emits whether the operations are linearizable, when the source completes: until then an operation that is still under
 * way may explain any answer. Operations come in any order.
 *
 *   history  --a--b--c--|
 *   verdict  -----------(v|)
 *
 * @example
 * const operation$ = from<Operation<KeyValueInput, KeyValueOutput>[]>([])
 * operation$.pipe(linearizable(keyValueModel)) // one verdict
 */
export const linearizable = <State, Input, Output>(
  model: Model<State, Input, Output>,
  options: LinearizableOptions = {},
): OperatorFunction<Operation<Input, Output>, Verdict<Input, Output>> => {
  const { maxOperations = 10_000_000, ...limits } = known(options, ['maxOperations', 'maxStates', 'maxSteps'])
  checkLimits({ maxOperations })
  return (history$) =>
    history$.pipe(
      take(maxOperations + 1),
      toArray(),
      map((history) =>
        history.length > maxOperations
          ? { _tag: 'Unknown', partition: null, limit: 'maxOperations', value: maxOperations }
          : checkLinearizability(history, model, limits),
      ),
    )
}
