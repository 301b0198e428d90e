import { type Draft, enableMapSet, freeze, Immer } from 'immer'
import { fn, having, optional, record } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { classOf } from '../../../src/options/kind.js'
import { isStandardSchema } from '../../../src/options/standardSchema.js'
import { withoutPollution } from '../../../src/pollution.js'
import { describeThrown } from '../../base/text/thrown.js'
import type { IoTsCodec } from '../wire/checkedJson.js'
import { type Codec, commandBytes, json } from '../wire/codec.js'
import type { ScanMachine } from './definition.js'
import { copyMutableParts, isMutable } from './mutableParts.js'
import { type RoundTrip, throughCodec, throughJson } from './roundTrip.js'
import { createScanServer, type ScanServerFactory } from './scanServer.js'

/** The options of `scanMachine`. */
export interface ScanOptions<C, S, R> {
  /**
   * Turns the state into a snapshot and back: a `Codec`, or a codec of io-ts. It runs on the whole state after each
   * command. Default: JSON, which checks only what has changed.
   */
  readonly codec?: Codec<S> | IoTsCodec<S>
  /** Selects what the proposer of a command gets. Default: the state after the command. */
  readonly result?: (state: S, command: C, previous: S) => R
}

/**
 * Defines a state machine as RxJS's `scan` does: by a reducer and a seed. The reducer returns the next state, or writes
 * to its draft of immer. A server with this `stateMachine` takes snapshots by itself, and has `value$` and `readValue`.
 *
 * Every server runs the reducer, again at each start. So it must be deterministic, and keep its meaning. If it throws,
 * the command changes nothing, and ends as `Threw`. Throws `InvalidOption`.
 *
 * @example
 * const sum = scanMachine((total: number, n: number) => total + n, 0)
 * createRaft({ id: 'n1', network, storage, stateMachine: sum }).value$.subscribe(console.log)
 */
export function scanMachine<S, C, R = S>(
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- a reducer that writes to its draft returns nothing
  reducer: (state: S, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
/** The same for a state with `readonly` fields, whose reducer takes a `Draft`. */
export function scanMachine<S, C, R = S>(
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type, @typescript-eslint/unified-signatures -- a union would infer nothing
  reducer: (draft: Draft<NoInfer<S>>, command: C) => NoInfer<S> | void,
  seed: S,
  options?: ScanOptions<NoInfer<C>, NoInfer<S>, R>,
): ScanMachine<C, S, R>
export function scanMachine<S, C>(
  reducer: (draft: never, command: C) => unknown,
  seed: S,
  options: ScanOptions<C, S, unknown> = {},
): ScanMachine<C, S, unknown> & ScanServerFactory {
  checkArguments(reducer, options)
  const { result = (state: S): S => state } = options
  const codec = codecOf(options.codec)
  const roundTrip = options.codec === undefined ? throughJson : throughCodec(codec)
  const seedBytes = encodeSeed(seed, codec, roundTrip)
  const immer = new Immer({ autoFreeze: false })
  if (options.codec !== undefined) enableMapSet()

  const produce = (state: S, command: C): S => {
    const recipe = (draft: unknown): unknown => withoutPollution(() => refusePromise(reducer(draft as never, command)), true, usePrefix)
    if (typeof state !== 'object') return requireState(recipe(state)) as S
    if (!isMutable(state)) return immer.produce<S>(state, (draft) => recipe(draft) as Draft<S>)
    const returned = recipe(state)
    return returned === undefined ? state : (returned as S)
  }
  const reduce: ScanMachine<C, S, unknown>['reduce'] = (previous, command) => {
    const produced = produce(options.codec === undefined ? previous : copyMutableParts(previous, codec), command)
    const state = freeze(roundTrip(produced, previous), true)
    return { state, result: result(state, command, previous) }
  }
  return { _tag: 'ScanMachine', seed: () => codec.decode(seedBytes), reduce, codec, createServer: createScanServer }
}

const usePrefix = 'Give the keys that users choose a prefix.'
const notAsync = 'must not be async: wait before you propose, and put what you get into the command'

const checkArguments = <C, S>(reducer: unknown, options: ScanOptions<C, S, unknown>): void => {
  fn('reducer', reducer)
  if (classOf(reducer) === 'AsyncFunction') throw new InvalidOption('reducer', notAsync)
  record('options', options)
  const unknown = Object.keys(options).find((name) => name !== 'codec' && name !== 'result')
  if (unknown !== undefined) throw new InvalidOption(unknown, 'is not an option of scanMachine: there are codec and result')
  optional(fn)('result', options.result)
  if (isStandardSchema(options.codec)) throw new InvalidOption('codec', 'is a schema: write json(schema)')
  optional(having('encode', 'decode'))('codec', options.codec)
}

const refusePromise = (returned: unknown): unknown => {
  if (classOf(returned) !== 'Promise') return returned
  // Its rejection must not end every server that applies the command.
  Promise.resolve(returned).catch(() => undefined)
  throw new TypeError(`The reducer ${notAsync}.`)
}

/** A primitive has no draft, so `sum += n` would change nothing without a word. */
const requireState = (returned: unknown): unknown => {
  if (returned === undefined) throw new TypeError('The reducer must return the next state if the state is not an object.')
  return returned
}

const isIoTs = <S>(codec: Codec<S> | IoTsCodec<S>): codec is IoTsCodec<S> => 'validate' in codec

/** The states that it decodes are frozen, and share no bytes. */
const codecOf = <S>(given: Codec<S> | IoTsCodec<S> = json<S>()): Codec<S> => {
  const codec = isIoTs(given) ? json(given) : given
  return { encode: (state) => commandBytes(codec, state), decode: (data) => freeze(codec.decode(new Uint8Array(data)), true) }
}

const encodeSeed = <S>(seed: S, codec: Codec<S>, roundTrip: RoundTrip): Uint8Array => {
  try {
    return codec.encode(roundTrip(seed))
  } catch (error) {
    throw new InvalidOption('seed', `cannot be stored in a snapshot (${describeThrown(error).replace(/\.$/, '')})`)
  }
}
