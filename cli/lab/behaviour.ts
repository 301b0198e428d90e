import type { Cluster, Running } from './cluster.js'
import type { Script } from './script.js'
import type { Setting } from './subject.js'

/** The cost of a run, as in the lab's own table. */
export interface LabMetrics {
  readonly seconds: number
  readonly rpcs: number
  readonly bytes: number
  readonly commits: number
}

/** One thing that must hold, and how to see it. */
export interface Behaviour {
  readonly name: string
  /** The part of the lab that asks for it. */
  readonly part: string
  /** Where the paper says how: `§5.2`. Null: it does not. */
  readonly section: string | null
  readonly title: string
  readonly servers: number
  /** Sets up a cluster and the script to play on it. */
  readonly begin: (setting: Setting) => { readonly cluster: Cluster<Running>; readonly script: Script }
  /** The handout's example; the newer tests have none. */
  readonly handout: LabMetrics | null
  /** The metrics of the handout that are limits for the Raft of this package. */
  readonly limits: ReadonlyArray<'rpcs' | 'bytes'>
}
