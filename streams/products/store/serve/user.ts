import type { TableOf } from '../../../../src/values/tableTypes.js'
import type { Time } from '../../../../src/options/time.js'

/** A user, as `authenticate` names one. Add what your `view` and `mayDispatch` need, such as roles. */
export interface User {
  /** Reducers get it as `user`. It has 1 to 256 characters. */
  readonly id: string
  /**
   * When the token ends: milliseconds since 1970, a `Date` or an `Instant`. The connection ends then, and the page asks
   * for a new token.
   */
  readonly expiresAt?: Time | undefined
}

/**
 * The result of `authenticate`: a user, a user's id, or true to admit the page without a user. Any other value refuses
 * the page.
 */
export type Authenticated = User | string | boolean | null | undefined

/** The user that `view` and `mayDispatch` get for this result of `authenticate`. Null: the page has none. */
export type UserOf<Result> = Result extends true ? null : Result extends string ? User : Result extends User ? Result : never

/** A selection has a `next`, so the compiler shows this sentence for it. */
interface NoSelection {
  readonly next?: 'A view takes a table, not a selection of `by` or `range`: use `where`, or a query.'
}

/** A state in which any key may be left out. */
export type PartOf<S> = unknown extends S
  ? any // eslint-disable-line @typescript-eslint/no-explicit-any -- options without a state type fit every store
  : S extends Uint8Array
    ? S
    : S extends TableOf<infer Row, unknown>
      ? NoSelection & TableOf<PartOf<Row>, unknown>
      : S extends ReadonlyArray<infer Item>
        ? ReadonlyArray<PartOf<Item>>
        : S extends object
          ? { readonly [Key in keyof S]?: PartOf<S[Key]> | undefined }
          : S
