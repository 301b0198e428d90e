import { type Draft, enableMapSet } from 'immer'
import { fn, having, optional } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { classOf } from '../../src/options/kind.js'
import { isStandardSchema } from '../../src/options/standardSchema.js'
import { checkNames } from '../../src/options/names.js'
import type { ReasonOf } from '../../src/values/reply.js'
import type { ScanServerFactory } from '../server/scanRaft.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { IoTsCodec } from '../wire/checkedJson.js'
import type { Codec } from '../wire/codec.js'
import type { ScanInternals } from './internals.js'
import { nextState } from './nextState.js'
import type { IfRedux, IfReplies, ReduxState, ResultOf, Returned, SeedOf } from './reducerTypes.js'
import { notAsync } from './runReducer.js'
import { createScanServer } from './scanServer.js'
import { storingOf } from './storing.js'

/* eslint-disable @typescript-eslint/no-invalid-void-type -- a reducer that writes to its draft returns nothing */

/**
 * Defines a state machine as RxJS's `scan` does: by a reducer and a seed. The reducer returns the next state, or writes
 * to its draft of immer. A server with this `stateMachine` takes snapshots by itself, and has `value$` and `readValue`.
 *
 * Only the leader runs the reducer, and the log holds each command with its outcome and its change. So you can deploy
 * another reducer, or a seed with a new field. If the reducer throws, the command changes nothing, and ends as `Threw`.
 * It may also return `answer(value)` or `decline(reason)`. Throws `InvalidOption`.
 *
 * Unlike `scan`, it needs a seed, and gives the reducer no index. A state, an answer and a reason have at most 256
 * levels. The reducer must not freeze its draft. If it returns a value that looks like a mistake, such as `null` or one
 * row, the command fails. Return `answer(undefined, nextState)` if that value is your next state.
 *
 * @example
 * const sum = scanMachine((total: number, n: number) => total + n, 0)
 * createRaft({ id: 'n1', network, storage, stateMachine: sum }).value$.subscribe(console.log)
 */
export function scanMachine<P, C, T extends Returned<P>, Seed, S extends P = ReduxState<P, T, Seed>, R = S>(
  reducer: (state: P, command: C) => T,
  seed: Seed & NoInfer<SeedOf<P, Seed> & IfRedux<P, T, Seed>>,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/** Defines a replicated `scan` whose reducer names the type of the state (docs/scan.md). */
export function scanMachine<S, C, R = S, T extends Returned<S> = S | void, Seed = S>(
  reducer: (state: S, command: C) => T,
  seed: Seed & NoInfer<SeedOf<S, Seed>>,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/** Defines a replicated `scan` whose reducer may reply, and whose seed gives the type of the state (docs/scan.md). */
export function scanMachine<S, C, T extends Returned<S>, R = S>(
  reducer: ((state: S, command: C) => T) & NoInfer<IfReplies<T>>,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/** Defines a replicated `scan` whose seed gives the type of the state (docs/scan.md). */
export function scanMachine<S, C, R = S>(
  reducer: (state: S, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/** Defines a replicated `scan` whose state has `readonly` fields, so its reducer takes a `Draft` (docs/scan.md). */
export function scanMachine<S, C, R = S, T extends Returned<S> = S | void>(
  reducer: (draft: Draft<NoInfer<S>>, command: C) => T,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/** Defines a replicated `scan` whose state is null until the first command (docs/scan.md). */
export function scanMachine<Seed extends null, C, Next, R = Next>(
  reducer: (state: NoInfer<Seed>, command: C) => Next,
  seed: Seed,
  options?: ScanOptions<NoInfer<C>, NoInfer<Next | Seed>, R>,
): ScanMachine<C, Next | Seed, R>
/** Defines a replicated `scan` whose result and reasons cannot be inferred, as with explicit types (docs/scan.md). */
// TypeScript reports a mistake against the last overload. So this one is plain, and the message names the wrong field.
export function scanMachine<Seed, C, R = unknown, S = Seed>(
  reducer: (state: S, command: C) => Returned<NoInfer<S>>,
  seed: NoInfer<S> | (Seed & NoInfer<S>),
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, unknown, unknown>
export function scanMachine<S, C>(
  reducer: (draft: never, command: C) => unknown,
  seed: S,
  options: ScanOptions<C, S, unknown> = {},
): ScanMachine<C, S, unknown> & ScanInternals<C, S, unknown> & ScanServerFactory {
  checkArguments(reducer, options)
  const { result } = options
  const storing = storingOf(options.codec, seed)
  const { encode, decode, forReaders, seedData } = storing
  const definition = { reducer, seed: decode(seedData), storing }
  if (!storing.isJson) enableMapSet()

  const reduce: ScanInternals<C, S, unknown>['reduce'] = (previous, command, run = {}) => {
    const { next: state, answer, reduced, checked } = nextState(definition, previous, command, run)
    if (answer !== undefined) return { state, result: answer.value, isAnswer: true, ...(checked && { checked }) }
    return { state, result: result === undefined ? state : result(state, reduced, previous), ...(checked && { checked }) }
  }
  return {
    _tag: 'ScanMachine',
    seed: () => decode(seedData),
    reduce,
    codec: { encode, decode: (data) => forReaders((json) => decode(data, json), data) },
    storing,
    result,
    createServer: createScanServer,
  }
}

/** The options of `scanMachine`. */
type ScanOptions<C, S, R> = {
  /**
   * Turns the state into bytes and back: `json(schema)`, a codec of io-ts, or your own `Codec`. Default: JSON, which
   * leaves out fields that are `undefined`.
   *
   * The codec must give each new state back unchanged, or the command fails. So the seed and each new row must already
   * have the defaults of the schema. Put a conversion into `decode` or into a command, and not into a transform or a
   * `.catch` of zod. A deep comparison in the reducer also sees the stored fields that the codec does not know.
   *
   * The codec sees only the changed rows of these collections, and every other part whole:
   *
   * - io-ts: `array`, `readonlyArray`, and `record` with the key `t.string`. They may stand within `type`, `partial`,
   *   `strict`, `exact`, `readonly`, and an intersection of objects with distinct fields. Install only one copy of
   *   io-ts, in the version that rxraft has.
   * - zod 4: `array`, and `record` with a string as its key. They may stand within `object`, `optional`, `nullable`,
   *   `default` and `readonly`.
   *
   * A check on such a schema, such as `.min` or `.refine`, makes the codec see all its rows. So do bytes or instances
   * of classes in the state, and a `Date` that the reducer changes in place. A value of `Temporal` has no such cost.
   */
  readonly codec?: Codec<S> | IoTsCodec<S>
  /**
   * Selects what the proposer of a command gets, unless the reducer answers. Default: the state after the command.
   *
   * Plain JSON of up to a kilobyte travels through the log. For any other value, a follower calls this function itself,
   * so do not read the clock here. If that call throws, the proposal ends as `Indeterminate`, although it was applied.
   */
  readonly result?: (state: S, command: C, previous: S) => R
}

const checkArguments = <C, S>(reducer: unknown, options: ScanOptions<C, S, unknown>): void => {
  fn('reducer', reducer)
  if (classOf(reducer) === 'AsyncFunction') throw new InvalidOption('reducer', notAsync)
  checkNames(options, ['codec', 'result'])
  optional(fn)('result', options.result)
  if (isStandardSchema(options.codec)) throw new InvalidOption('codec', 'is a schema: write json(schema)')
  optional(having('encode', 'decode'))('codec', options.codec)
}
