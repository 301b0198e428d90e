import { type Draft, enableMapSet } from 'immer'
import { fn, having, optional } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { classOf } from '../../src/options/kind.js'
import { isStandardSchema } from '../../src/options/standardSchema.js'
import { checkNames } from '../../src/options/names.js'
import type { Answer, Decline, ReasonOf } from '../../src/values/reply.js'
import type { ScanServerFactory } from '../server/scanRaft.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { IoTsCodec } from '../wire/checkedJson.js'
import type { Codec } from '../wire/codec.js'
import type { ScanInternals } from './internals.js'
import { nextState } from './nextState.js'
import { notAsync } from './runReducer.js'
import { createScanServer } from './scanServer.js'
import { storingOf } from './storing.js'

/** The options of `scanMachine`. */
type ScanOptions<C, S, R> = {
  /**
   * Turns the state into a snapshot and back: a `Codec`, or a codec of io-ts. It checks the state after each
   * command. Arrays and records of io-ts or zod are checked only in their changed rows. Default: JSON.
   */
  readonly codec?: Codec<S> | IoTsCodec<S>
  /** Selects what the proposer of a command gets, unless the reducer answers. Default: the state after the command. */
  readonly result?: (state: S, command: C, previous: S) => R
}

/* eslint-disable @typescript-eslint/no-invalid-void-type -- a reducer that writes to its draft returns nothing */
/* eslint-disable @typescript-eslint/unified-signatures -- a union of reducers would infer nothing */

/** A reducer may return the next state, nothing after it has written to its draft, or a reply. */
type Returned<S> = S | void | Answer<unknown, S> | Decline<unknown>

/**
 * The seed for a reducer whose parameter names the type `S`, so that `{}`, `[]` and `null` do not narrow it. It is
 * `never` if the reducer names no type, or only a part of the seed: the next overload then takes the seed's type.
 */
type SeedOf<S, Seed> = unknown extends S ? never : Seed extends object ? (keyof Seed extends KeysOf<S> | keyof [] ? S : never) : S
type KeysOf<S> = S extends unknown ? keyof S : never

/** `never` unless a reducer that returns `T` may reply. One that returns `any` does not count. */
type IfReplies<T> = unknown extends T ? never : T extends Answer<unknown, unknown> | Decline<unknown> ? unknown : never

/** `never` unless the reducer has Redux's form: its parameter `P` admits `undefined`, although the seed is defined. */
type IfRedux<P, T, Seed> = unknown extends T ? never : undefined extends Seed ? never : undefined extends P ? unknown : never

/** The state of such a reducer. `combineReducers` also takes a partial state, but never returns one. */
type ReduxState<P, T, Seed> = Exclude<[T | Seed] extends [Extract<P, T>] ? Extract<P, T> : P, undefined>

/** Without type arguments, `Parameters` describes a reducer whose seed is null. */
type NullIfUnknown<S> = unknown extends S ? null : unknown

/** The result of a reducer that returns `T`: its answer, or `R` where it gives none. */
type ResultOf<T, R> = T extends Answer<infer V, unknown> ? V : T extends Decline<unknown> ? never : R

/**
 * Defines a state machine as RxJS's `scan` does: by a reducer and a seed. The reducer returns the next state, or writes
 * to its draft of immer. A server with this `stateMachine` takes snapshots by itself, and has `value$` and `readValue`.
 *
 * Only the leader runs the reducer, and the log holds each command with its outcome and its change. So you can deploy
 * another reducer, or a seed with a new field. If the reducer throws, the command changes nothing, and ends as `Threw`.
 * It may also return `answer(value)` or `decline(reason)`. Throws `InvalidOption`.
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
/** Defines a replicated `scan` whose reducer may return `answer` or `decline` (docs/scan.md). */
export function scanMachine<S, C, T extends Returned<S>, R = S, Seed = S>(
  reducer: (state: S, command: C) => T,
  seed: Seed & NoInfer<SeedOf<S, Seed> & IfReplies<T>>,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/**
 * Defines a replicated `scan` by a reducer and a seed (docs/scan.md). The reducer returns the next state, or changes
 * its draft.
 */
export function scanMachine<S, C, R = S, Seed = S>(
  reducer: (state: S, command: C) => NoInfer<S> | void,
  seed: Seed & NoInfer<SeedOf<S, Seed>>,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/**
 * Defines a replicated `scan` whose reducer may return `answer` or `decline` (docs/scan.md). The state has the type of
 * the seed.
 */
export function scanMachine<S, C, T extends Returned<S>, R = S>(
  reducer: ((state: S, command: C) => T) & NoInfer<IfReplies<T>>,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, ResultOf<T, R>, ReasonOf<T>>
/** Defines a replicated `scan` by a reducer and a seed (docs/scan.md). The state has the type of the seed. */
export function scanMachine<S, C, R = S>(
  reducer: (state: S, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/**
 * Defines a replicated `scan` for a state with `readonly` fields (docs/scan.md). The reducer takes a `Draft` of immer.
 */
export function scanMachine<S, C, R = S>(
  reducer: (draft: Draft<NoInfer<S>>, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/** Defines a replicated `scan` whose reducer takes a `Draft`, and may return `answer` or `decline` (docs/scan.md). */
export function scanMachine<S, C, T extends Returned<S>, R = S>(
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
export function scanMachine<Seed, C, R = unknown, S = Seed>(
  reducer: (state: S, command: C) => Returned<NoInfer<S>>,
  seed: NoInfer<S> | (Seed & NoInfer<S>),
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, unknown, unknown>
/** Defines a replicated `scan` by a reducer and a seed (docs/scan.md). */
// No call gets this far. `ReturnType` and `Parameters` read the last overload that takes the given number of type
// arguments, and programs depend on their types. This one is for `typeof scanMachine<S, C>`.
export function scanMachine<S, C, R = S>(
  reducer: (draft: Draft<NoInfer<S>>, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/** Defines a replicated `scan` by a reducer and a seed (docs/scan.md). */
// This one is for `typeof scanMachine` alone. TypeScript also reports a mistake against the last overload, so it is
// plain enough that the message names the wrong field.
export function scanMachine<Seed, C, R, S = Seed>(
  reducer: (state: S & NullIfUnknown<S>, command: C) => Returned<NoInfer<S>>,
  seed: (NoInfer<S> | (Seed & NoInfer<S>)) & NullIfUnknown<S>,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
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

const checkArguments = <C, S>(reducer: unknown, options: ScanOptions<C, S, unknown>): void => {
  fn('reducer', reducer)
  if (classOf(reducer) === 'AsyncFunction') throw new InvalidOption('reducer', notAsync)
  checkNames(options, ['codec', 'result'])
  optional(fn)('result', options.result)
  if (isStandardSchema(options.codec)) throw new InvalidOption('codec', 'is a schema: write json(schema)')
  optional(having('encode', 'decode'))('codec', options.codec)
}
