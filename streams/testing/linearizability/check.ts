import { InvalidOption } from '../../../src/options/invalidOption.js'
import { kindOf } from '../../../src/options/kind.js'
import { namesIn } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import { checkLimits } from '../limit.js'
import type { Model } from './model.js'
import { checkTimes, endOf, type Operation } from './operation.js'
import { type SearchLimits, searchOrder } from './search.js'
import { shrink } from './shrink.js'

/**
 * The verdict on a history. `Legal` and `Illegal` are exact; `Unknown` says which limit ended the search.
 *
 * @example
 * const describe = (verdict: Verdict<KeyValueInput, KeyValueOutput>): string => (verdict._tag === 'Illegal' ? verdict.text : verdict._tag)
 * describe(checkLinearizability([], keyValueModel)) // 'Legal'
 */
export type Verdict<Input, Output> =
  | {
      readonly _tag: 'Legal'
      /** The number of operations, and of the states looked at. */
      readonly operations: number
      readonly states: number
    }
  | {
      readonly _tag: 'Illegal'
      readonly partition: string
      /** A small part of the history that is illegal by itself. */
      readonly history: ReadonlyArray<Operation<Input, Output>>
      /** The same as text: a sentence, then one line for each operation. */
      readonly text: string
    }
  | {
      readonly _tag: 'Unknown'
      /** The first partition that met a limit; null if the whole history met one. */
      readonly partition: string | null
      readonly limit: keyof SearchLimits | 'maxOperations'
      readonly value: number
    }

const defaultLimits: SearchLimits = { maxStates: 2_000_000, maxSteps: 20_000_000 }

/**
 * Checks if a history is linearizable: each operation took effect at one moment between its call and its return
 * (Herlihy and Wing 1990). The check is exact and deterministic. An operation precedes another if it returned *before*
 * the other was called, not at the same time.
 *
 * Each partition is searched by itself, within `limits`. The search for a small part of an illegal history may take ten
 * times as many steps as the search that found it illegal. Throws an `Error` if an operation returns before it is
 * called, or if a read returns `undefined`. An empty history is `Legal`, with 0 `operations`.
 *
 * Record `null` for "no value", and `return: null` if no answer came. Assert that your history has operations. The
 * verdict is `Unknown` if too many operations on one key are concurrent.
 *
 * @example
 * const { _tag } = checkLinearizability(
 *   [
 *     { client: 1, key: 'x', call: 0, return: 10, input: { _tag: 'Put', value: 'a' }, output: null },
 *     { client: 2, key: 'x', call: 20, return: 30, input: { _tag: 'Get' }, output: null },
 *   ],
 *   keyValueModel,
 * )
 * // Illegal: the put had returned when the get was called
 */
export const checkLinearizability = <State, Input, Output>(
  history: ReadonlyArray<Operation<Input, Output>>,
  model: Model<State, Input, Output>,
  limits: Partial<SearchLimits> = {},
): Verdict<Input, Output> => {
  const bounds = { ...defaultLimits, ...known(limits, namesIn(defaultLimits)) }
  checkLimits({ maxStates: bounds.maxStates, maxSteps: bounds.maxSteps })
  const partitions = new Map<string, Operation<Input, Output>[]>()
  for (const operation of history) {
    checkTimes(operation)
    checkOutput(operation, model)
    const key = model.partition(operation)
    if (typeof key === 'object' && (key as unknown) !== null)
      throw new InvalidOption('model.partition', `must return a string, not ${kindOf(key)}`)
    const partition = partitions.get(key)
    if (partition === undefined) partitions.set(key, [operation])
    else partition.push(operation)
  }
  let states = 0
  let unknown: Extract<Verdict<Input, Output>, { readonly _tag: 'Unknown' }> | null = null
  for (const [partition, operations] of partitions) {
    const outcome = searchOrder(operations, model, bounds)
    states += outcome.states
    if (outcome.legal === false) return illegal(partition, operations, model, bounds, outcome.steps)
    if (outcome.limit !== null) unknown ??= { _tag: 'Unknown', partition, limit: outcome.limit, value: bounds[outcome.limit] }
  }
  return unknown ?? { _tag: 'Legal', operations: history.length, states }
}

/** To a model, `undefined` is any answer. So a read that returned it would always be legal. */
const checkOutput = <State, Input, Output>(operation: Operation<Input, Output>, model: Model<State, Input, Output>): void => {
  if (operation.return !== null && operation.output === undefined && model.onlyReads?.(operation.input, operation.output) === true)
    throw new Error(`a read of client ${operation.client} returns at ${operation.return} without an output: write null for "no value"`)
}

const illegal = <State, Input, Output>(
  partition: string,
  operations: ReadonlyArray<Operation<Input, Output>>,
  model: Model<State, Input, Output>,
  limits: SearchLimits,
  steps: number,
): Verdict<Input, Output> => {
  let left = Math.max(10 * steps, 1_000_000)
  const history = shrink(operations, model, (part) => {
    if (left <= 0) return false
    const outcome = searchOrder(part, model, { ...limits, maxSteps: Math.min(limits.maxSteps, left) })
    // The preparation of a search costs something too.
    left -= outcome.steps + part.length
    return outcome.legal === false
  })
  const where = partition === '' ? '' : ` of ${JSON.stringify(partition)}`
  const head = `Not linearizable: of the ${operations.length} operations${where}, these ${history.length} allow no order.`
  return { _tag: 'Illegal', partition, history, text: [head, ...printHistory(history, model)].join('\n') }
}

const maxBars = 24

/**
 * A line for each operation: the client, its times and the operation. If there are not too many, a bar shows when it
 * was in progress.
 */
const printHistory = <State, Input, Output>(
  history: ReadonlyArray<Operation<Input, Output>>,
  { print }: Pick<Model<State, Input, Output>, 'print'>,
): ReadonlyArray<string> => {
  const inOrder = [...history].sort((a, b) => a.call - b.call || endOf(a) - endOf(b))
  const times = [...new Set(inOrder.flatMap((operation) => [operation.call, endOf(operation)]))].sort((a, b) => a - b)
  const bar = (operation: Operation<Input, Output>): string => {
    const from = 2 * times.indexOf(operation.call)
    const to = 2 * times.indexOf(endOf(operation))
    return `${' '.repeat(from)}├${'─'.repeat(Math.max(0, to - from - 1))}${operation.return === null ? '…' : '┤'}`
  }
  const columns = inOrder.map((operation) => [
    `client ${operation.client}`,
    `[${operation.call}, ${operation.return ?? '…'}]`,
    ...(inOrder.length > maxBars ? [] : [bar(operation)]),
    print(operation.input, operation.output),
  ])
  const widths = (columns[0] ?? []).map((_, i) => Math.max(...columns.map((row) => row[i]!.length)))
  return columns.map((row) => `  ${row.map((text, i) => (i === row.length - 1 ? text : text.padEnd(widths[i]!))).join('  ')}`)
}
