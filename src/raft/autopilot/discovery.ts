import type { NodeId } from '../ids.js'
import { answers, hearsLeader } from '../rules/checkQuorum.js'
import { type Address, addressText, isSameAddress } from '../state/address.js'
import { isVoter, type Member, membersOf } from '../state/configuration.js'
import { leaderOf, leads } from '../state/server.js'
import { hasElapsed } from '../waits.js'
import type { Rule } from './events.js'
import { addressOf, type AutopilotState, isMember, type Probe, selfOf } from './state.js'
import { isOfCopy, maxMembers, type Status } from './status.js'
import { eagerForMs, keptMs, probeMs, recentMs } from './timing.js'

/* How a replica finds the others: it probes addresses, and remembers the statuses that it hears. */

/** The most statuses that it remembers, and the most addresses that it probes. */
export const maxKnown = 4 * maxMembers

export const withStatus = (state: AutopilotState, status: Status): AutopilotState => {
  const others = state.heard.filter((known) => known.status.incarnation !== status.incarnation)
  return { ...state, heard: [...others, { status, at: state.now }].slice(-maxKnown) }
}

/** The statuses of the last `ms`, oldest first. */
export const heardWithin = ({ heard, now }: AutopilotState, ms: number): ReadonlyArray<Status> =>
  heard.filter(({ at }) => !hasElapsed(at, ms, now)).map(({ status }) => status)

/** Only those of this cluster. A process may have become known as a copy since it was heard. */
export const heardInCluster = (state: AutopilotState, ms: number): ReadonlyArray<Status> =>
  heardWithin(state, ms)
    .filter(({ founding }) => founding !== null && founding.clusterId === state.record.founding?.clusterId)
    .filter((status) => !isOfCopy(status, state.server.lastRuns))

/** The last status of a member. A second process with its name does not speak for it. */
export const statusOfMember = (state: AutopilotState, id: string | null): Status | undefined =>
  heardInCluster(state, keptMs).findLast((status) => status.id === id && isMember(state, status))

export const statusOfLeader = (state: AutopilotState): Status | undefined => statusOfMember(state, leaderOf(state.server))

const isJoined = (state: AutopilotState): boolean => isMember(state, selfOf(state)) && hearsLeader(state.server, state.now)

/** True if a status asks for no decision: all is well here, and it is that of a member at its known address. */
export const isRoutine = (state: AutopilotState, other: Status): boolean => {
  const known = addressOf(state, other)
  return isJoined(state) && isMember(state, other) && known !== undefined && isSameAddress(known, other.address)
}

/**
 * Chooses the addresses for Raft. A replica's own word about its address counts more than `peers`. Of two processes
 * with one name, a leader is called first, because this server's configuration may be outdated. Then comes the member.
 */
export const route: Rule = (state) => {
  const recent = heardInCluster(state, recentMs)
  const rank = (status: Status): number => {
    if (status.failureTolerance !== null && recent.includes(status)) return 3
    return isMember(state, status) ? 2 : Number(status.hasData)
  }
  const ranked = heardInCluster(state, keptMs).toSorted((a, b) => rank(a) - rank(b))
  const chosen = new Map<string, Address>([...state.settings.peers, ...ranked.map(({ id, address }) => [id, address] as const)])
  const known = Object.entries(state.addresses)
  const isSame = known.length === chosen.size && known.every(([id, address]) => chosen.has(id) && isSameAddress(address, chosen.get(id)!))
  return [isSame ? state : { ...state, addresses: Object.fromEntries(chosen) }, []]
}

/**
 * Sends the probes that are due, at most one at a time to each address. Forgets the addresses that it does not need.
 */
export const probe: Rule = (before) => {
  const state = isJoined(before) ? { ...before, joinedAt: before.now } : before
  const dueAt = probeDueAt(state)
  const wanted = targetsOf(state).map(
    (address) => probeOf(state, address) ?? { address, askedAt: -Infinity, isInFlight: false, failure: null, failures: 0 },
  )
  const inFlight = state.probes.filter(({ isInFlight }) => isInFlight)
  const due = wanted.filter((last) => !last.isInFlight && dueAt(last) <= state.now).slice(0, maxKnown - inFlight.length)
  const ending = inFlight.filter((last) => !wanted.includes(last))
  const probes = [...wanted, ...ending].map((last) => (due.includes(last) ? { ...last, askedAt: state.now, isInFlight: true } : last))
  return [{ ...state, probes }, due.map(({ address }) => ({ _tag: 'Probe', address }))]
}

const targetsOf = (state: AutopilotState): ReadonlyArray<Address> => {
  const { settings, server } = state
  const all = [
    ...[...settings.peers].flatMap(([id, address]) => (id === server.id ? [] : address)),
    ...membersOf(server.log.configuration).flatMap((member) => (member.id === server.id ? [] : (addressOf(state, member) ?? []))),
    // A replica that is not a member yet must find the leader, and one without a leader the others.
    ...(isJoined(state) ? [] : heardWithin(state, keptMs).flatMap(({ address, referrals }) => [address, ...referrals])),
  ]
  return [...new Map(all.map((address) => [addressText(address), address])).values()].slice(0, maxKnown)
}

/** The time of the next probe after that one. */
export const probeDueAt = (state: AutopilotState): ((last: Probe) => number) => {
  if (!isJoined(state))
    return ({ askedAt }) => askedAt + (hasElapsed(state.joinedAt, eagerForMs, state.now) ? probeMs.patient : probeMs.eager)
  const leader = statusOfLeader(state)?.address
  const awaitsWord = state.phase._tag === 'Following' && state.phase.vote._tag === 'Awaited'
  const leaderMs = awaitsWord ? probeMs.eager : probeMs.leader
  // Without the leader's status, its address is not known. And the leader promotes only those that it has just heard.
  const isLeaders = (address: Address): boolean => (leader === undefined ? awaitsWord : isSameAddress(address, leader))
  // A follower soon repeats a failed probe of a voter, because only its probes show a cut between two followers.
  const isDoubted = (last: Probe): boolean => last.failures > 0 && state.phase._tag === 'Following' && voterAt(state, last) !== undefined
  const othersMs = (last: Probe): number => (isDoubted(last) || isMute(state, last) ? probeMs.patient : probeMs.atRest)
  return (last) => last.askedAt + (isLeaders(last.address) ? leaderMs : othersMs(last))
}

/** A voter that does not answer its leader may be an older copy that serves alone. The leader's status stops it. */
const isMute = (state: AutopilotState, last: Probe): boolean => {
  const { server } = state
  if (!leads(server)) return false
  const voter = voterAt(state, last)
  return voter !== undefined && !answers(server, voter.id)
}

const voterAt = (state: AutopilotState, { address }: Probe): Member | undefined => {
  const { configuration } = state.server.log
  return membersOf(configuration).find((member) => {
    const known = addressOf(state, member)
    return known !== undefined && isSameAddress(known, address) && isVoter(configuration, member)
  })
}

/** A single probe may be lost. */
const failuresOfCut = 3

/** The voters that this replica cannot reach. */
export const unreachedVoters = (state: AutopilotState): ReadonlyArray<NodeId> =>
  state.probes.filter(({ failures }) => failures >= failuresOfCut).flatMap((last) => voterAt(state, last)?.id ?? [])

/** The voters that could not help this replica in an election, because it does not reach them or they store no vote. */
export const absentVoters = (state: AutopilotState): ReadonlyArray<NodeId> => [
  ...unreachedVoters(state),
  ...heardInCluster(state, keptMs).flatMap(({ id, stores }) => (stores ? [] : id)),
]

export const probeOf = ({ probes }: AutopilotState, address: Address): Probe | undefined =>
  probes.find((last) => isSameAddress(last.address, address))

export const afterProbe = (state: AutopilotState, address: Address, failure: string | null): AutopilotState => ({
  ...state,
  probes: state.probes.map((last) =>
    isSameAddress(last.address, address)
      ? { ...last, isInFlight: false, failure, failures: failure === null ? 0 : last.failures + 1 }
      : last,
  ),
})

/** Makes all probes due. */
export const hurried = (state: AutopilotState): AutopilotState => ({
  ...state,
  probes: state.probes.map((last) => ({ ...last, askedAt: -Infinity })),
})
