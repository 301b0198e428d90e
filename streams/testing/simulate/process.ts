import type { Observable, SchedulerLike } from 'rxjs'
import type { Raft } from '../../server/createRaft.js'
import type { RaftOptions } from '../../server/options/options.js'
import type { ProposalProgress } from '../../sinks/proposal.js'
import type { Applier } from './applier.js'
import type { Gate } from './gate.js'
import type { Observer } from './observer.js'

/** The name of a client's operation, which stays the same in its retries. */
export interface Operation {
  readonly client: number
  readonly serial: number
}

/** A server that runs on a machine. */
export interface Process {
  readonly raft: Raft<unknown>
  start(): void
  /** Replaces the method of `raft`. */
  readonly propose?: (command: unknown, operation: Operation) => Observable<ProposalProgress>
  /** Answers a command that changes nothing from the present state. Without it, commands are only applied. */
  readonly read?: (command: unknown) => unknown
}

/** A machine, as the software that runs there sees it. */
export interface Host {
  /** The options that the machine decides: its name, network, disk and clock. */
  readonly options: Omit<RaftOptions, 'stateMachine' | 'snapshots' | 'codec'> & { readonly scheduler: SchedulerLike }
  /** The interval in entries at which its log is compacted; null: never. */
  readonly snapshotEvery: number | null
  /** Makes the Raft server. */
  readonly applier: Applier
  /** The time of its process, with the stops. */
  readonly gate: Gate
  readonly observer: Pick<Observer, 'answered' | 'fail'>
}

/** Makes a server for one run of a machine. */
export type Serve = (host: Host) => Process
