import { type Condition, type Meaning, meaningOf, ranks, withStalledDisk } from '../conditions.js'
import { after, type NodeId } from '../ids.js'
import { isQuorum } from '../quorum.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import { isDiskStalled } from '../rules/stalledDisk.js'
import { voterSets } from '../state/configuration.js'
import { leads } from '../state/server.js'
import { hasElapsed, isOverdue } from '../waits.js'
import { watch, type WatchedFollower } from './contacts.js'
import { statusOfMember } from './discovery.js'
import { dueIndex } from './evidence.js'
import { failureTolerance } from './healing.js'
import type { AutopilotState } from './state.js'
import { namesText } from './status.js'
import { cutAfterMs, fullLinkMs } from './timing.js'

/*
 * How a leader judges its cluster: whether commands commit, and how many voters may fail. A voter that answers
 * heartbeats may still be far behind, be unable to lead, or be cut off from another follower. The judgement only
 * informs, and healing does not read it.
 */

/** A voter that answers the leader, or the leader itself. */
interface Voter extends Pick<Meaning, 'rank' | 'stores'> {
  readonly id: NodeId
  /** True if it lacks an entry that is due (evidence.ts). That shows without a report, whatever the cause. */
  readonly isStalled: boolean
  /** True if commands are on their way to it, and heartbeats or their answers wait behind such bytes. */
  readonly isLinkFull: boolean
  /** It has answered this leader since this time. Infinity for the leader itself. */
  readonly since: number
  readonly unreached: ReadonlyArray<NodeId>
  /** The arrival of the status that names `unreached`. On a full link, no newer status may arrive for long. */
  readonly reportedAt: number
}

/** The meaning of this replica's conditions for the others. */
export const ownMeaning = ({ conditions = [], server, now }: AutopilotState): Meaning => meaningOf(withStalledDisk(conditions, server, now))

const votersAt = (state: AutopilotState): ReadonlyArray<Voter> => {
  const { server, phase, marks, now } = state
  if (!leads(server)) return []
  const due = dueIndex(marks, server, now)
  const votes = ({ id }: { readonly id: NodeId }): boolean => voterSets(server.log.configuration).flat().includes(id)
  const followers = watch(phase._tag === 'Leading' ? phase.watched : [], server, now).filter(votes)
  const judge = ({ id, since }: WatchedFollower): Voter => {
    const status = statusOfMember(state, id)
    const { rank = ranks.wanted, stores = true, unreached = [] } = status ?? {}
    const reportedAt = state.heard.find((heard) => heard.status === status)?.at ?? now
    const { matchIndex, answered } = server.role.follower(id)!
    const isLinkFull = isOverdue(Math.max(answered.sentAt, since), fullLinkMs, state) && server.log.bytesFrom(after(matchIndex)) > 0
    return { id, rank, stores, isStalled: matchIndex < due, isLinkFull, unreached, since, reportedAt }
  }
  const self: Voter = {
    ...ownMeaning(state),
    id: server.id,
    isStalled: isDiskStalled(server, now),
    isLinkFull: false,
    unreached: [],
    since: Infinity,
    reportedAt: now,
  }
  return [self, ...followers.map(judge)].filter(votes)
}

const isActiveLeader = ({ server, now }: AutopilotState): boolean => leads(server) && hearsLeader(server, now)

/**
 * The number of further voters that may fail, whichever they are. Null unless this server leads and hears a majority.
 */
export const toleranceAt = (state: AutopilotState): number | null => {
  if (!isActiveLeader(state)) return null
  const counted = connectedAmong(votersAt(state).filter(({ stores, isStalled }) => stores && !isStalled))
  const spareVotes = failureTolerance(voterSets(state.server.log.configuration), (id) => counted.some((voter) => voter.id === id))
  const spareLeaders = counted.filter(({ rank }) => rank < ranks.yielding).length - 1
  return Math.max(0, Math.min(spareVotes, spareLeaders))
}

/** A replica that has just restarted is still unreached in an early status, so the other end must confirm that one. */
const reportsCut = (a: Voter, b: Voter): boolean =>
  a.unreached.includes(b.id) && (b.unreached.includes(a.id) || hasElapsed(Math.max(a.since, b.since), cutAfterMs, a.reportedAt))

const areCut = (a: Voter, b: Voter): boolean => reportsCut(a, b) || reportsCut(b, a)

/** False if this leader knows of a cut between that voter and another one that it hears. */
export const reachesAll = (state: AutopilotState, id: NodeId): boolean => {
  const voters = votersAt(state)
  return !voters.some((voter) => voter.id === id && voters.some((other) => areCut(voter, other)))
}

/** Voters that all reach each other. Of the two ends of a cut, the one with more cuts is left out. */
const connectedAmong = (voters: ReadonlyArray<Voter>): ReadonlyArray<Voter> => {
  const cutsOf = (voter: Voter): number => voters.filter((other) => areCut(voter, other)).length
  return voters
    .toSorted((a, b) => cutsOf(a) - cutsOf(b))
    .reduce<ReadonlyArray<Voter>>((kept, voter) => (kept.some((other) => areCut(voter, other)) ? kept : [...kept, voter]), [])
}

/** The followers behind the leader's own full link. One full link alone may be thin at either end. */
const behindOwnLink = ({ server }: AutopilotState, voters: ReadonlyArray<Voter>): ReadonlyArray<NodeId> => {
  const full = voters.filter(({ isLinkFull }) => isLinkFull).map(({ id }) => id)
  const isPrompt = (name: NodeId): boolean => voters.some(({ id, isLinkFull }) => id === name && !isLinkFull)
  return full.length > 1 && !isQuorum(voterSets(server.log.configuration), isPrompt) ? full : []
}

/** Null if commands commit under this leader, or if this server does not lead. */
export const whyNoCommits = (state: AutopilotState): string | null => {
  if (!isActiveLeader(state)) return null
  const { server, phase, now } = state
  const { id, log, settings } = server
  if (!ownMeaning(state).reduces) return `No command commits, because the leader ${id} may run no reducer. Mend ${id}, or another voter.`
  // A disk that reports no room for a snapshot may still store the log, so only progress counts here.
  const voters = votersAt(state)
  const isStoring = (name: NodeId): boolean => voters.some((voter) => voter.id === name && !voter.isStalled)
  const isNew = phase._tag !== 'Leading' || !hasElapsed(phase.since, settings.diskStallMs, now)
  if (isNew || isQuorum(voterSets(log.configuration), isStoring)) return null
  if (behindOwnLink(state, voters).length > 0) return `No command commits, because the link of the leader ${id} is full. ${widen(id)}`
  const others = [...new Set(voterSets(log.configuration).flat())].filter((name) => !isStoring(name))
  return `No command commits, because no majority of the voters stores the log. Mend ${namesText(others)}.`
}

/** The conditions that only the leader can see. A follower that reports its disk has a better sentence itself. */
export const followerConditions = (state: AutopilotState): ReadonlyArray<Condition> => {
  if (!isActiveLeader(state)) return []
  const voters = votersAt(state)
  const starved = behindOwnLink(state, voters)
  const stalled = voters.filter(({ id, stores, isStalled }) => stores && isStalled && !starved.includes(id)).map(({ id }) => id)
  const cuts = voters.flatMap((a) => voters.filter((b) => a.id < b.id && areCut(a, b)).map((b) => `between ${a.id} and ${b.id}`))
  return [
    ...(starved.length > 0 ? [thinLink(state.server.id, starved)] : []),
    ...(stalled.length > 0 ? [followerStalled(stalled)] : []),
    ...(cuts.length > 0 ? [linkCut(cuts)] : []),
  ]
}

const widen = (id: NodeId): string => `Check the bandwidth of ${id}, or lower the load.`

const thinLink = (leader: NodeId, ids: ReadonlyArray<NodeId>): Condition => ({
  _tag: 'ThinLink',
  message: `The link of the leader ${leader} cannot carry the load, so ${namesText(ids)} wait for it. ${widen(leader)}`,
})

const followerStalled = (ids: ReadonlyArray<NodeId>): Condition => ({
  _tag: 'FollowerStalled',
  message: `The leader hears ${namesText(ids)}, but the log there is far behind. Wait if it is catching up. Otherwise check the disk and the state machine there, and the bandwidth and the MTU of the link.`,
})

const linkCut = (cuts: ReadonlyArray<string>): Condition => ({
  _tag: 'LinkCut',
  message: `There is no connection ${namesText(cuts)}, so an election may fail if the leader is lost. Check the firewalls and the addresses.`,
})
