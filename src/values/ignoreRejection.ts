import { classOf } from '../options/kind.js'

/**
 * Wraps the result of an application's function that must be synchronous. The caller refuses a promise, so nothing
 * awaits it, and its unhandled rejection would end the process.
 */
export const ignoreRejection = <T>(result: T): T => {
  if (classOf(result) === 'Promise') (result as PromiseLike<unknown>).then(undefined, () => undefined)
  return result
}
