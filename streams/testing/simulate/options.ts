import type { Inspection } from '../../loop/run.js'
import type { Tuning } from '../../server/options/options.js'
import type { FaultName } from './faults/index.js'
import type { MakeDisk } from './machineDisk.js'
import type { SimulatedOperation } from './operation.js'
import type { PlannedRound } from './plan.js'
import type { SimulatedViolation } from './violation.js'
import type { Workload } from './workload.js'

/**
 * Options of a simulation. An option that is left out is drawn from the seed.
 *
 * @example
 * import { directoryDisk } from 'rxraft/node'
 *
 * const options = <C, R>(workload: () => Workload<C, R>): SimulateOptions<C, R> => {
 *   const load = { groups: 1, clients: 8, operationsPerSecond: 50, workload }
 *   const faults = { crash: 2, drop: 1 } // or `plan`: exactly the faults of another run
 *   const inspect = (step: Inspection, atMs: number) => console.log(atMs, step.event._tag)
 *   const look = { checks: true, linearizable: true, history: true, tell: console.log, inspect }
 *   return { servers: 5, forMs: 30_000, disk: directoryDisk, tuning: { heartbeatMs: 50 }, ...load, faults, ...look }
 * }
 */
export interface SimulateOptions<C = unknown, R = unknown> {
  /** The number of servers, from 3 to 9. Default: 3, 5 or 7, by the seed. */
  readonly servers?: number
  /**
   * The number of groups on each machine. All have the crashes, the disk, the clock and the network of the machine, and
   * each has its own checks. Clients and workload belong to the first one. With several groups, no machine joins
   * or leaves, but disks are lost, and each group admits the new ones. Default 1.
   */
  readonly groups?: number
  /** Virtual time. The last round of faults is finished first. Default 60,000. */
  readonly forMs?: number
  /**
   * The faults, each with its relative frequency. `{}`: none. Default: all faults, but each seed leaves some out,
   * because some bugs show only in the absence of another fault (swarm testing). A run fails if a fault that you have
   * named has no effect in three rounds, because it has then tested nothing.
   */
  readonly faults?: Partial<Readonly<Record<FaultName, number>>>
  /** The operations a second of all clients together. Default 10. */
  readonly operationsPerSecond?: number
  /** The number of clients. Each has at most one operation in flight. Default 5. */
  readonly clients?: number
  /**
   * Check all properties. Without checks, a run finds only violations that servers and state machines notice
   * themselves. Default true.
   */
  readonly checks?: boolean
  /**
   * Options of the servers. Default: the seed varies pre-vote, leases, limits and others, as far as you do not set
   * them.
   */
  readonly tuning?: Partial<Tuning>
  /** The commands and their state machine. Default: registers with sessions. */
  readonly workload?: () => Workload<C, R>
  /**
   * The disks of the servers. With `directoryDisk` of `rxraft/node`, they have the files of `diskStorage`. Default: a
   * storage in memory.
   */
  readonly disk?: MakeDisk
  /**
   * Exactly these faults, and none that the seed would choose. Shrinking and recorded failures give such a plan.
   * Default: the seed makes the plan.
   */
  readonly plan?: ReadonlyArray<PlannedRound>
  /** Keep the operations in the form that a linearizability checker takes. Default false. */
  readonly history?: boolean
  /** Check at the end that the clients' history is linearizable, if the workload has a model. Default true. */
  readonly linearizable?: boolean
  /** Receives a readable description of the run, line by line. Default: none. */
  readonly tell?: (line: string) => void
  /**
   * Called with every step, and the time of the simulation. The step itself has the time of its server's clock.
   * Default: none.
   */
  readonly inspect?: (step: Inspection, atMs: number) => void
}

/**
 * How many times a fault was asked for, and how many times it had an effect.
 *
 * @example
 * const crashes: FaultCount | undefined = simulate(7, { faults: { crash: 1 } }).faults.crash
 * crashes?.effective // how many servers crashed
 */
export interface FaultCount {
  readonly asked: number
  readonly effective: number
}

/**
 * The number of answered operations that the exact checker found linearizable, and of those whose keys were too
 * difficult for it.
 *
 * @example
 * const { checked, unknown }: SimulatedLinearizability = simulate(7, { servers: 3 }).linearizable
 * unknown // 0: the checker had an answer for every key
 */
export interface SimulatedLinearizability {
  readonly checked: number
  /** Operations without a verdict: the checker met its limits for their keys. */
  readonly unknown: number
}

/**
 * The result of a simulation. The same seed and options give the same result in every JavaScript engine.
 *
 * @example
 * const { hash, faults, violation }: Simulated = simulate(7, { servers: 3 })
 * simulate(7, { servers: 3 }).hash === hash // true: it is the same run
 */
export interface Simulated {
  readonly seed: number
  /** The hash of every step, answer and fault of the run. */
  readonly hash: string
  readonly servers: number
  readonly simulatedMs: number
  readonly steps: number
  readonly elections: number
  readonly commits: number
  /** Operations that were answered. */
  readonly operations: number
  /** How many of the answered operations were reads that did not go through the log. */
  readonly reads: number
  /** Snapshots that state machines took, and snapshots of leaders that others installed (§7). */
  readonly snapshots: { readonly taken: number; readonly installed: number }
  /** The number of times that everything was healed and the cluster recovered in time. */
  readonly recoveries: number
  readonly faults: Readonly<Partial<Record<FaultName, FaultCount>>>
  readonly violation: SimulatedViolation | null
  /** The faults of this run. Pass them as `plan` to repeat them. */
  readonly plan: ReadonlyArray<PlannedRound>
  /** The time at which the last round began. */
  readonly lastRoundAt: number
  /** Zero if the workload has no model, or if the run ended at another violation. */
  readonly linearizable: SimulatedLinearizability
  /** Empty without `history`. */
  readonly history: ReadonlyArray<SimulatedOperation>
}
