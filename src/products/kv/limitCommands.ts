import type { KvLimits } from './limits.js'

/**
 * Changes limits of the store while the cluster runs. From then on the log alone decides all of them, and snapshots
 * hold them. Those that are left out stay as they are; without any, the answer reports what is in force.
 */
export interface SetLimits {
  readonly _tag: 'SetLimits'
  readonly limits: Partial<KvLimits>
}

/** The limits with which a leader wants the store to begin. It changes nothing where limits were set before. */
export interface BeginLimits {
  readonly _tag: 'BeginLimits'
  readonly limits: Partial<KvLimits>
}
