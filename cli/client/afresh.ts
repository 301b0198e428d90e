/** A leader may have been elected in this time. */
const staleMs = 1_000

/**
 * Asks all servers. If the wait for a silent one has let the answers of the others grow old, it asks those others once
 * more.
 */
export const afresh = async <A>(
  askAll: () => Promise<ReadonlyArray<A>>,
  hasAnswered: (one: A) => boolean,
  again: (one: A) => Promise<A>,
): Promise<ReadonlyArray<A>> => {
  const begunAt = performance.now()
  const asked = await askAll()
  if (asked.every(hasAnswered) || performance.now() - begunAt < staleMs) return asked
  return Promise.all(asked.map(async (one) => (hasAnswered(one) ? again(one) : one)))
}
