import { type Condition, ranks } from '../conditions.js'
import { byCodeUnit, type NodeId } from '../ids.js'
import type { Message } from '../messages.js'
import type { Address } from '../state/address.js'
import { incarnationOf, type Member, membersOf } from '../state/configuration.js'
import type { Run } from '../state/runs.js'
import type { Server } from '../state/server.js'
import { isFounder } from './bootstrap.js'
import type { ClusterRecord } from './clusterRecord.js'
import type { WatchedFollower } from './contacts.js'
import type { Mark } from './evidence.js'
import { expelledAt } from './expulsion.js'
import type { Healing, Repair } from './healing.js'
import { isPrompt, type Pace, type Vote } from './readiness.js'
import type { Directory, Status } from './status.js'

export interface AutopilotSettings {
  readonly id: NodeId
  readonly cluster: string
  /** The founders. */
  readonly peers: ReadonlyMap<NodeId, Address>
  /** Clients reach the replica there, on the host at which the other replicas do. */
  readonly clientPort?: number | undefined
  /** True: it bootstraps without `rxraft found`. */
  readonly mayFound: boolean
  /** For a replica without a port: its data directory, by which the command line finds it. */
  readonly localData?: string | undefined
  /** True if its log is in a user's own storage, which the command line cannot fill. */
  readonly hasOwnStorage?: boolean | undefined
  /** Default true. */
  readonly mayVote?: boolean | undefined
  /** Null: a cluster heals if it has bootstrapped itself. */
  readonly heals: boolean | null
  readonly healing: Healing
}

/** The replica at one moment. Each event brings one, so the autopilot need not follow the steps of its server. */
export interface Sample {
  readonly now: number
  readonly server: Server
  /** The others reach it there. */
  readonly address: Address
  readonly run: Run | undefined
  /** The conditions that its parts have noticed, such as a full disk. */
  readonly conditions?: ReadonlyArray<Condition> | undefined
  /** The slices in the state of a store that its code lacks. */
  readonly missingSlices?: ReadonlyArray<string> | undefined
}

/**
 * ```text
 * Switching ◀──▶ Empty ──▶ Following ◀──▶ Leading        any ──▶ Expelled
 * ```
 */
export type Phase =
  /** Its log has no entry, so it may bootstrap a cluster or join one. */
  | { readonly _tag: 'Empty' }
  /** Its network is closed until its new founding is durable. So no entry lies under another founding than its own. */
  | { readonly _tag: 'Switching' }
  /** It has data, and does not lead. */
  | { readonly _tag: 'Following'; readonly vote: Vote }
  | {
      readonly _tag: 'Leading'
      readonly since: number
      readonly watched: ReadonlyArray<WatchedFollower>
      readonly repair: Attempt<{ readonly of: Repair }>
    }
  /** An operator has removed it. That is the end. */
  | { readonly _tag: 'Expelled' }

/** Work that is done again and again, but never twice at a time. */
export type Attempt<InFlight> = { readonly _tag: 'Idle'; readonly until: number } | ({ readonly _tag: 'InFlight' } & InFlight)

/** The last probe of an address. */
export interface Probe {
  readonly address: Address
  readonly askedAt: number
  readonly isInFlight: boolean
  /** Why the last probe that ended had no answer; null if it had one. */
  readonly failure: string | null
  /** The number of probes in a row that had no answer. */
  readonly failures: number
}

/** The addresses to call, by name. */
export type PeerAddresses = Readonly<Record<string, Address>>

export interface AutopilotState extends Sample {
  readonly settings: AutopilotSettings
  readonly startedAt: number
  /** The directory of an operator names its members before it has an entry. */
  readonly startedWithMembers: boolean
  readonly phase: Phase
  readonly record: ClusterRecord
  /** The `clusterId` of the founding that `rxraft found` has permitted here. It is not stored. */
  readonly permitted: string | null
  /** The last status of each data directory, oldest first. */
  readonly heard: ReadonlyArray<{ readonly status: Status; readonly at: number }>
  readonly addresses: PeerAddresses
  readonly probes: ReadonlyArray<Probe>
  /** The recent past of its log, oldest first. */
  readonly marks: ReadonlyArray<Mark>
  /** The last time at which it was a member and heard a leader. */
  readonly joinedAt: number
  readonly read: Attempt<{ readonly askedAt: number }>
  readonly pace: Pace
  /** The time of the next `TimerFired`. */
  readonly wakeAt: number
}

/** A snapshot that is arriving counts, because it may be complete at any moment. */
export const hasData = ({ startedWithMembers, server: { log, snapshots } }: AutopilotState): boolean =>
  startedWithMembers || log.lastIndex > 0 || snapshots.receiving !== null

export const selfOf = ({ server }: Sample): Directory => ({ id: server.id, incarnation: server.incarnation! })

export const isMember = ({ server }: Sample, { id, incarnation }: Directory): boolean =>
  incarnationOf(server.log.configuration, id) === incarnation

export const heals = ({ settings, record }: AutopilotState): boolean => settings.heals ?? (record.founding?.founders.length ?? 0) > 0

export const peerNames = ({ peers }: AutopilotSettings): ReadonlyArray<NodeId> => [...peers.keys()].sort(byCodeUnit)

export const addressOf = ({ addresses }: AutopilotState, { id, peerAddress }: Pick<Member, 'id' | 'peerAddress'>): Address | undefined =>
  Object.hasOwn(addresses, id) ? addresses[id] : peerAddress

/** The cluster whose messages the network carries; null while it is closed. */
export const openClusterId = ({ phase, record, server }: AutopilotState): string | null =>
  phase._tag === 'Switching' ? null : (record.founding?.clusterId ?? `none-${server.incarnation!}`)

/**
 * Every replica in `peers` is ready for a first election while it is empty. One that has only joined must not take
 * part: with other empty ones it would begin a second history under the identity of the first.
 */
export const joinsElections = (state: AutopilotState): boolean => hasData(state) || hasFounded(state)

const hasFounded = (state: AutopilotState): boolean => state.record.founding !== null && isFounder(selfOf(state), state.record.founding)

/** A single founder needs no message for its election. So it must not stand before its founding is durable. */
export const lacksFounding = (state: AutopilotState): boolean =>
  state.server.log.lastIndex === 0 && (state.phase._tag === 'Switching' || !hasFounded(state))

export const isOfElection = ({ _tag }: Message): boolean =>
  _tag === 'PreVote' || _tag === 'PreVoteReply' || _tag === 'RequestVote' || _tag === 'RequestVoteReply'

/** The status of this replica. `statedBy` adds its conditions, and the word of a leader. */
export const statusOf = (state: AutopilotState): Status => {
  const { settings, server, record, address, run, now } = state
  return {
    ...selfOf(state),
    run,
    cluster: settings.cluster,
    peers: peerNames(settings),
    address,
    clientAddress: settings.clientPort === undefined ? undefined : { host: address.host, port: settings.clientPort },
    founding: record.founding,
    hasData: hasData(state),
    referrals: membersOf(server.log.configuration).flatMap((member) => addressOf(state, member) ?? []),
    expelled: expelledAt(server, record.expelled),
    failureTolerance: null,
    clusterVersion: 1,
    committed: { index: server.commitIndex, term: server.log.termAt(server.commitIndex)! },
    mayVote: settings.mayVote ?? true,
    isPrompt: isPrompt(state.pace, server, now),
    missingSlices: state.missingSlices?.length ?? 0,
    prospects: [],
    rank: ranks.wanted,
    stores: true,
    unreached: [],
    ...(state.permitted !== null && { permitted: state.permitted }),
  }
}
