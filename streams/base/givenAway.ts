/**
 * Gives out a value only once, and then no longer keeps it in memory. It is for the first state of a server, whose log
 * has entries that are compacted later.
 */
export const givenAway = <T>(value: T): (() => T) => {
  const kept = [value]
  return () => kept.pop()!
}
