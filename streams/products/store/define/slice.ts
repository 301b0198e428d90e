import type { Draft } from 'immer'
import type * as t from 'io-ts'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { findFlaw } from '../../../../src/values/plain.js'
import { record, text } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { checkNames } from '../../../../src/options/names.js'
import { warn } from '../../../base/warn.js'
import { type AnyReducer, checkedReducer, reducer, type ReducerFor } from '../../../../src/products/store/reduce/reducer.js'
import type { AnswerOf, ReasonOf } from '../../../../src/values/reply.js'
import { tablesOfSlice, withPartAt } from '../../../../src/values/state.js'
import type { HasTable, SliceDraft } from '../../../../src/values/tableTypes.js'
import { type AnySlice, definition, type SliceDefinition } from '../../../../src/products/store/reduce/definition.js'
import type { WithCloneInput } from '../../../../src/values/tableInternals.js'

/**
 * A reducer for this draft. It says nothing about the arguments of the command, so that `reducer` finds them in its own
 * codec and `prepare`.
 */
type ReducerOf<D> = Pick<AnyReducer<D>, 'codec' | 'recipe' | 'since'>

/** The properties of a reducer's commands. */
interface Makes<A, Args extends ReadonlyArray<unknown>, R> {
  readonly codec: t.Type<A, unknown>
  readonly prepare: ((...args: Args) => A) | null
  readonly recipe: (...args: never) => R
}

/**
 * A command whose type names its reducer. The reducer answers with a `V`, or declines with an `E`. The payload is left
 * open, because a schema may take another type than it gives.
 */
export interface Command<Type extends string = string, V = unknown, E = unknown, P = unknown> extends StoreCommand<P> {
  readonly type: Type
  /** Only for the compiler: no command has this field. */
  readonly '~reply'?: { readonly answer: V; readonly reason: E }
}

/**
 * A part of the state, and the functions that make its commands: one for each reducer, under the same name. `Name` is
 * the name of the slice, if the compiler knows it.
 */
export type Slice<S, R, Name extends string = string> = {
  readonly [Key in keyof R]: R[Key] extends Makes<infer A, infer Args, infer Result>
    ? ((
        ...args: Args
      ) => string extends Name
        ? Command<string, AnswerOf<Result>, ReasonOf<Result>, A>
        : Command<`${Name}/${Key & string}`, AnswerOf<Result>, ReasonOf<Result>>) & {
        /**
         * True for a command of this reducer, as in Redux Toolkit. In `changes` and `mayDispatch`, its payload is the
         * output of its schema. With a codec it is the encoded form, whose type is unknown.
         */
        readonly match: (
          command: StoreCommand,
        ) => command is StoreCommand & { readonly payload: R[Key] extends { readonly schema: object } ? A : unknown }
      }
    : never
} & { readonly [definition]: SliceDefinition<S> }

/** The parts of a slice. `S` is the type of the state, `R` that of the reducers. */
export interface SliceOptions<S, R, Name extends string = string> {
  /** The key of the slice in the state. The log holds this name, so do not change it later. */
  readonly name: Name
  /**
   * The state before the first command, made of JSON values and `Uint8Array`s. It may be a table, or have tables as
   * fields.
   */
  readonly initial: S
  /**
   * A function that gets `reducer` and returns the reducers by name, or a plain object of reducers. The slice has a
   * function of each name, which makes the command.
   */
  readonly reducers: R
}

/**
 * Makes a slice: a part of the state, with the reducers that change it. Each draft has the type of `initial`, and a
 * store of such slices takes only their commands. Throws `InvalidOption`.
 *
 * @example
 * interface Todo { id: string; text: string; done: boolean }
 * const todos = slice({
 *   name: 'todos',
 *   initial: [] as Todo[],
 *   reducers: (reducer) => ({
 *     added: reducer(t.type({ id: t.string, text: t.string }), (draft, { id, text }) => {
 *       draft.push({ id, text, done: false })
 *     }),
 *     cleared: reducer(() => []),
 *   }),
 * })
 * createStore({ id: 'n1', network, storage, slices: { todos } })
 */
export function slice<S, R extends Readonly<Record<string, object>>, Name extends string>(
  options: SliceOptions<S, (reducer: ReducerFor<SliceDraft<S>>) => R, Name> & { readonly initial: HasTable<NoInfer<S>> },
): Slice<S, R, Name>
/**
 * Defines a slice: a named part of the state, with the reducers that change it. The slice has a function for each
 * reducer, which creates its command. Throws `InvalidOption`.
 */
export function slice<S, R extends Readonly<Record<string, object>>, Name extends string>(
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- a union would leave the draft without a type
  options: SliceOptions<S, (reducer: ReducerFor<Draft<S>>) => R, Name>,
): Slice<S, R, Name>
/**
 * Defines a slice from a plain object of reducers, each of which declares the type of its draft. The compiler then lets
 * its store take any command.
 */
export function slice<S, R extends { readonly [Name in keyof R]: ReducerOf<Draft<S>> }>(options: SliceOptions<S, R>): Slice<S, R>
/** Defines a slice with tables from a plain object of reducers. Declare each draft as a `SliceDraft`. */
export function slice<S, R extends { readonly [Name in keyof R]: ReducerOf<SliceDraft<S>> }>(options: SliceOptions<S, R>): Slice<S, R>
export function slice(options: SliceOptions<unknown, unknown>): AnySlice {
  checkNames(options, ['name', 'initial', 'reducers'])
  const { name, initial, reducers: given } = options
  text('name', name)
  if (!/^[^/$]+$/.test(name)) throw new InvalidOption('name', `must have letters, and neither / nor $, not ${JSON.stringify(name)}`)
  const made = typeof given === 'function' ? (given as (make: typeof reducer) => unknown)(reducer) : given
  record('reducers', made)
  const reducers = Object.entries(made as object).map(([key, one]) => [key, checkedReducer(`reducers.${key}.`, one)] as const)
  for (const [key, { recipe }] of reducers) {
    if (isAsync(recipe)) warn(`The reducer ${name}/${key} is async, so its commands end as \`Threw\`: wait before \`dispatch\`.`)
  }
  if (initial === undefined) throw new InvalidOption('initial', 'must be given: it is the state before the first command')
  const withoutTables = tablesOfSlice(name, initial).reduce<Readonly<Record<string, unknown>>>(
    (state, { path }) => withPartAt(state, path, null),
    { [name]: initial },
  )
  const flaw = findFlaw(withoutTables[name], 'initial', true)
  if (flaw !== null) throw new InvalidOption('initial', `${flaw.path} is ${flaw.what}: a state has JSON values and Uint8Arrays`)
  const commands = reducers.map(([key, { prepare }]) => [key, commandsOf(`${name}/${key}`, prepare)] as const)
  return { ...Object.fromEntries(commands), [definition]: { name, initial, reducers: Object.fromEntries(reducers), withCloneInput } }
}

/** A command without a payload has no field for it: JSON knows no `undefined`. */
const commandsOf = (type: string, prepare: AnyReducer['prepare']) => {
  const make = (...args: ReadonlyArray<unknown>): StoreCommand => {
    const payload: unknown = prepare === null ? args[0] : prepare(...args)
    return payload === undefined ? { type } : { type, payload }
  }
  return Object.assign(make, { match: (command: StoreCommand) => command.type === type })
}

const isAsync = (recipe: unknown): boolean => Object.prototype.toString.call(recipe) === '[object AsyncFunction]'

/** The state of a store with these slices. */
export type StateOf<Slices extends Readonly<Record<string, AnySlice>>> = {
  readonly [Name in keyof Slices]: Slices[Name][typeof definition]['initial']
}

/**
 * The `type`s of the commands that a store with these slices takes. `string` if the compiler does not know them all.
 */
export type CommandTypeOf<Slices extends Readonly<Record<string, AnySlice>>> = OrAny<
  { [Name in keyof Slices]: TypesIn<Slices[Name]> }[keyof Slices]
>

type TypesIn<S> = {
  [Key in keyof S]: S[Key] extends (...args: never) => { readonly type: infer Type extends string } ? Type : never
}[keyof S]

/** Slices of the type `AnySlice` show no commands. */
type OrAny<Type> = [Type] extends [never] ? string : Type & string

/** Replaces the global `structuredClone` during one synchronous run. The engine offers no other hook for a proxy. */
const withCloneInput: WithCloneInput = (prepare, run) => {
  const clone = structuredClone
  Reflect.set(globalThis, 'structuredClone', (value: unknown, options?: object) => clone(prepare(value), options))
  try {
    return run()
  } finally {
    Reflect.set(globalThis, 'structuredClone', clone)
  }
}
