/** A function that calls `act` at its first call, and does nothing at later ones. */
export const once = <Args extends ReadonlyArray<unknown>>(act: (...args: Args) => void): ((...args: Args) => void) => {
  const waiting = [act]
  return (...args) => waiting.pop()?.(...args)
}
