import type { Dashboard, Member } from '../../streams/kv/dashboard/state.js'
import type { Durations } from '../../streams/raft/server/durations.js'

/** The leader of the highest term among those that answer. An old leader may not know yet that it leads no more. */
export const leaderIn = ({ members }: Dashboard): Member | null =>
  members
    .filter(({ figures }) => figures?.role === 'Leader')
    .reduce<Member | null>((best, one) => (best === null || one.figures!.term > best.figures!.term ? one : best), null)

/** The entries of the leader's log that a member lacks; null if no leader is known. */
export const behind = (dashboard: Dashboard, id: string): number | null => {
  const leader = leaderIn(dashboard)
  if (leader?.id === id) return 0
  return leader?.figures?.followers.find((follower) => follower.id === id)?.behind ?? null
}

/** The servers whose disks are nearly full. */
export const alarmsIn = ({ members }: Dashboard): ReadonlyArray<string> =>
  [...new Set(members.flatMap(({ figures }) => figures?.alarms ?? []))].sort()

/** How many took at most so long, and longer than the bound before. The last bar is for all that took longer. */
export interface Bar {
  readonly upToMs: number | null
  readonly count: number
}

export const barsOf = ({ count, atMost }: Durations): ReadonlyArray<Bar> => [
  ...atMost.map(({ ms, count: upTo }, i) => ({ upToMs: ms, count: upTo - (atMost[i - 1]?.count ?? 0) })),
  { upToMs: null, count: count - (atMost.at(-1)?.count ?? 0) },
]

/** The first bound within which this part of all was done; null if it took longer than every bound. */
export const within = ({ count, atMost }: Durations, part: number): number | null =>
  atMost.find((bound) => bound.count >= part * count)?.ms ?? null

/** The time and the highest commit index that the page saw. */
export interface Moment {
  readonly at: number
  readonly commitIndex: number
}

export const maxMoments = 61

/** Adds what the page sees now. It remembers a minute. */
export const remembered = (moments: ReadonlyArray<Moment>, { at, members }: Dashboard): ReadonlyArray<Moment> => {
  const last = moments.at(-1)
  if (last !== undefined && at <= last.at) return moments
  const commitIndex = Math.max(last?.commitIndex ?? 0, ...members.map(({ figures }) => figures?.commitIndex ?? 0))
  return [...moments, { at, commitIndex }].slice(-maxMoments)
}

/** Commits per second between two moments each. */
export const ratesOf = (moments: ReadonlyArray<Moment>): ReadonlyArray<number> =>
  moments.slice(1).map(({ at, commitIndex }, i) => ((commitIndex - moments[i]!.commitIndex) * 1_000) / (at - moments[i]!.at))
