import { isInstance, messageOf, unlessThrown } from '../thrown.js'

/**
 * Adds advice to an error of `structuredClone`, and returns any other error as it is. For a proxy, the engine says only
 * "#<Object> could not be cloned".
 */
export const withCloneAdvice = (thrown: unknown): unknown =>
  unlessThrown(() => (thrown as Error).name) === 'DataCloneError' ? new TypeError(advice, { cause: thrown }) : thrown

/** True for the problem of a reducer that such an error has ended. */
export const isCloneError = (thrown: unknown): boolean => isInstance(thrown, Error) && messageOf(thrown) === advice

const advice =
  '`structuredClone` copies no draft, table or function: copy what you change with a spread, and the rows of a table with `mapRows`.'
