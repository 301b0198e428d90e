import type { Range } from '../random.js'
import type { SimulatedCluster } from '../simulatedCluster.js'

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
export interface Fault {
  /** How often it happens, relative to the others. */
  readonly weight: number
  readonly forMs: Range
  /** Begins the fault. Null if it cannot begin now, which does not count as an attempt. */
  readonly begin: (cluster: SimulatedCluster, random: () => number) => Ongoing | null
}

/** True as soon as `count` has grown: the fault has had an effect. */
export const grown = (count: () => number): (() => boolean) => {
  const before = count()
  return () => count() > before
}
