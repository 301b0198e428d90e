import { quorumValue } from '../../../raft/quorum.js'

/*
 * How far away a voter is, by the round trips of the clock check. A busy process makes a round trip long too, and must
 * not pass for a distant one. So a long round trip counts only when further ones have confirmed it. Each of them must
 * be close to the shortest, and both servers must have been free: their last timers were on time.
 */

/** Below this round trip, the disk and the processor decide the latency of a command. */
export const longRoundTripMs = 10

const neededConfirmations = 3

/** What the round trips to one voter have shown. */
export interface Distance {
  readonly leastMs: number
  readonly confirmations: number
}

export const unknownDistance: Distance = { leastMs: Infinity, confirmations: 0 }

const isClose = (a: number, b: number): boolean => Math.max(a, b) <= 1.25 * Math.min(a, b)

export const withRoundTrip = (before: Distance, roundTripMs: number, wereFree: boolean): Distance => {
  const leastMs = Math.min(before.leastMs, roundTripMs)
  if (isClose(roundTripMs, before.leastMs)) return { leastMs, confirmations: before.confirmations + Number(wereFree) }
  return roundTripMs < before.leastMs ? { leastMs, confirmations: 0 } : before
}

/** True for ever once a single round trip was short. */
export const isNear = ({ leastMs }: Distance): boolean => leastMs < longRoundTripMs

/** The round trip to the leader, or to a majority if that is longer. It is 0 unless it is long, and confirmed. */
export const longRoundTripTo = <Id>(
  leader: Id,
  voterSets: ReadonlyArray<ReadonlyArray<Id>>,
  distanceTo: (voter: Id) => Distance,
): number => {
  const roundTripTo = (voter: Id): number => {
    const distance = distanceTo(voter)
    return isNear(distance) || distance.confirmations < neededConfirmations ? 0 : distance.leastMs
  }
  // `quorumValue` gives the highest value that a majority reaches, and here the lowest is wanted.
  const toMajority = -quorumValue(voterSets, (voter) => -roundTripTo(voter))
  return Math.max(roundTripTo(leader), toMajority)
}
