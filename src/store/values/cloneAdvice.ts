/**
 * Adds advice to an error of `structuredClone`, and returns any other error as it is. For a proxy, the engine says only
 * "#<Object> could not be cloned".
 */
export const withCloneAdvice = (thrown: unknown): unknown =>
  (Object(thrown) as Partial<Error>).name === 'DataCloneError' ? new TypeError(advice, { cause: thrown }) : thrown

/** True for the problem of a reducer that such an error has ended. */
export const isCloneError = (thrown: unknown): boolean => thrown instanceof Error && thrown.message === advice

const advice =
  '`structuredClone` copies no draft, table or function: copy what you change with a spread, and the rows of a table with `mapRows`.'
