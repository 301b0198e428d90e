import type { either } from 'fp-ts'
import { type Check, record } from '../../../options/checks.js'
import { InvalidOption } from '../../../options/invalidOption.js'

/* eslint-disable @typescript-eslint/no-explicit-any -- queries of any arguments and values stand side by side */

/** The context that the functions of a query get. */
export interface QueryContext<User> {
  /**
   * The user who asks, as `authenticate` has returned them. A function that never reads `user` runs once for all users.
   */
  readonly user: User
  /** The active version of the store. The state has the shape of this version, which may be older than your code. */
  readonly version: number
}

/** The clock in that context. */
export interface QueryClock {
  /** The time of the server, in milliseconds since 1970. A function that reads it runs again each second. */
  readonly now: number
}

export type RunContext = QueryContext<unknown> & QueryClock

/**
 * The functions of a query. They depend only on their arguments, and run again when a part that they have read changes.
 */
export interface QueryOptions<S, User, Args, Value, Clock = QueryClock> {
  /**
   * Returns true if the user may see the result. Any other value denies the query, and a string becomes the message. It
   * is required if pages have users.
   */
  readonly allow?: ((state: S, args: Args, context: QueryContext<User> & Clock) => boolean | string) | undefined
  /** The result: selections, rows and other JSON values, in any shape. Nothing else leaves the server. */
  readonly select: (state: S, args: Args, context: QueryContext<User> & Clock) => Value
}

/** A part of the state `S` that a page may ask for, with arguments of the type `Input`. `query` makes one. */
export interface Query<S, User, Input, Value> extends QueryOptions<S, User, any, Value, Partial<QueryClock>> {
  /**
   * Validates the arguments. Returns them as `allow` and `select` receive them, or a message that says what is wrong.
   */
  readonly parse: (input: Input) => either.Either<string, unknown>
}

/** Queries by their names. */
export type Queries<S = any, User = any> = Readonly<Record<string, Query<S, User, any, unknown>>>

export type AnyQuery = Queries[string]

/** The arguments of a query, as a caller gives them. */
export type QueryArgs<Q> = Q extends Query<any, any, infer Input, unknown> ? Input : never

/** The value of a query. */
export type QueryValue<Q> = Q extends Query<any, any, any, infer Value> ? Value : never

/** The arguments of a query in a call, and what follows them. Arguments that may be undefined may be left out. */
export type QueryCallArgs<Q, Rest extends ReadonlyArray<unknown> = []> =
  undefined extends QueryArgs<Q> ? [args?: QueryArgs<Q>, ...rest: Partial<Rest>] : [args: QueryArgs<Q>, ...rest: Partial<Rest>]

export const checkQuery: Check = (name, value) => {
  if (typeof (value as Partial<AnyQuery> | null | undefined)?.parse !== 'function') throw new InvalidOption(name, 'must be made by `query`')
}

export const checkQueries: Check = (name, value) => {
  record(name, value)
  for (const [key, one] of Object.entries(value as object)) checkQuery(`${name}.${key}`, one)
}
