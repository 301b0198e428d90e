import type { Observable } from 'rxjs'
import type { Condition } from '../../src/raft/conditions.js'
import type { MetricFamily } from '../server/metrics/metricFamilies.js'
import type { ReplicaHealth } from './health.js'

/** One feature of a replica. It is made first, and gets the server and the internals of that server as arguments. */
export interface Part<S, Internals = unknown> {
  /** Called once, before the server starts. */
  readonly attach?: (server: S, internals: Internals) => void
  /** Emits a condition of `src/raft/conditions.ts`, and null when that ends. It runs until the server stops. */
  readonly condition$?: Observable<Condition | null>
  /** Further fields of `health()`. */
  readonly health?: (server: S, internals: Internals) => Partial<ReplicaHealth>
  /** Masks its fields that may quote the data of users, for a route without a login. */
  readonly openHealth?: (health: ReplicaHealth) => Partial<ReplicaHealth>
  /** Further metrics. */
  readonly families?: (server: S, internals: Internals) => ReadonlyArray<MetricFamily>
}
