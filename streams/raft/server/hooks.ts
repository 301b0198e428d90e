import type { Observable, SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { warn } from '../../base/warn.js'
import type { Sink } from '../loop/sink.js'
import type { Beside } from '../loop/sources.js'
import type { ProposalsOptions, ProposalsSink } from '../sinks/proposals.js'
import type { TransfersSink } from '../sinks/transfer.js'
import type { ScanChanges } from './changes.js'
import type { Warn } from './warnings.js'

/** What members tell each other, so that a hand-over goes well. Pages do without it: see `createHandOver`. */
export interface HandOver extends Beside {
  /** The voter that should lead next. Null leaves the choice to Raft. */
  readonly successor: () => NodeId | null
  /** A closing leader asks its followers to forward nothing more. True until all that they have forwarded has ended. */
  readonly drainFollowers: () => boolean
  /** True if the leader of this term has asked for that. */
  readonly isLeaderClosing: (term: number) => boolean
  /** Wraps the sink `membership`: see `withResigning`. */
  readonly aroundMembers?: (members: Sink, transfer: TransfersSink['transfer']) => Sink
}

/** Makes the `HandOver` of a server. */
export type HandOverOf = (
  state$: { readonly value: Server | null },
  tuning: { readonly heartbeatMs: number; readonly electionPriority: number; readonly electionTimeoutMs: { readonly max: number } },
  scheduler: SchedulerLike,
) => HandOver

/** Completes when the others no longer need the vote of a server that closes. */
export type Linger = (state$: { readonly value: Server | null }, heartbeatMs: number, scheduler: SchedulerLike) => Observable<unknown>

/** How a `scanMachine` stands between its server's clients and the loop. It takes forwarded commands as a `Beside`. */
export interface ScanHooks extends Beside, ScanChanges {
  /** Replaces the sink `proposals`. */
  readonly proposals: <R>(options: ProposalsOptions<R>) => ProposalsSink<R>
}

/** What a `scanMachine` or `openRaft` adds to the options of its server. */
export interface ServerHooks {
  /** The longest time that a proposal waits while no leader is known. Default 0. */
  readonly leaderWaitMs?: number
  /** The state machine gets no more commands in a turn that has taken this long. Default: no limit. */
  readonly maxApplyMsPerTurn?: number
  /** Default: the members tell each other nothing. */
  readonly handOver?: HandOverOf
  /** Default: a server that closes leaves at once. */
  readonly linger?: Linger | undefined
  /** True while the leader may block for longer than an election timeout. */
  readonly isPatient?: () => boolean
  readonly scan?: ScanHooks
  /** Default: the console. */
  readonly logWarning?: Warn
}

/** The log of a server. */
export const warnOf = ({ id, logWarning }: ServerHooks & { readonly id: string }): Warn =>
  logWarning ?? ((message) => warn(`${id}: ${message}`))
