import { either } from 'fp-ts'
import type * as t from 'io-ts'
import { fn, optional } from '../../../../src/options/checks.js'
import { explain } from '../../../../src/options/explain.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { isStandardSchema, type StandardSchema, validated } from '../../../../src/options/standardSchema.js'
import { checkNames } from '../../../../src/options/names.js'
import type { AnyQuery, Query, QueryOptions } from '../../../../src/products/store/query/query.js'
import { isCodec } from '../../../../src/products/store/reduce/reducer.js'
import { createLocalQueries } from './localQueries.js'
import { queryEngine } from './queries.js'
import { messageOf } from '../../../../src/thrown.js'

/** `query` for the state `S` and the users of an application. */
export interface QueryFor<S, User> {
  /** Defines a query whose arguments an io-ts codec validates. */
  <Args, Input, Value>(codec: t.Type<Args, Input>, options: QueryOptions<S, User, Args, Value>): Query<S, User, Input, Value>
  /** Defines a query whose arguments a Standard Schema validates, such as one from zod. */
  <Input, Args, Value>(schema: StandardSchema<Input, Args>, options: QueryOptions<S, User, Args, Value>): Query<S, User, Input, Value>
  /** Defines a query without arguments. */
  <Value>(options: QueryOptions<S, User, undefined, Value>): Query<S, User, undefined, Value>
}

/**
 * A query: a part of the state that pages and servers follow with `query$` (docs/queries.md). The schema checks its
 * arguments at the server. Name the type of the state, or use the `query` of `queryFor`, which knows it. Throws
 * `InvalidOption`.
 *
 * @example
 * import { z } from 'zod'
 *
 * const above = query(z.number(), { select: (state: { counter: number }, limit) => state.counter > limit })
 * store.query$(above, 10).subscribe(({ value }) => console.log(value))
 */
export function query<Input, Args, Value, S, User = unknown>(
  schema: StandardSchema<Input, Args> | t.Type<Args, Input>,
  options: QueryOptions<S, User, Args, Value>,
): Query<S, User, Input, Value>
/** Defines a query without arguments (docs/queries.md). */
export function query<Value, S, User = unknown>(options: QueryOptions<S, User, undefined, Value>): Query<S, User, undefined, Value>
export function query(...given: ReadonlyArray<unknown>): AnyQuery {
  const options = given.at(-1) as Pick<AnyQuery, 'allow' | 'select'>
  checkNames(options, ['allow', 'select'])
  const { allow, select } = options
  fn('select', select)
  optional(fn)('allow', allow)
  const made = { allow, select, parse: given.length === 1 ? noArgs : parserOf(given[0]), [queryEngine]: createLocalQueries }
  return made
}

/**
 * Returns a `query` function that knows the type of your state, and the type of the user that `authenticate` returns.
 *
 * @example
 * import { z } from 'zod'
 *
 * const query = queryFor<{ notes: Record<string, string> }>()
 * const note = query(z.string(), { allow: (_, id, { user }) => id === user.id, select: ({ notes }, id) => notes[id] })
 */
export const queryFor = <S, User = { readonly id: string }>(): QueryFor<S, User> => query

const noArgs: AnyQuery['parse'] = (input) => (input === undefined ? either.right(undefined) : either.left('it takes no arguments'))

const parserOf = (schema: unknown): AnyQuery['parse'] => {
  if (isCodec(schema)) return (input) => decoded(schema as t.Type<unknown>, input)
  if (isStandardSchema(schema)) return (input) => validated(schema, input, 'args')
  throw new InvalidOption('schema', 'must be a Standard Schema (zod, valibot, arktype) or an io-ts codec: write query(schema, { select })')
}

const decoded = (codec: t.Type<unknown>, input: unknown): either.Either<string, unknown> => {
  try {
    return either.mapLeft(explain)(codec.decode(input))
  } catch (error) {
    return either.left(`its codec threw: ${messageOf(error)}`)
  }
}
