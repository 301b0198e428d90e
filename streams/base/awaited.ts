import { warn } from './warn.js'

const warned = new Set<string>()

/**
 * For the getter `then` of a handle that is no promise. `await` looks for that method, finds none, and goes on at once.
 * So the getter shows the mistake, once for each kind of call. The handle cannot become a promise: programs return it
 * from async functions, and would get its result in its place.
 */
export const warnOfAwait = (call: string): void => {
  if (!warned.has(call)) warn(`\`await ${call}\` does not wait, and neither does an async function that returns it: add \`.result()\`.`)
  warned.add(call)
}
