import { isQuorum } from '../../../raft/quorum.js'

/* Judges a server's wall clock by those of the voters. Whatever deletes data by the clock asks this verdict. */

/** Two clocks agree if they differ by at most this. */
export const maxClockSkewMs = 5_000

/** How far this server's clock is ahead of a voter's. */
export interface ClockOffset {
  readonly measuredMs: number
  /** The same plus the jumps of this server's wall clock since then, by its monotonic clock. */
  readonly estimatedMs: number
}

export type ClockVerdict =
  /** A majority of the voters agrees with this clock. */
  | { readonly _tag: 'Confirmed' }
  /** The clocks of a majority agree with each other, and not with this one. */
  | { readonly _tag: 'Wrong'; readonly aheadMs: number; readonly majority: ReadonlyArray<string> }
  /** It may be wrong, and the next answers will tell. A machine that was suspended also sees its clock jump. */
  | { readonly _tag: 'Pending' }
  /** No majority agrees, as when voters are down. */
  | { readonly _tag: 'Unknown' }

export const isFar = (ms: number): boolean => Math.abs(ms) > maxClockSkewMs

/** `offsets` includes this server itself. While `isStarting`, the first answers of some voters may be in flight. */
export const judgeClock = (
  voterSets: ReadonlyArray<ReadonlyArray<string>>,
  offsets: ReadonlyMap<string, ClockOffset>,
  isStarting: boolean,
): ClockVerdict => {
  const all = [...offsets].map(([id, offset]) => ({ id, ...offset }))
  const isMajority = (group: typeof all): boolean => isQuorum(voterSets, (voter) => group.some(({ id }) => id === voter))
  if (isMajority(all.filter(({ estimatedMs }) => !isFar(estimatedMs)))) return { _tag: 'Confirmed' }
  const far = all.filter(({ estimatedMs }) => isFar(estimatedMs))
  const groupFrom = (lowMs: number): typeof all => far.filter(({ estimatedMs }) => estimatedMs >= lowMs && !isFar(estimatedMs - lowMs))
  const majority = far.map(({ estimatedMs }) => groupFrom(estimatedMs)).find(isMajority)
  if (majority === undefined) return { _tag: isStarting && far.length > 0 ? 'Pending' : 'Unknown' }
  const witness = majority.find(({ measuredMs }) => isFar(measuredMs))
  return witness === undefined
    ? { _tag: 'Pending' }
    : { _tag: 'Wrong', aheadMs: witness.estimatedMs, majority: majority.map(({ id }) => id) }
}

/** True if reducers and jobs may act on this clock. */
export const isUsable = ({ _tag }: ClockVerdict): boolean => _tag === 'Confirmed' || _tag === 'Unknown'
