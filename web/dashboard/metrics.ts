import type { Dashboard, Group, Member, Vitals } from '../../streams/products/kv/dashboard/state.js'
import type { Durations } from '../../streams/server/metrics/durations.js'

/** The leader of the highest term among those that answer. An old leader may not know yet that it leads no more. */
export const leaderIn = <M extends Member<Vitals>>({ members }: { readonly members: ReadonlyArray<M> }): M | null =>
  members
    .filter(({ figures }) => figures?.role === 'Leader')
    .reduce<M | null>((best, one) => (best === null || one.figures!.term > best.figures!.term ? one : best), null)

/** All groups of the store. One without shards has a single group. */
export const groupsIn = ({ groups, members }: Dashboard): ReadonlyArray<Group> => (groups.length > 0 ? groups : [{ group: 0, members }])

/** The highest value that a member reports; 0 if none answers. */
export const highest = ({ members }: Group, name: 'commitIndex' | 'keys'): number =>
  Math.max(0, ...members.map(({ figures }) => figures?.[name] ?? 0))

export const sum = (all: ReadonlyArray<number>): number => all.reduce((total, one) => total + one, 0)

/** The entries of the leader's log that a member lacks; null if no leader is known. */
export const behind = (dashboard: Dashboard, id: string): number | null => {
  const leader = leaderIn(dashboard)
  if (leader?.id === id) return 0
  return leader?.figures?.followers.find((follower) => follower.id === id)?.behind ?? null
}

/** The durations of several servers together; null if there are none. */
export const together = (all: ReadonlyArray<Durations>): Durations | null =>
  all[0] === undefined
    ? null
    : {
        count: sum(all.map(({ count }) => count)),
        sumMs: sum(all.map(({ sumMs }) => sumMs)),
        atMost: all[0].atMost.map(({ ms }, i) => ({ ms, count: sum(all.map(({ atMost }) => atMost[i]?.count ?? 0)) })),
      }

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

/** A bound of `within`, in words. */
export const boundText = (ms: number | null): string => (ms === null ? '> 10 s' : ms < 1_000 ? `${ms} ms` : `${ms / 1_000} s`)

/** The top of a scale that holds `value`: 2, 4, 10, 20, 40, 100 …, so that its half is a round number too. */
export const scaleTop = (value: number): number => {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)))
  return [1, 2, 4, 10].map((times) => times * power).find((top) => top >= Math.max(2, value))!
}

/** One look of the page at the commit indexes. */
export interface Moment {
  readonly at: number
  /** The time since the look before; 0 for the first. */
  readonly ms: number
  /** Commits per second in that time. */
  readonly rate: number
  /** The highest commit index that was seen, by group. */
  readonly commitIndexes: ReadonlyMap<number, number>
}

export const rememberedMs = 60_000

/** Adds what the page sees now. It remembers a minute. A group counts from its second answer on. */
export const remembered = (moments: ReadonlyArray<Moment>, at: number, groups: ReadonlyArray<Group>): ReadonlyArray<Moment> => {
  const last = moments.at(-1)
  if (last !== undefined && at <= last.at) return moments
  const before = (group: number): number => last?.commitIndexes.get(group) ?? 0
  const commitIndexes = new Map(groups.map((one) => [one.group, Math.max(before(one.group), highest(one, 'commitIndex'))]))
  const commits = sum(Array.from(commitIndexes, ([group, index]) => (before(group) === 0 ? 0 : index - before(group))))
  const ms = at - (last?.at ?? at)
  const moment = { at, ms, rate: ms === 0 ? 0 : (commits * 1_000) / ms, commitIndexes }
  return [...moments.filter((one) => one.at > at - rememberedMs), moment]
}

export const keysIn = (dashboard: Dashboard): number => sum(groupsIn(dashboard).map((group) => highest(group, 'keys')))

/** The committed entries of all groups. No key changes while this number stays. */
export const commitsIn = (dashboard: Dashboard): number => sum(groupsIn(dashboard).map((group) => highest(group, 'commitIndex')))
