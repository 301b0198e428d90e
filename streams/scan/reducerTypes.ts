import type { Answer, Decline } from '../../src/values/reply.js'

/* These types let the compiler infer the state, the result and the reasons of a `scanMachine` from its arguments. */

/** A reducer may return the next state, nothing after it has written to its draft, or a reply. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- a reducer that writes to its draft returns nothing
export type Returned<S> = S | void | Answer<unknown, S> | Decline<unknown>

/** The result of a reducer that returns `T`: its answer, or `R` if it gives none. */
export type ResultOf<T, R> = T extends Answer<infer V, unknown> ? V : T extends Decline<unknown> ? never : R

/**
 * The seed for a reducer whose parameter names the type `S`, so that `{}`, `[]` and `null` do not narrow the state. It
 * is `never` if the reducer names no type, or only a part of the seed: a later overload then takes the seed's type.
 */
export type SeedOf<S, Seed> = unknown extends S ? never : Seed extends object ? (keyof Seed extends KeysOf<S> | keyof [] ? S : never) : S
type KeysOf<S> = S extends unknown ? keyof S : never

/** `never` unless a reducer that returns `T` may reply. A reducer that returns `any` does not count. */
export type IfReplies<T> = unknown extends T ? never : T extends Answer<unknown, unknown> | Decline<unknown> ? unknown : never

/** `never` unless the reducer has Redux's form: its parameter `P` admits `undefined`, although the seed is defined. */
export type IfRedux<P, T, Seed> = unknown extends T ? never : undefined extends Seed ? never : undefined extends P ? unknown : never

/** The state of a reducer in Redux's form. `combineReducers` also takes a partial state, but never returns one. */
export type ReduxState<P, T, Seed> = Exclude<[T | Seed] extends [Extract<P, T>] ? Extract<P, T> : P, undefined>
