import { kindOf } from './options/kind.js'

/*
 * A program may throw any value, such as an error with a getter that throws, or a draft that immer has revoked. Even
 * `instanceof` and `String` throw for these. The code that handles such a value must not throw in its turn.
 */

/** What `read` returns, or undefined if it throws. */
export const unlessThrown = <T>(read: () => T): T | undefined => {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** `instanceof` for a thrown value. */
export const isInstance = <T>(thrown: unknown, Class: abstract new (...args: never) => T): thrown is T =>
  unlessThrown(() => thrown instanceof Class) === true

/** The message of an error, and else the best words for the thrown value. */
export const messageOf = (thrown: unknown): string => {
  const text = unlessThrown(() => String((thrown as Partial<Error> | null | undefined)?.message ?? thrown))
  return text !== undefined && text !== '[object Object]' ? text : (unlessThrown(() => kindOf(thrown)) ?? 'a value that cannot be read')
}
