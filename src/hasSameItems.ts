/** True if two lists have the very same items, in the same order. */
export const hasSameItems = <T>(a: ReadonlyArray<T>, b: ReadonlyArray<T>): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i])
