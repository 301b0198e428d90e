import type { Observable } from 'rxjs'
import type { Condition } from '../../src/raft/conditions.js'
import type { MetricFamily } from '../raft/server/metricFamilies.js'
import type { ReplicaHealth } from './health.js'

/** One feature of a replica whose server is an `S`. It is made first, and gets the server as an argument. */
export interface Part<S> {
  /** Called once, before the server starts. */
  readonly attach?: (server: S) => void
  /** Emits a condition of `src/raft/conditions.ts`, and null when that ends. It runs until the server stops. */
  readonly condition$?: Observable<Condition | null>
  /** Further fields of `health()`. */
  readonly health?: (server: S) => Partial<ReplicaHealth>
  /** Further metrics. */
  readonly families?: (server: S) => ReadonlyArray<MetricFamily>
}
