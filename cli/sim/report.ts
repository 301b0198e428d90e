import type { FaultName } from '../../streams/testing/simulate/faults/index.js'
import type { FaultCount, SimulatedLinearizability, SimulateOptions } from '../../streams/testing/simulate/options.js'
import type { SimulatedViolation } from '../../streams/testing/simulate/violation.js'
import type { DiskKind, WorkloadKind } from './options.js'

/** The options of one run: plain values, which pass between processes. */
export interface RunOptions {
  readonly forMs: number
  readonly servers?: number
  readonly operationsPerSecond?: number
  readonly clients?: number
  readonly disk?: DiskKind
  readonly workload?: WorkloadKind
  readonly faults?: ReadonlyArray<FaultName>
}

/** What is counted in a run, and summed over many. */
export interface Counts {
  readonly simulatedMs: number
  /** The processor time of the runs alone. */
  readonly cpuMs: number
  readonly steps: number
  readonly elections: number
  readonly commits: number
  readonly operations: number
  readonly linearizable: SimulatedLinearizability
  readonly recoveries: number
  readonly faults: Readonly<Record<string, FaultCount>>
}

/** The report of a run. */
export interface RunReport extends Counts {
  readonly seed: number
  readonly hash: string
  readonly violation: SimulatedViolation | null
}

export type RunFacts = Omit<RunReport, 'cpuMs'>
export type Inspect = NonNullable<SimulateOptions['inspect']>

/** The simulator of a workload. */
export interface SeedRunner {
  readonly run: (seed: number, options: Omit<RunOptions, 'workload'>, inspect?: Inspect) => RunFacts | Promise<RunFacts>
  /** The run as lines for people. A run that fails is shrunk first. */
  readonly explain: (seed: number, options: Omit<RunOptions, 'workload'>) => string | Promise<string>
}
