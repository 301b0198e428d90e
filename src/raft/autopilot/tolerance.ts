import { type Condition, type Meaning, meaningOf, ranks, withStalledDisk } from '../conditions.js'
import type { NodeId } from '../ids.js'
import { isQuorum } from '../quorum.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import { isDiskStalled } from '../rules/stalledDisk.js'
import { voterSets } from '../state/configuration.js'
import { leads } from '../state/server.js'
import { watch, type Watched } from './contacts.js'
import { statusOfMember } from './discovery.js'
import { failureTolerance } from './healing.js'
import type { AutopilotState } from './state.js'
import { namesText } from './status.js'
import { cutAfterMs } from './timing.js'

/*
 * How a leader judges its cluster: whether commands commit, and how many voters may fail. A voter that answers
 * heartbeats may still store nothing, be unable to lead, or be cut off from another follower. The judgement only
 * informs, and healing does not read it.
 */

/** A voter that answers the leader, or the leader itself. */
interface Voter extends Pick<Meaning, 'rank' | 'stores'> {
  readonly id: NodeId
  /** True if it has stored nothing for `diskStallMs`, although it lacks an entry. That shows without a report. */
  readonly isStalled: boolean
  /** It has answered this leader since this time. Infinity for the leader itself. */
  readonly since: number
  readonly unreached: ReadonlyArray<NodeId>
  /** The arrival of the status that names `unreached`. On a full link, no newer status may arrive for long. */
  readonly reportedAt: number
}

/** The meaning of this replica's conditions for the others. */
export const ownMeaning = ({ conditions = [], server, now }: AutopilotState): Meaning => meaningOf(withStalledDisk(conditions, server, now))

const votersAt = (state: AutopilotState): ReadonlyArray<Voter> => {
  const { server, phase, now } = state
  const votes = ({ id }: { readonly id: NodeId }): boolean => voterSets(server.log.configuration).flat().includes(id)
  const followers = watch(phase._tag === 'Leading' ? phase.watched : [], server, now).filter(votes)
  const judge = ({ id, since, stored }: Watched): Voter => {
    const status = statusOfMember(state, id)
    const { rank = ranks.wanted, stores = true, unreached = [] } = status ?? {}
    const reportedAt = state.heard.find((heard) => heard.status === status)?.at ?? now
    const isStalled = now - stored.at > server.settings.diskStallMs
    return { id, rank, stores, isStalled, unreached, since, reportedAt }
  }
  const self: Voter = {
    ...ownMeaning(state),
    id: server.id,
    isStalled: isDiskStalled(server, now),
    unreached: [],
    since: Infinity,
    reportedAt: now,
  }
  return [self, ...followers.map(judge)].filter(votes)
}

const isInOffice = ({ server, now }: AutopilotState): boolean => leads(server) && hearsLeader(server, now)

/**
 * The number of further voters that may fail, whichever they are. Null unless this server leads and hears a majority.
 */
export const toleranceAt = (state: AutopilotState): number | null => {
  if (!isInOffice(state)) return null
  const counted = connectedAmong(votersAt(state).filter(({ stores, isStalled }) => stores && !isStalled))
  const spareVotes = failureTolerance(voterSets(state.server.log.configuration), (id) => counted.some((voter) => voter.id === id))
  const spareLeaders = counted.filter(({ rank }) => rank < ranks.yielding).length - 1
  return Math.max(0, Math.min(spareVotes, spareLeaders))
}

/** A replica that has just restarted is still unreached in an early status, so the other end must confirm that one. */
const reportsCut = (a: Voter, b: Voter): boolean =>
  a.unreached.includes(b.id) && (b.unreached.includes(a.id) || a.reportedAt - Math.max(a.since, b.since) >= cutAfterMs)

const areCut = (a: Voter, b: Voter): boolean => reportsCut(a, b) || reportsCut(b, a)

/** Voters that all reach each other. Of the two ends of a cut, the one with more cuts is left out. */
const connectedAmong = (voters: ReadonlyArray<Voter>): ReadonlyArray<Voter> => {
  const cutsOf = (voter: Voter): number => voters.filter((other) => areCut(voter, other)).length
  return voters
    .toSorted((a, b) => cutsOf(a) - cutsOf(b))
    .reduce<ReadonlyArray<Voter>>((kept, voter) => (kept.some((other) => areCut(voter, other)) ? kept : [...kept, voter]), [])
}

/** Null if commands commit under this leader, or if this server does not lead. */
export const whyNoCommits = (state: AutopilotState): string | null => {
  if (!isInOffice(state)) return null
  const { server, phase, now } = state
  const { id, log, settings } = server
  if (!ownMeaning(state).reduces) return `No command commits, because the leader ${id} may run no reducer. Mend ${id}, or another voter.`
  // A disk that reports no room for a snapshot may still store the log, so only progress counts here.
  const voters = votersAt(state)
  const isStoring = (name: NodeId): boolean => voters.some((voter) => voter.id === name && !voter.isStalled)
  const isNew = phase._tag !== 'Leading' || now - phase.since <= settings.diskStallMs
  if (isNew || isQuorum(voterSets(log.configuration), isStoring)) return null
  const others = [...new Set(voterSets(log.configuration).flat())].filter((name) => !isStoring(name))
  return `No command commits, because no majority of the voters stores the log. Mend ${namesText(others)}.`
}

/** The conditions that only the leader can see. A follower that reports its disk has a better sentence itself. */
export const followerConditions = (state: AutopilotState): ReadonlyArray<Condition> => {
  if (!isInOffice(state)) return []
  const voters = votersAt(state)
  const stalled = voters.filter(({ stores, isStalled }) => stores && isStalled).map(({ id }) => id)
  const cuts = voters.flatMap((a) => voters.filter((b) => a.id < b.id && areCut(a, b)).map((b) => `between ${a.id} and ${b.id}`))
  return [...(stalled.length > 0 ? [followerStalled(stalled)] : []), ...(cuts.length > 0 ? [linkCut(cuts)] : [])]
}

const followerStalled = (ids: ReadonlyArray<NodeId>): Condition => ({
  _tag: 'FollowerStalled',
  message: `The leader hears ${namesText(ids)}, but no new entry is stored there. Check the disk and the state machine there, and the bandwidth of the link.`,
})

const linkCut = (cuts: ReadonlyArray<string>): Condition => ({
  _tag: 'LinkCut',
  message: `There is no connection ${namesText(cuts)}, so an election may fail if the leader is lost. Check the firewalls and the addresses.`,
})
