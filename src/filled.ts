/* eslint-disable @typescript-eslint/no-explicit-any -- the only branch that the body of a function does not see */

/**
 * The argument of a program's function, which rxraft fills completely. The body of that function sees all fields of
 * `T`. A test that calls it with a value of its own may leave out those that later releases have added. `Call` is a
 * type parameter of the function, so the compiler leaves this type open in the body, and only there.
 */
export type Filled<T, Call> = [Call] extends [unknown] ? any : Required<T>
