import type { NumberRange } from '../random.js'
import type { SimulatedCluster } from '../simulatedCluster.js'
import type { SimulatedServer } from '../simulatedServer.js'

/** A machine, as the faults of networks, processes, disks and clocks see it. */
export interface TargetMachine extends Pick<
  SimulatedServer,
  | 'id'
  | 'isUp'
  | 'starts'
  | 'crashAfterSteps'
  | 'downMs'
  | 'calmWriteMs'
  | 'crash'
  | 'crashIn'
  | 'close'
  | 'stop'
  | 'suspend'
  | 'goOn'
  | 'heldMessages'
> {
  /** True while a replica stops in good order, which may outlast its fault. */
  readonly isClosing?: boolean
  readonly disk: Pick<SimulatedServer['disk'], 'stats' | 'onWrite' | 'setFaults'>
  readonly gate: Pick<SimulatedServer['gate'], 'isStopped' | 'postponed'>
  readonly clock: Pick<SimulatedServer['clock'], 'setRate' | 'moved'>
}

/** A cluster, as those faults see it. Both `simulate` and `simulateStore` have one. */
export interface Target<Machine = TargetMachine> extends Pick<SimulatedCluster, 'network' | 'claim'> {
  readonly servers: ReadonlyArray<Machine>
  readonly conditions: Pick<SimulatedCluster['conditions'], 'calmDelayMs' | 'tellsEnds' | 'tuning'>
  readonly observer: { readonly unreachable: number }
  leader(): Machine | null
}

/** A fault that has begun. */
export interface Ongoing {
  /** The servers that it affects and its details, for the transcript. */
  readonly what: string
  /** Ends it. */
  readonly end: () => void
  /** True if it has had an effect. */
  readonly hadEffect: () => boolean
  /** True if it had enough opportunity to have an effect. Default: always. */
  readonly hadChance?: () => boolean
}

/** A kind of fault. */
export interface Fault<Cluster = SimulatedCluster> {
  /** How often it happens, relative to the others. */
  readonly weight: number
  readonly forMs: NumberRange
  /** Begins the fault. Null if it cannot begin now, which does not count as an attempt. */
  readonly begin: (cluster: Cluster, random: () => number) => Ongoing | null
}

/** True as soon as `count` has grown: the fault has had an effect. */
export const grown = (count: () => number): (() => boolean) => {
  const before = count()
  return () => count() > before
}
