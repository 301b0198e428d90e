import type { SchedulerLike } from 'rxjs'
import type { Raft } from '../../raft/server/createRaft.js'
import type { RaftOptions } from '../../raft/server/options.js'
import type { Applier } from './applier.js'
import type { Gate } from './gate.js'

/** A server that runs on a machine. */
export interface Process {
  readonly raft: Raft<unknown>
  start(): void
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
}

/** Makes a server for one run of a machine. */
export type Serve = (host: Host) => Process
