import { classOf } from '../../options/kind.js'

/**
 * For the result of a program's function that must be synchronous. Its caller refuses a promise, and nothing awaits
 * that. If it rejected unhandled, it would end the process: for a reducer on every server, and again at each start.
 */
export const unawaited = <T>(result: T): T => {
  if (classOf(result) === 'Promise') (result as PromiseLike<unknown>).then(undefined, () => undefined)
  return result
}
