import { InvalidOption } from '../../src/options/invalidOption.js'
import { classOf } from '../../src/options/kind.js'

/** The same function, which throws if it returns a promise. Nothing waits for it, and it would count as true. */
export const synchronous =
  <Args extends ReadonlyArray<unknown>, A>(name: string, given: (...args: Args) => A) =>
  (...args: Args): A => {
    const returned = given(...args)
    if (typeof returned === 'object' && classOf(returned) === 'Promise')
      throw new InvalidOption(name, 'must not be async: nothing waits for its promise, so nothing would be checked')
    return returned
  }
