import { type Condition, type ConditionTag, inTableOrder, withStalledDisk } from '../conditions.js'
import type { NodeId } from '../ids.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import type { Address } from '../state/address.js'
import { type Member, membersOf, type Simple, voterSets } from '../state/configuration.js'
import { type BootstrapDecision, decideBootstrap } from './bootstrap.js'
import { replicaText } from './byName.js'
import { heardInCluster, heardWithin, probeOf, statusOfLeader } from './discovery.js'
import { prospectOf } from './healing.js'
import { whyAwaitingPeers } from './hold.js'
import { otherHistoryAt } from './otherHistories.js'
import { bothWaysText } from './permission.js'
import { nextVote, notDue, type Vote, whyNotServing } from './readiness.js'
import { addressOf, type AutopilotState, hasData, heals, statusOf } from './state.js'
import { namesText, type Prospect } from './status.js'
import { keptMs, recentMs } from './timing.js'
import { followerConditions, toleranceAt, whyNoCommits } from './tolerance.js'

/* A replica finds its own conditions here. Asking changes nothing. */

/** All conditions of this replica: those that its parts have noticed, and those that show in its server and cluster. */
export const conditionsOf = (state: AutopilotState): ReadonlyArray<Condition> => {
  const { conditions = [], server, now } = state
  const known = [
    ...withStalledDisk(conditions, server, now, state.settings.hasOwnStorage),
    ...noCommits(state),
    ...followerConditions(state),
    otherHistoryAt(state) ?? [],
  ].flat()
  const unready = whyNotReady(state)
  return inTableOrder(unready === null ? known : [...known, withCause(unready, server.id, known)])
}

/** A follower repeats the word of its leader, because an operator may reach only the follower. */
const noCommits = (state: AutopilotState): ReadonlyArray<Condition> => {
  const ofLeader = statusOfLeader(state)
  const isRecent = ofLeader !== undefined && heardWithin(state, recentMs).includes(ofLeader)
  const message = whyNoCommits(state) ?? (isRecent ? ofLeader.whyNoCommits : undefined)
  return message === undefined ? [] : [{ _tag: 'NoCommits', message }]
}

const causesOfLag: ReadonlyArray<ConditionTag> = [
  'DiskFull',
  'NoFileDescriptors',
  'DiskStalled',
  'NoRoomForSnapshot',
  'HungStateMachine',
  'BusyEventLoop',
  'BusyThreadPool',
  'SlowDisk',
  'ThinLink',
  'NoCommits',
]

/** A replica that stores or applies nothing is not catching up, and its operator would wait in vain. */
const withCause = (unready: Condition, id: NodeId, known: ReadonlyArray<Condition>): Condition => {
  const cause = inTableOrder(known).find(({ _tag }) => causesOfLag.includes(_tag))
  if (unready._tag !== 'Lagging' || cause === undefined) return unready
  return { _tag: 'Lagging', message: `${id} cannot serve a read within a second. ${cause.message}` }
}

/** Why Raft keeps this replica from serving; null if it does not. */
const whyNotReady = (state: AutopilotState): Condition | null => {
  const { server, phase, pace, now } = state
  if (!hasData(state)) return { _tag: 'Joining', message: whyEmpty(state, bootstrapDecisionOf(state)) }
  const awaiting = whyAwaitingPeers(state)
  if (awaiting !== null) return { _tag: 'Leaderless', message: awaiting }
  const why = whyNotServing(server, pace, now)
  if (why !== null || phase._tag === 'Leading' || state.settings.mayVote === false) return why
  // A learner is ready only once a step has noted that. Otherwise the next learner could take it back.
  const noted = phase._tag === 'Following' ? phase.vote : notDue
  const { _tag } = voteAfter(noted, state)
  if (_tag === 'NotDue' || (_tag === 'NotExpected' && noted._tag === 'NotExpected')) return null
  const message = `${server.id} is a learner, and waits for its vote. If that lasts, give all replicas the same \`heal\` and \`peers\`.`
  return { _tag: 'Joining', message }
}

/** The number of further voters that may fail, as the leader has last said. 0 without a leader. */
export const knownTolerance = (state: AutopilotState): number => {
  const { server, now } = state
  return hearsLeader(server, now) ? (toleranceAt(state) ?? statusOfLeader(state)?.failureTolerance ?? 0) : 0
}

export const bootstrapDecisionOf = (state: AutopilotState): BootstrapDecision =>
  decideBootstrap(statusOf(state), heardWithin(state, recentMs), state.settings.mayFound)

export const whyEmpty = (state: AutopilotState, decision: BootstrapDecision): string => {
  const { id, peers, mayFound } = state.settings
  if (decision._tag !== 'Wait') return `${id} is empty, and waits for a leader.`
  const failures = [...peers].map(([name, address]) => failureText(state, name, address)).join('')
  return `${id} is empty, and waits: ${decision.why}.${failures}${decision.mayBeNew && !mayFound ? ` ${bothWaysText(state.settings)}` : ''}`
}

/** Further sentences that name the voters that do not answer; empty if all do. */
export const silentVotersText = (state: AutopilotState): string => {
  const { configuration } = state.server.log
  const voters = voterSets(configuration).flat()
  const silent = membersOf(configuration).filter(
    (one) => one.id !== state.server.id && voters.includes(one.id) && !isHeard(state, one, recentMs),
  )
  if (silent.length === 0) return ''
  const failures = silent.map((member) => failureText(state, member.id, addressOf(state, member)))
  return ` No member with data answers as ${namesText(silent.map(({ id }) => id))}.${failures.join('')}`
}

export const voteAfter = (vote: Vote, state: AutopilotState): Vote => {
  const { server, pace, now, settings } = state
  return nextVote(vote, { server, pace, estimateIn: estimateIn(state), promoteAfterMs: settings.healing.promoteAfterMs }, now)
}

/** Whether healing will promote this replica. It assumes that the leader has the same `peers` and `heal`. */
const estimateIn =
  (state: AutopilotState) =>
  (configuration: Simple): Prospect | null => {
    if (statusOfLeader(state) !== undefined) return null
    if (!heals(state)) return 'None'
    const own = statusOf(state)
    const isSilent = (member: Member): boolean =>
      failureText(state, member.id, addressOf(state, member)) !== '' && !isHeard(state, member, keptMs)
    const silent = configuration.learners.filter(isSilent).map(({ id }) => id)
    const unheard = configuration.learners.filter((learner) => !isHeard(state, learner, keptMs))
    const assumed = unheard.flatMap(({ id, incarnation }) => (incarnation === null ? [] : { ...own, id, incarnation }))
    const known = { self: own, configuration, heard: [own, ...heardInCluster(state, keptMs), ...assumed] }
    const prospect = prospectOf(own.id, known, silent, state.settings.healing)
    // A leader whose status is unknown may still give its word: the failed probes may be from before it was reached.
    return prospect === 'None' ? 'Likely' : prospect
  }

const isHeard = (state: AutopilotState, member: Member, withinMs: number): boolean =>
  heardInCluster(state, withinMs).some(({ incarnation }) => incarnation === member.incarnation)

/** A further sentence on why the last probe of another replica had no answer; empty if it had one. */
const failureText = (state: AutopilotState, id: NodeId, address: Address | undefined): string => {
  if (id === state.server.id || address === undefined) return ''
  const failure = probeOf(state, address)?.failure ?? null
  return failure === null ? '' : ` ${replicaText(id, address)}: ${failure}.`
}
