/* The orders of the store's trees. They stand apart from the trees, because clients sort too and need no tree. */

// `<` comes first: on the way down a tree, at most one comparison finds an equal key.
export const byString = (a: string, b: string): number => (a < b ? -1 : a === b ? 0 : 1)
export const byNumber = (a: number, b: number): number => a - b

/** Bytes one by one, as etcd compares them. */
export const byBytes = (a: Uint8Array, b: Uint8Array): number => {
  const shorter = Math.min(a.length, b.length)
  for (let i = 0; i < shorter; i++) if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number)
  return a.length - b.length
}
