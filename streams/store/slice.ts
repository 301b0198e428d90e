import type { Draft } from 'immer'
import type * as t from 'io-ts'
import { flawOf } from '../../src/store/plain.js'
import type { StoreCommand } from '../../src/store/entry.js'
import { fn, having, record, text, whole } from '../base/options/checks.js'
import { InvalidOption } from '../base/options/invalidOption.js'

/**
 * The context that a reducer gets beside its draft and its payload. It is the same on every server.
 *
 * @example
 * const named = reducer(t.string, (draft: { name: string }, name, { version }: ReducerContext) => {
 *   draft.name = version < 2 ? name : name.trim()
 * })
 */
export interface ReducerContext {
  /** The version of the store that is in force. */
  readonly version: number
}

/**
 * An immer recipe. It changes the draft, or returns another state instead.
 *
 * @example
 * const doubled: Recipe<{ sum: number }, void> = (draft) => {
 *   draft.sum *= 2
 * }
 */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- a recipe that changes its draft returns nothing
export type Recipe<D, A> = (draft: D, payload: A, context: ReducerContext) => NoInfer<D> | void

/**
 * How a command changes the state of its slice. `reducer` makes it. `D` is the draft, `A` the payload, and `Args` are
 * the arguments of the function that makes the command.
 *
 * @example
 * const added: Reducer<number, number> = reducer(t.number, (sum: number, n) => sum + n)
 */
export interface Reducer<D, A, Args extends ReadonlyArray<unknown> = [payload: A]> {
  readonly codec: t.Type<A, unknown>
  readonly recipe: Recipe<D, A>
  /** Makes the payload where the command is made. Null: the argument is the payload. */
  readonly prepare: ((...args: Args) => A) | null
  readonly since: number
}

/**
 * How the payload of a command comes about, and from which version on it may be dispatched.
 *
 * @example
 * // A is the type of the payload, Args are the arguments of `added(text)`.
 * const options: ReducerOptions<{ id: string; text: string }, [text: string]> = {
 *   prepare: (text) => ({ id: crypto.randomUUID(), text }),
 *   since: 2,
 * }
 */
export interface ReducerOptions<A, Args extends ReadonlyArray<unknown> = [payload: A]> {
  /** Makes the payload, once, where the command is made. Clocks and randomness belong here, and never in a reducer. */
  readonly prepare?: (...args: Args) => A
  /** The version of the store that brought this reducer. Default 1. */
  readonly since?: number
}

/**
 * A reducer: an immer recipe over the frozen state of its slice. It must give the same on every server, so it reads no
 * clock, no randomness and nothing outside. Each payload is checked with the io-ts codec before it is proposed, and
 * again before it is reduced. Name the type of the draft: TypeScript cannot find it here, and it is `any` without a
 * name.
 *
 * @example
 * const added = reducer(t.string, (draft: string[], text) => {
 *   draft.push(text)
 * })
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- a draft without a name must be usable
export const reducer = <A, Args extends ReadonlyArray<unknown> = [payload: A], D = any>(
  codec: t.Type<A, unknown>,
  recipe: Recipe<D, A>,
  { prepare, since = 1 }: ReducerOptions<A, Args> = {},
): Reducer<D, A, Args> => {
  checkReducer('', { codec, recipe })
  if (prepare !== undefined) fn('prepare', prepare)
  whole()('since', since)
  return { codec, recipe, prepare: prepare ?? null, since }
}

const checkReducer = (path: string, { codec, recipe }: { readonly codec?: unknown; readonly recipe?: unknown }): void => {
  having('is', 'decode', 'encode')(`${path}codec`, codec)
  fn(`${path}recipe`, recipe)
}

/** The key of a slice's definition. Its other keys are the names of reducers. */
export const definition: unique symbol = Symbol.for('rxraft.slice')

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- reducers of any payload, side by side
export type AnyReducer<D = any> = Reducer<D, any, any>

/**
 * A reducer for this draft. It says nothing about the arguments of the command, so that `reducer` finds them in its own
 * codec and `prepare`.
 */
type ReducerOf<D> = Pick<AnyReducer<D>, 'codec' | 'recipe' | 'since'>

/** @internal */
export interface SliceDefinition<S> {
  readonly name: string
  readonly initial: S
  readonly reducers: Readonly<Record<string, AnyReducer>>
}

/** The properties of a reducer's commands. */
interface Makes<A, Args extends ReadonlyArray<unknown>> {
  readonly codec: t.Type<A, unknown>
  readonly prepare: ((...args: Args) => A) | null
}

/**
 * A part of the state, and the functions that make its commands: one for each reducer, under the same name.
 *
 * @example
 * const counter = slice({ name: 'counter', initial: 0, reducers: { added: reducer(t.number, (sum: number, n) => sum + n) } })
 * counter.added(2) // { type: 'counter/added', payload: 2 }
 */
export type Slice<S, R> = {
  readonly [Name in keyof R]: R[Name] extends Makes<infer A, infer Args> ? (...args: Args) => StoreCommand<A> : never
} & { readonly [definition]: SliceDefinition<S> }

/**
 * The parts of a slice.
 *
 * @example
 * // S is the type of the state, R that of the reducers.
 * const options: SliceOptions<number, { reset: Reducer<number, void> }> = {
 *   name: 'counter',
 *   initial: 0,
 *   reducers: { reset: reducer(t.void, () => 0) },
 * }
 */
export interface SliceOptions<S, R> {
  /** The name that it has in the state, and in the log. It never changes. */
  readonly name: string
  /** The state before the first command: JSON values and `Uint8Array`s. */
  readonly initial: S
  readonly reducers: R
}

/**
 * Makes a slice: a part of the state, with the reducers that change it. Throws `InvalidOption`.
 *
 * @example
 * interface Todo { id: string; text: string; done: boolean }
 * const todos = slice({
 *   name: 'todos',
 *   initial: [] as Todo[],
 *   reducers: {
 *     added: reducer(t.type({ id: t.string, text: t.string }), (draft: Todo[], { id, text }) => {
 *       draft.push({ id, text, done: false })
 *     }),
 *   },
 * })
 * createStore({ id: 'n1', network, storage, slices: { todos } })
 */
export const slice = <S, R extends { readonly [Name in keyof R]: ReducerOf<Draft<S>> }>({
  name,
  initial,
  reducers,
}: SliceOptions<S, R>): Slice<S, R> => {
  text('name', name)
  if (!/^[^/$]+$/.test(name)) throw new InvalidOption('name', `must have letters, and neither / nor $, not ${JSON.stringify(name)}`)
  record('reducers', reducers)
  for (const [key, one] of Object.entries<object>(reducers)) checkReducer(`reducers.${key}.`, { ...one })
  const flaw = flawOf(initial, 'initial')
  if (flaw !== null) throw new InvalidOption('initial', `${flaw.path} is ${flaw.what}: a state has JSON values and Uint8Arrays`)
  const commands = Object.entries(reducers as unknown as Readonly<Record<string, AnyReducer>>).map(([reducerName, { prepare }]) => [
    reducerName,
    commandsOf(`${name}/${reducerName}`, prepare),
  ])
  return { ...Object.fromEntries(commands), [definition]: { name, initial, reducers } } as Slice<S, R>
}

/** A command without a payload has no field for it: JSON knows no `undefined`. */
const commandsOf =
  (type: string, prepare: AnyReducer['prepare']) =>
  (...args: ReadonlyArray<unknown>): StoreCommand => {
    const payload: unknown = prepare === null ? args[0] : prepare(...args)
    return payload === undefined ? { type } : { type, payload }
  }

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- slices of any state, side by side
export type AnySlice = { readonly [definition]: SliceDefinition<any> }

/**
 * The state of a store with these slices.
 *
 * @example
 * const counter = slice({ name: 'counter', initial: 0, reducers: {} })
 * const state: StateOf<{ counter: typeof counter }> = { counter: 7 }
 */
export type StateOf<Slices extends Readonly<Record<string, AnySlice>>> = {
  readonly [Name in keyof Slices]: Slices[Name][typeof definition]['initial']
}
