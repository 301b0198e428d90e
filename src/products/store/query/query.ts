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
   * Returns true if the user may see the result. False denies the query, and so does a string, which becomes the
   * message. It cannot be `async`. It is required if pages have users. Default: every page without a user, and every
   * call at a server, may see the result.
   */
  readonly allow?: ((state: S, args: Args, context: QueryContext<User> & Clock) => boolean | string) | undefined
  /**
   * Returns the result: selections, rows and other JSON values, in any shape. For a whole table, return its `range()`.
   * A cursor contains the index values of a row, so a `next` that this function reads itself reaches the page
   * encrypted, and works only with this query.
   *
   * A page shows the effect of its pending commands as follows:
   *
   *  - A selection from `by` or `range` changes at once. If a `limit` has cut it, a row that sorts after its last row
   *    does not show.
   *  - A row from `get` shows an edit at once. Adding or deleting that row waits for the server.
   *  - All else waits for the server: other values, a search after `where` or `filterRows`, rows of a table in the
   *    `view`, and a search with a secret bound or key.
   *
   * A bound or key is secret if this function has read the state or the user before that search. It is not secret if it
   * equals an argument or the user's id, or if the result shows it.
   */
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
