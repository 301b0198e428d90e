import * as t from 'io-ts'
import { flag, fn, whole } from '../../../options/checks.js'
import { InvalidOption } from '../../../options/invalidOption.js'
import { isStandardSchema, type StandardSchema } from '../../../options/standardSchema.js'
import { known } from '../../../options/given.js'
import type { Answer, Decline } from '../../../values/reply.js'

/* eslint-disable @typescript-eslint/no-invalid-void-type -- a recipe that changes its draft returns nothing */
/* eslint-disable @typescript-eslint/no-explicit-any -- reducers of any draft and payload stand side by side */

/** The context that a reducer gets beside its draft and its payload. */
export interface ReducerContext {
  /** The active version of the store. Until a migration has run, it is older than the version of your code. */
  readonly version: number
  /**
   * The id of the user who dispatched the command: the one that `authenticate` named for a page, or the option `user`
   * of `dispatch` at a server. Null if there is none.
   */
  readonly user: string | null
  /**
   * The leader's time when it reduced the command, in milliseconds since 1970. After a failover it can go backwards, by
   * the difference of two clocks. An optimistic state estimates it with the local clock.
   */
  readonly now: number
}

/** The things that a recipe may return: nothing, the next state, an `answer` or a `decline`. */
export type Returned<D> = D | void | Answer<unknown, D> | Decline<unknown>

/** An immer recipe. It changes the draft, or returns another state instead. */
export type Recipe<D, A, R = NoInfer<D> | void> = (draft: D, payload: A, context: ReducerContext) => R

/**
 * How a command changes the state of its slice. `reducer` makes it. `D` is the draft, `A` the payload, `Args` are the
 * arguments of the function that makes the command, and `R` is the result of the recipe.
 */
export interface Reducer<D, A, Args extends ReadonlyArray<unknown> = [payload: A], R = NoInfer<D> | void> {
  /** Decodes the payload before each run. With a `schema` it takes the payload as it is. */
  readonly codec: t.Type<A, unknown>
  /** Validates and converts the payload before the command is sent to the leader. Its output is replicated. */
  readonly schema?: StandardSchema
  /** The function that changes the draft, or returns the next state or a reply. */
  readonly recipe: Recipe<D, A, R>
  /**
   * Computes the payload from the arguments, when the command is created. If it is null, the argument is the payload.
   */
  readonly prepare: ((...args: Args) => A) | null
  /** The first version of the store in which the reducer runs. */
  readonly since: number
  /** True if no page may dispatch it. */
  readonly internal?: boolean
}

/** A reducer with any payload and any reply. */
export type AnyReducer<D = any> = Reducer<D, any, any, Returned<D>>

/** The options of `reducer`: how the payload is computed, who may dispatch the command, and from which version on. */
export interface ReducerOptions<A, Args extends ReadonlyArray<unknown> = [payload: A]> {
  /**
   * Computes the payload from the arguments, once, when the command is created. Draw random ids here, because a reducer
   * may run several times. Default: the only argument is the payload.
   */
  readonly prepare?: (...args: Args) => A
  /** Until this version of the store is active, the reducer's commands end as `NotInForce`. Default 1. */
  readonly since?: number
  /**
   * If true, pages cannot dispatch this command, whatever `mayDispatch` says. Use it for webhooks, backfills and due
   * work. Default false.
   */
  readonly internal?: boolean
}

/** A payload that may be `undefined` may be left out. */
type ArgsOf<Input> = undefined extends Input ? [payload?: Input] : [payload: Input]

/** `reducer` for a slice whose draft has the type `D`. `slice` passes it to its option `reducers`. */
export interface ReducerFor<D> {
  /** Defines a reducer with an io-ts codec, which decodes the payload before each run. */
  <A, Args extends ReadonlyArray<unknown> = [payload: A], R extends Returned<D> = void>(
    codec: t.Type<A, unknown>,
    recipe: Recipe<D, A, R>,
    options?: ReducerOptions<A, Args>,
  ): Reducer<D, A, NoInfer<Args>, R>
  /**
   * Defines a reducer whose payload is validated by a Standard Schema, such as one from zod. The schema runs on the
   * server that receives the command, and the reducer gets its output.
   */
  <Input, Output, Args extends ReadonlyArray<unknown> = ArgsOf<Input>, R extends Returned<D> = void>(
    schema: StandardSchema<Input, Output>,
    recipe: Recipe<D, Output, R>,
    options?: ReducerOptions<NoInfer<Input>, Args>,
  ): Reducer<D, Output, NoInfer<Args>, R> & { readonly schema: StandardSchema }
  /** Defines a reducer for a command without a payload. */
  <R extends Returned<D> = void>(
    recipe: Recipe<D, void, R>,
    options?: Pick<ReducerOptions<void>, 'since' | 'internal'>,
  ): Reducer<D, void, [], R>
}

/**
 * A reducer: an immer recipe over the frozen state of its slice. Only the leader's run counts, but retries and
 * optimistic states run it too. So keep it pure: read no clock, no randomness and nothing outside. Each payload is
 * checked with the io-ts codec before it is proposed, and again before it is reduced. Name the type of the draft, or
 * use the `reducer` that `slice` offers, which knows it.
 *
 * @example
 * const added = reducer(t.string, (draft: string[], text) => {
 *   draft.push(text)
 * })
 */
export function reducer<A, Args extends ReadonlyArray<unknown> = [payload: A], D = any>(
  codec: t.Type<A, unknown>,
  recipe: Recipe<D, A>,
  options?: ReducerOptions<A, Args>,
): Reducer<D, A, Args>
/** Defines a reducer that returns `answer(value)` or `decline(reason)`. An io-ts codec checks its payload. */
export function reducer<A, D, R extends Returned<NoInfer<D>>, Args extends ReadonlyArray<unknown> = [payload: A]>(
  codec: t.Type<A, unknown>,
  recipe: Recipe<D, A, R>,
  options?: ReducerOptions<A, Args>,
): Reducer<D, A, Args, R>
/**
 * Defines a reducer whose payload is validated by a Standard Schema, such as one from zod. The schema runs on the
 * server that receives the command, and the reducer gets its output. The schema must be synchronous. Only its output is
 * replicated, so its defaults and transforms may use the clock. The leader runs its own schema again to add missing
 * defaults, so keep side effects out of a schema. The leader adds no default if its schema refuses that output, as it
 * may after a transform. So with a transform, let the reducer cope with a missing field during a deployment.
 */
export function reducer<Input, Output, D = any, R extends Returned<NoInfer<D>> = void, Args extends ReadonlyArray<unknown> = ArgsOf<Input>>(
  schema: StandardSchema<Input, Output>,
  recipe: Recipe<D, Output, R>,
  options?: ReducerOptions<NoInfer<Input>, Args>,
): Reducer<D, Output, NoInfer<Args>, R> & { readonly schema: StandardSchema }
export function reducer(payload: unknown, recipe?: unknown, options?: unknown): unknown {
  if (typeof payload === 'function' && !isStandardSchema(payload) && typeof recipe !== 'function') return reducerOf(t.void, payload, recipe)
  return reducerOf(payload, recipe, options)
}

const reducerOf = (payload: unknown, recipe: unknown, options: unknown = {}): unknown => {
  const { prepare, since = 1, internal = false } = known(options as ReducerOptions<unknown, any>, ['prepare', 'since', 'internal'])
  if (prepare !== undefined) fn('prepare', prepare)
  whole()('since', since)
  flag('internal', internal)
  const checks = isStandardSchema(payload) && !isCodec(payload) ? { codec: t.unknown, schema: payload } : { codec: payload }
  return checkedReducer('', {
    ...checks,
    recipe,
    prepare: prepare ?? null,
    since,
    ...(internal && { internal }),
  })
}

export const isCodec = (value: unknown): boolean =>
  ['is', 'decode', 'encode'].every(
    (method) => typeof (value as Readonly<Record<string, unknown>> | null | undefined)?.[method] === 'function',
  )

/** Throws `InvalidOption` unless it has a codec and a recipe. `path` says where it was given. */
export const checkedReducer = (path: string, given: unknown): AnyReducer => {
  const { codec, recipe } = { ...(given as Partial<AnyReducer>) }
  if (!isCodec(codec))
    throw new InvalidOption(
      `${path}codec`,
      'must be a Standard Schema (zod, valibot, arktype) or an io-ts codec: write reducer(schema, recipe)',
    )
  fn(`${path}recipe`, recipe)
  return given as AnyReducer
}
