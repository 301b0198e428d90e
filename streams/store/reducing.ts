import { enablePatches, freeze, Immer, type Patch } from 'immer'
import type { StoreCommand } from '../../src/store/entry.js'
import { type Flaw, flawOf, isBytes } from '../../src/store/plain.js'
import { asRestored, exactPatches, trust } from './alike.js'
import { textOf, valueOf } from './text.js'
import { InvalidOption } from '../base/options/invalidOption.js'
import { explain } from '../base/options/explain.js'
import { type AnyReducer, type AnySlice, definition, type SliceDefinition } from './slice.js'

/** The state of all slices, by their names. */
export type State = Readonly<Record<string, unknown>>

/** The end of one command. A reducer that throws leaves the state as it was; then `problem` says why. */
export interface Reduced {
  readonly state: State
  readonly patches: ReadonlyArray<Patch>
  readonly problem: string | null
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

  /** The command as the log will hold it. Throws `InvalidCommand`. */
  checked(given: StoreCommand): { readonly text: string; readonly command: StoreCommand } {
    if (typeof given === 'function')
      throw new InvalidCommand('a function', 'thunks cannot be replicated: call it yourself, and dispatch its result')
    if (typeof (given as Partial<StoreCommand> | null | undefined)?.type !== 'string')
      throw new InvalidCommand('no command', 'it has no `type`: make it with a function of a slice')
    const { type, payload } = given
    const known = this.reducerOf(type)
    if (known === undefined) throw new InvalidCommand(type, 'no slice of this store has such a reducer')
    const { codec } = known
    const decoded = codec.decode(payload)
    if (!codec.is(payload))
      throw new InvalidCommand(type, decoded._tag === 'Left' ? explain(decoded.left) : `the payload is not ${codec.name}`)
    const encoded = codec.encode(payload)
    const flaw = encoded === undefined ? null : flawOf(encoded, 'payload')
    if (flaw !== null) throw new InvalidCommand(type, sentenceOf(flaw))
    const text = textOf(encoded === undefined ? { type } : { type, payload: encoded })
    // A copy, so that the caller may change its own values later.
    return { text, command: valueOf(text) as StoreCommand }
  }

  reduce(state: State, { type, payload }: StoreCommand, version: number): Reduced {
    const { codec, recipe } = this.reducerOf(type)!
    const name = type.slice(0, type.indexOf('/'))
    const failed = (problem: string): Reduced => ({ state, patches: [], problem: problem.slice(0, maxProblem) })
    try {
      const decoded = codec.decode(payload)
      if (decoded._tag === 'Left') return failed(explain(decoded.left))
      const before = state[name]
      const reduced = (draft: unknown): unknown => recipe(draft, decoded.right, { version })
      const [next, made] = isBytes(before) ? bytesWithPatches(before, reduced) : immer.produceWithPatches(before, reduced)
      const flaw = this.flawOf(next, name, before)
      if (flaw !== null) return failed(sentenceOf(flaw))
      if (next === before) return { state, patches: [], problem: null }
      const patches = exactPatches(before, next, made, this.sound).map((patch) => ({ ...patch, path: [name, ...patch.path] }))
      return { state: Object.freeze({ ...state, [name]: asRestored(next, this.sound) }), patches, problem: null }
    } catch (error) {
      return failed(error instanceof Error ? error.message : String(error))
    }
  }

  /**
   * Why no server may reduce a command in the form that the log has; null if it may. `version` is the one in force.
   */
  problemOf({ type, payload }: StoreCommand, version: number): string | null {
    const known = this.reducerOf(type)
    if (known === undefined) return `${type}: no slice of this store has such a reducer`
    if (known.since > version) return `${type}: it came with version ${known.since}, and version ${version} is in force`
    const flaw = payload === undefined ? null : flawOf(payload, 'payload')
    if (flaw !== null) return `${type}: ${sentenceOf(flaw)}`
    try {
      const decoded = known.codec.decode(payload)
      return decoded._tag === 'Left' ? `${type}: ${explain(decoded.left)}` : null
    } catch (error) {
      return `${type}: ${String(error)}`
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
