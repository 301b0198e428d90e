import type { Observable, SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Fitness } from '../../../src/raft/successors.js'
import type { Signal } from '../../base/abort.js'
import type { CallOrigin } from '../../base/calls/unreceived.js'
import type { Protocol } from '../../loop/router.js'
import type { Sink } from '../../loop/sink.js'
import type { Rejected } from '../../network/network.js'
import type { Proposal } from '../../sinks/proposal.js'
import type { ProposalsOptions, ProposalsSink } from '../../sinks/proposals.js'
import type { TransfersSink } from '../../sinks/transfer.js'
import type { ChangesSources, ScanChanges } from '../changes/changes.js'
import type { Conditions } from '../life/conditions.js'
import type { ElectionWaiting } from '../life/electionWaiting.js'
import type { DataOwner } from './foreignData.js'
import type { LagWatch } from '../life/lagWatch.js'
import type { LeaderWork } from '../life/leaderWork.js'
import type { KeyMetrics } from '../metrics/metrics.js'
import type { ServerStates } from '../life/majorChanges.js'
import type { RaftOptions, Tuning } from '../options/options.js'
import type { Raft } from './raftServer.js'
import type { Warn } from '../life/warnings.js'

/** Each layer of a replica passes these parts down to the next, as far as its Raft server. */
export interface SharedWiring {
  /** The server emits its states here. A part that reads them can so be made before the server. */
  readonly state$?: ServerStates
  readonly conditions?: Conditions
  /** Default: the timeouts do not stretch. */
  readonly lags?: LagWatch
  /** Takes the warnings of the server. Default: the console. */
  readonly warn?: Warn
  /** Gives the rejection that users see in `rejected$`, or null to leave it out. */
  readonly reword?: (rejected: Rejected) => Rejected | null
  /** True: the only voter waits for no election timeout at its start. Default: it waits, as every server does. */
  readonly standsAtOnce?: boolean
  /** True: a snapshot replaces the log without a wait. Marbles draw §7 as the paper has it, so they set this. */
  readonly compactsAtOnce?: boolean
  /** While its last value is true, the server does not stand. */
  readonly isHeld$?: Observable<boolean>
  /** False if the leader knows that this voter is cut off from another one. Default: it knows of no cut. */
  readonly reachesAll?: (id: NodeId) => boolean
}

/**
 * The parts that a scan, a store or a replica adds to its server. They travel beside the user's options, so that no key
 * of the user's becomes a hook. `createRaft` gives none of them.
 */
export interface Wiring extends SharedWiring {
  readonly handOver?: HandOverParts
  /** True for a service that repeats its proposals at the next leader, so that none need be held while one leaves. */
  readonly hasSessions?: boolean
  /** Default: a server that closes leaves at once. */
  readonly linger?: Linger | undefined
  /** A scan or a store makes it before its server, because its own parts need it. */
  readonly work?: LeaderWork
  /** A store makes it, because its commands report there too. */
  readonly origin?: CallOrigin
  /** A scan or a store makes it, in order to grant graces. Default: the server waits only for slow votes. */
  readonly electionWaiting?: ElectionWaiting
  /** Says which data the server refuses. `createRaft` uses `plainOwner`. */
  readonly dataOwner?: DataOwner
  readonly queueWatch?: QueueWatch
  /** The memory that the engine gives to objects. Only a replica knows it. */
  readonly heapBytes?: number
  /** A scan and a store have idempotency keys. */
  readonly keyMetrics?: () => KeyMetrics
  readonly scan?: ScanWiring
  /** Wraps two sinks of a server without a `scanMachine`: see `withPlainVoter`. */
  readonly plain?: { readonly [Name in 'aroundProposals' | 'aroundSnapshots']: (sink: Sink) => Sink }
  /** The protocols that this kind of server runs beside those of every server. */
  readonly protocols?: ReadonlyArray<Protocol>
  /** True: terms are counted as in the paper, also with an incarnation. Marbles name their terms, so they set this. */
  readonly countsTerms?: boolean
  /** True if every member has the option `answer`. Default: a member is asked once its run has said so. */
  readonly allAnswer?: boolean
  readonly store?: {
    /** True if the store raises `stateMachineVersion` itself, after the trials of a migration. */
    readonly holdsVersion: boolean
    readonly drainMs: number
    /** Completes as soon as no run of a job is in flight. */
    readonly runsEnded$: Observable<unknown>
    /** Refuses new commands for good, and completes when those in flight have ended. */
    readonly commandsEnded$: Observable<unknown>
  }
}

/** The commands that wait at a server or a store. */
export interface CommandQueue {
  /** The option that bounds it. */
  readonly limit: 'maxPending' | 'maxProposals'
  /** `served` counts the commands that the cluster has answered since the start, also if their callers had left. */
  readonly counts: () => { readonly served: number; readonly pending: number }
}

/** Finds out whether commands wait for longer than their callers. */
export interface QueueWatch {
  readonly follow: (queue: CommandQueue) => void
  /** The signal of a command was aborted after this time. */
  readonly onAbandoned: (waitedMs: number) => void
}

/** Makes a server. The simulators pass one that also watches or delays the state machine. */
export type MakeRaft<C, R> = (options: RaftOptions<C, R>, wiring: Wiring) => Raft<C, R>

/** A server gives this to the parts in its wiring. */
export interface ServerContext {
  readonly state$: ServerStates
  /** The present state. Null unless the server runs. */
  readonly server: () => Server | null
  readonly conditions: Conditions
  readonly tuning: Tuning
  readonly scheduler: SchedulerLike
  readonly warn: Warn
  readonly wiring: Pick<Wiring, 'electionWaiting' | 'handOver' | 'reachesAll'>
}

export type Transfer = TransfersSink['transfer']

/** What a kind of server adds to the hand-over that all have. */
export interface HandOverParts {
  /** Default: the members tell each other nothing, so each voter seems fit. */
  readonly reporting?: ((context: ServerContext) => Reports) | undefined
  /** Default: a leader keeps the lead, however thin its link is. */
  readonly takeOver?: ((context: ServerContext) => Protocol) | undefined
  /** The rank of a follower as far as this server sees it. It also counts where the members send no reports. */
  readonly observedRank?: (id: NodeId) => number
}

export interface Reports extends Protocol {
  readonly fitnessOf: (id: NodeId) => Fitness
}

/** Completes when the others no longer need the vote of a server that closes. */
export type Linger = (state$: { readonly value: Server | null }, heartbeatMs: number, scheduler: SchedulerLike) => Observable<unknown>

/** How a `scanMachine` stands between its server's clients and the loop. */
export interface ScanWiring extends ScanChanges {
  /** Replaces the sink `proposals`. */
  readonly proposals: <R>(options: ProposalsOptions<R>) => ProposalsSink<R>
  /** The state machine gets no more commands in a turn that has taken this long. */
  readonly maxApplyMsPerTurn: number
  /** True if the state includes this index, and can be read. */
  readonly hasApplied: (index: number) => boolean
  /** The bytes to propose for a command without an idempotency key, from its value and its encoding. */
  readonly commandOf: (value: unknown, bytes: Uint8Array) => Uint8Array
  /** Proposes a command with an idempotency key until it has an outcome. Each attempt goes through `propose`. */
  readonly proposeOnce: (command: KeyedCommand, propose: (bytes: Uint8Array) => Proposal) => Proposal
  /** The further members of the server that read its log. */
  readonly views: (sources: ChangesSources<unknown>) => object
}

/** A command with an idempotency key, as the program has given it and as its codec has encoded it. */
export interface KeyedCommand {
  readonly key: string
  /** The option `fingerprint`. */
  readonly fingerprint: string | undefined
  readonly value: unknown
  readonly bytes: Uint8Array
  readonly signal: Signal | undefined
}
