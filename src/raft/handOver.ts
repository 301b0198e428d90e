import { doubled } from '../doubled.js'
import { type Condition, meaningOf, meanings, ranks } from './conditions.js'
import type { NodeId } from './ids.js'
import { timeoutsOf } from './lag.js'
import { isSilent } from './rules/checkQuorum.js'
import { leads, type Server } from './state/server.js'
import { awaitsAnswers, type Fitness, type Successor, successorsOf } from './successors.js'

/*
 * Not in the thesis: an unwell leader hands over (§3.10) to a voter of a strictly better rank, so the lead comes
 * to rest. The lead may still come back, because a successor cannot win, or is unwell without reporting it. The
 * leader then tries the other voters, and backs off, because it takes no command during a transfer.
 */

/** The conditions for which a leader should hand over now. */
export const causesAmong = (conditions: ReadonlyArray<Condition>): ReadonlyArray<Condition> =>
  conditions.filter(({ _tag, successors }) => (successors === undefined ? meanings[_tag].rank > ranks.wanted : successors.length > 0))

/** The recent hand-overs of a server. They outlast its terms, because each hand-over ends a term. */
export interface Attempts {
  /** The successors, oldest first. */
  readonly tried: ReadonlyArray<NodeId>
  readonly endedAt: number
}

export const noAttempts: Attempts = { tried: [], endedAt: -Infinity }

const maxTried = 32
const forgetAfterMs = 60_000

const triedLately = ({ tried, endedAt }: Attempts, now: number): ReadonlyArray<NodeId> => (now - endedAt < forgetAfterMs ? tried : [])

export const withAttempt = (attempts: Attempts, to: NodeId, now: number): Attempts => ({
  tried: [...triedLately(attempts, now), to].slice(-maxTried),
  endedAt: now,
})

/** The pause after this many attempts. An unable leader serves nothing meanwhile, so its pauses stay short. */
const pauseMs = (count: number, isUnable: boolean): number => doubled(count, { min: 1_000, max: isUnable ? 5_000 : 30_000 })

/** The facts from which a leader decides. */
export interface Situation {
  readonly server: Server
  readonly causes: ReadonlyArray<Condition>
  readonly fitnessOf: (id: NodeId) => Fitness
  readonly attempts: Attempts
  /** The time since which it leads and is unwell. */
  readonly since: number
  readonly now: number
}

export type HandOverDecision =
  /** `isUrgent`: the leader does not wait for the runs of jobs, because it cannot commit their results. */
  | { readonly _tag: 'HandOver'; readonly to: NodeId; readonly isUrgent: boolean }
  /** A transfer, a pause or the first answers of the voters must end first. */
  | { readonly _tag: 'Wait' }
  /** No voter would lead better. */
  | { readonly _tag: 'Stay' }

export const decideHandOver = ({ server, causes, fitnessOf, attempts, since, now }: Situation): HandOverDecision => {
  if (!leads(server) || server.role.transfer !== null) return { _tag: 'Wait' }
  const { rank, stores } = meaningOf(causes)
  const isUnable = rank === ranks.unable
  const isUrgent = isUnable || !stores
  const tried = triedLately(attempts, now)
  const [best] = successorsOf(server, fitnessOf)
    .filter((successor) => causes.some((cause) => relieves(successor, cause)))
    // A leader that still serves is better than a voter that would refuse the commands of a slice.
    .filter(({ missingSlices }) => isUrgent || missingSlices <= fitnessOf(server.id).missingSlices)
    // And one that serves all commands is better than a voter that is behind, or that another one cannot reach.
    .filter(({ unapplied, reachesAll }) => rank > ranks.avoided || (unapplied === 0 && reachesAll))
    .sort((a, b) => turnOf(a, tried) - turnOf(b, tried))
  // A voter whose disk hangs is never silent, and never answers the first entry. So this wait has a limit.
  const mayHearBetter = awaitsAnswers(server) && now - since < timeoutsOf(server).min
  if (best?.rank !== ranks.wanted && mayHearBetter) return { _tag: 'Wait' }
  if (best === undefined) return { _tag: 'Stay' }

  const isPauseOver = now >= attempts.endedAt + pauseMs(tried.length, isUnable)
  // A failover must not wait for a pause. A shorter silence may come from a slow link.
  const last = server.role.followers.find(({ id }) => id === tried.at(-1))
  const isFailover = last !== undefined && isSilent(last) && now - last.heardAt > timeoutsOf(server).max
  const isDue = isPauseOver || isFailover || (isUrgent && !tried.includes(best.id))
  return isDue ? { _tag: 'HandOver', to: best.id, isUrgent } : { _tag: 'Wait' }
}

/** Voters of one rank take turns. A voter of the next rank is tried once those have each had three attempts. */
const turnOf = ({ id, rank }: Successor, tried: ReadonlyArray<NodeId>): number => 2 * rank + tried.filter((to) => to === id).length

/**
 * A follower that needs a snapshot cannot catch up within a transfer, and an outvoted leader does not even send one.
 */
const relieves = ({ id, rank, flow }: Successor, { _tag, successors }: Condition): boolean => {
  const own = meanings[_tag].rank
  return flow !== 'Snapshot' && (successors === undefined ? rank < own : successors.includes(id) && rank <= Math.min(own, ranks.avoided))
}
