import { either } from 'fp-ts'

/** The right side. A left one fails the test. */
export const right = <E, A>(e: either.Either<E, A>): A => {
  if (either.isLeft(e)) throw new Error(`left: ${JSON.stringify(e.left)}`)
  return e.right
}
