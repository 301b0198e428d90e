/*
 * Errors remember the row that has caused them, so that an editor can mark its line. The errors themselves stay as they
 * are, because a test may ask for their class.
 */

/** A row. Without a line, it is the first row of its name. */
interface Place {
  readonly name: string
  readonly line?: number
}

/** What is wrong in a scenario. `line` is null if no single row is to blame. */
export interface Mistake {
  readonly line: number | null
  readonly why: string
}

const places = new WeakMap<Error, Place>()

/** An error that blames a row. */
export const errorIn = (row: Place | undefined, message: string): Error => {
  const error = new Error(message)
  if (row !== undefined) places.set(error, row)
  return error
}

/** Reads a row. An error of `read` blames that row, unless it blames another one already. */
export const inRow = <R extends Place, A>(row: R, read: (row: R) => A): A => {
  try {
    return read(row)
  } catch (error) {
    if (error instanceof Error && !places.has(error)) places.set(error, row)
    throw error
  }
}

/** The mistake behind an exception that these rows have caused. */
export const mistakeOf = (thrown: unknown, rows: ReadonlyArray<Place>): Mistake => {
  if (!(thrown instanceof Error)) return { line: null, why: String(thrown) }
  const place = places.get(thrown)
  return { line: place?.line ?? rows.find(({ name }) => name === place?.name)?.line ?? null, why: thrown.message }
}
