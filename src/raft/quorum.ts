/*
 * Majorities: arithmetic only. configuration.ts knows the voters. With two voter sets (joint consensus, §6) an
 * agreement needs a majority of each.
 */

/** True if the voters for which `has` holds are a majority of every set. An empty set has no majority. */
export const isQuorum = <A>(voterSets: ReadonlyArray<ReadonlyArray<A>>, has: (voter: A) => boolean): boolean =>
  voterSets.every((voters) => {
    let count = 0
    for (const voter of voters) if (has(voter)) count++
    return count * 2 > voters.length
  })

/**
 * The greatest N such that a majority of every set has `value(voter) >= N`. Figure 2 asks this of matchIndex for each N
 * ("a majority of matchIndex[i] ≥ N").
 */
export const quorumValue = <A>(voterSets: ReadonlyArray<ReadonlyArray<A>>, value: (voter: A) => number): number => {
  let least = Infinity
  for (const voters of voterSets) least = Math.min(least, majorityValue(voters.map(value)))
  return least === Infinity ? 0 : least
}

/** The greatest value that more than half of `values` reach; 0 if `values` is empty. Sorts `values` in place. */
const majorityValue = (values: number[]): number => {
  // There are mostly three or five numbers, at every acknowledgement. Insertion is then faster than the general sort.
  for (let i = 1; i < values.length; i++) {
    const value = values[i]!
    let j = i
    for (; j > 0 && values[j - 1]! < value; j--) values[j] = values[j - 1]!
    values[j] = value
  }
  return values[Math.floor(values.length / 2)] ?? 0
}
