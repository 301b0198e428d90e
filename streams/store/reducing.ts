import { enablePatches, freeze, Immer, type Patch } from 'immer'
import * as either from '../../src/either.js'
import type { LoggedCommand, Reply, StoreCommand } from '../../src/store/entry.js'
import { type Flaw, flawOf, isBytes } from '../../src/store/plain.js'
import { asRestored, exactPatches, trust } from './alike.js'
import { textOf, valueOf } from './text.js'
import { unawaited } from './unawaited.js'
import { InvalidOption } from '../base/options/invalidOption.js'
import { explain } from '../base/options/explain.js'
import { validated } from '../base/options/standardSchema.js'
import type { AnyReducer } from './reducer.js'
import { type Answer, type Decline, isDecline, isReply } from './reply.js'
import { type AnySlice, definition, type SliceDefinition } from './slice.js'

/** The state of all slices, by their names. */
export type State = Readonly<Record<string, unknown>>

/** The end of one command. A reducer that throws leaves the state as it was; then `problem` says why. */
export interface Reduced {
  readonly state: State
  readonly patches: ReadonlyArray<Patch>
  readonly problem: string | null
  /** Absent unless the reducer answered or declined. */
  readonly reply?: Reply
}

/** A command that may be dispatched: as a reducer gets it, and as the text that is sent. */
export interface Checked {
  readonly command: StoreCommand
  readonly text: string
}

/**
 * A command that no server could reduce. Nothing was proposed.
 *
 * @example
 * try {
 *   store.dispatch(counter.added(NaN))
 * } catch (error) {
 *   if (error instanceof InvalidCommand) console.error(error.type, error.message)
 * }
 */
export class InvalidCommand extends Error {
  override readonly name = 'InvalidCommand'
  constructor(
    /** The `type` of the command. */
    readonly type: string,
    reason: string,
  ) {
    super(`${type}: ${reason}`)
  }
}

/** The settings of immer are ours alone: a program may change those of its own copy. */
const immer = new Immer({ autoFreeze: true })

/** The longest problem that is kept for a client. */
const maxProblem = 1_000

/** The longest answer or reason, as JSON. Every server keeps it for a retry, so this is part of the log's format. */
const maxReply = 1 << 16

/** The slices of a store as one pure function. */
export class Reducing {
  readonly initial: State
  private readonly slices: ReadonlyMap<string, SliceDefinition<unknown>>
  /** The parts of the state that were found plain. A command changes few parts, so only those are looked at. */
  private readonly sound = new WeakSet<object>()

  constructor(slices: Readonly<Record<string, AnySlice>>) {
    enablePatches()
    const definitions = Object.entries(slices).map(([name, slice]) => [name, definitionIn(name, slice)] as const)
    this.slices = new Map(definitions)
    this.initial = Object.freeze(Object.fromEntries(definitions.map(([name, { initial }]) => [name, frozen(initial)])))
  }

  /** The reducer of a command; undefined if this code does not know it. */
  reducerOf(type: string): AnyReducer | undefined {
    const slash = type.indexOf('/')
    const reducers = this.slices.get(type.slice(0, slash))?.reducers
    const name = type.slice(slash + 1)
    return reducers !== undefined && Object.hasOwn(reducers, name) ? reducers[name] : undefined
  }

  /**
   * A command that a program dispatches, checked. It is a copy, so the caller may change its own. Throws
   * `InvalidCommand`.
   */
  checked(given: StoreCommand): Checked {
    if (typeof given === 'function')
      throw new InvalidCommand('a function', 'thunks cannot be replicated: call it yourself, and dispatch its result')
    if (typeof (given as Partial<StoreCommand> | null | undefined)?.type !== 'string')
      throw new InvalidCommand('no command', 'it has no `type`: make it with a function of a slice')
    const { type, payload } = given
    const known = this.reducerOf(type)
    if (known === undefined) throw new InvalidCommand(type, 'no slice of this store has such a reducer')
    const logged = known.schema === undefined ? encoded(known.codec, payload) : validated(known.schema, payload, 'payload')
    if (either.isLeft(logged)) throw new InvalidCommand(type, logged.left)
    const text = plainTextOf(type, logged.right)
    return { text, command: valueOf(text) as StoreCommand }
  }

  /** The same at a page. Its server runs the schema itself, so `text` has the payload as it was given. */
  checkedAtPage(given: StoreCommand): Checked {
    const checked = this.checked(given)
    return this.reducerOf(given.type)!.schema === undefined ? checked : { ...checked, text: plainTextOf(given.type, given.payload) }
  }

  reduce(state: State, { type, payload, user }: LoggedCommand, version: number): Reduced {
    const { codec, recipe } = this.reducerOf(type)!
    const name = type.slice(0, type.indexOf('/'))
    const failed = (problem: string): Reduced => ({ state, patches: [], problem: problem.slice(0, maxProblem) })
    let replied: Pick<Reduced, 'reply'> = {}
    try {
      const decoded = codec.decode(payload)
      if (decoded._tag === 'Left') return failed(explain(decoded.left))
      const before = state[name]
      const reduced = (draft: unknown): unknown => {
        const returned: unknown = unawaited(recipe(draft, decoded.right, { version, user: user ?? null }))
        if (!isReply(returned)) return returned
        replied = { reply: replyOf(returned) }
        if (isDecline(returned)) throw new Error('The reducer declined the command.') // Immer then discards the draft.
        return returned.state
      }
      const [next, made] = isBytes(before) ? bytesWithPatches(before, reduced) : immer.produceWithPatches(before, reduced)
      const flaw = this.flawOf(next, name, before)
      if (flaw !== null) return failed(sentenceOf(flaw))
      if (next === before) return { state, patches: [], problem: null, ...replied }
      const patches = exactPatches(before, next, made, this.sound).map((patch) => ({ ...patch, path: [name, ...patch.path] }))
      return { state: Object.freeze({ ...state, [name]: asRestored(next, this.sound) }), patches, problem: null, ...replied }
    } catch (error) {
      return { ...failed(problemOf(error)), ...(replied.reply?.isDeclined === true && replied) }
    }
  }

  /** The state after patches. */
  patched(state: State, patches: ReadonlyArray<Patch>): State {
    return immer.applyPatches(state, patches)
  }

  /** Finds a value that cannot be replicated in a state, or in a part of it, that was made from `before`. */
  flawOf(state: unknown, path: string, before: unknown): Flaw | null {
    trust(before, this.sound)
    return flawOf(state, path, this.sound)
  }
}

/** A command of a page as the log will hold it. Left: why no server may reduce it. `version` is the one in force. */
export const admitted = (reducing: Reducing, { type, payload }: StoreCommand, version: number): either.Either<string, StoreCommand> => {
  const refused = (why: string): either.Either<string, never> => either.left(`${type}: ${why}`.slice(0, maxProblem))
  const known = reducing.reducerOf(type)
  if (known === undefined) return refused('no slice of this store has such a reducer')
  if (known.since > version) return refused(`it came with version ${known.since}, and version ${version} is in force`)
  const flaw = flawIn(payload, 'payload')
  if (flaw !== null) return refused(flaw)
  try {
    if (known.schema !== undefined) return either.right(reducing.checked({ type, payload }).command)
    const decoded = known.codec.decode(payload)
    return decoded._tag === 'Left' ? refused(explain(decoded.left)) : either.right(commandOf(type, payload))
  } catch (error) {
    return error instanceof InvalidCommand ? either.left(error.message.slice(0, maxProblem)) : refused(String(error))
  }
}

const problemOf = (thrown: unknown): string => {
  if (isReply(thrown)) return 'Return `answer(…)` or `decline(…)`: do not throw it.'
  return thrown instanceof Error ? thrown.message : String(thrown)
}

const commandOf = (type: string, payload: unknown): StoreCommand => (payload === undefined ? { type } : { type, payload })

const encoded = (codec: AnyReducer['codec'], payload: unknown): either.Either<string, unknown> => {
  const decoded = codec.decode(payload)
  if (codec.is(payload)) return either.right(codec.encode(payload))
  return either.left(decoded._tag === 'Left' ? explain(decoded.left) : `the payload is not ${codec.name}`)
}

/** Why a value cannot be replicated; null if it can. It may be `undefined` as a whole, and is then left out. */
const flawIn = (value: unknown, path: string): string | null => {
  const flaw = value === undefined ? null : flawOf(value, path)
  return flaw === null ? null : sentenceOf(flaw)
}

const plainTextOf = (type: string, payload: unknown): string => {
  const flaw = flawIn(payload, 'payload')
  if (flaw !== null) throw new InvalidCommand(type, flaw)
  return textOf(commandOf(type, payload))
}

/** A copy, because the value may have parts of the draft, which end with the recipe. Throws if it cannot be kept. */
const replyOf = (returned: Answer<unknown, unknown> | Decline<unknown>): Reply => {
  const { value } = returned
  const isDeclined = isDecline(returned)
  const flaw = flawIn(value, isDeclined ? 'the reason' : 'the answer')
  if (flaw !== null) throw new Error(flaw)
  const text = textOf({ isDeclined, value })
  if (text.length > maxReply) throw new Error(`A reply has at most ${maxReply} characters as JSON: keep a larger value in the state.`)
  return freeze(valueOf(text) as Reply, true)
}

/** Immer makes no draft of bytes. So a reducer gets them as they are, and returns others or nothing. */
const bytesWithPatches = (before: Uint8Array, reduced: (bytes: Uint8Array) => unknown): readonly [unknown, ReadonlyArray<Patch>] => {
  const next = freeze(reduced(before) ?? before, true)
  return [next, [{ op: 'replace', path: [], value: next }]]
}

/** A frozen copy, as it would come out of the log. */
export const frozen = <T>(value: T): T => freeze(valueOf(textOf(value)) as T, true)

const definitionIn = (name: string, slice: AnySlice): SliceDefinition<unknown> => {
  const found = (slice as Partial<AnySlice> | null)?.[definition]
  if (found === undefined) throw new InvalidOption(`slices.${name}`, 'must be made by `slice` or `fromSlice`')
  if (found.name !== name) throw new InvalidOption(`slices.${name}`, `has the name ${found.name}: give it the same name here`)
  return found as SliceDefinition<unknown>
}

const sentenceOf = ({ path, what }: Flaw): string => `${path} is ${what}: only JSON values and Uint8Arrays can be replicated`
