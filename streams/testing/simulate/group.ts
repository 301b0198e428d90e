import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Membership } from '../../server/contract/membershipRequest.js'
import type { Checks } from '../checkers/checker.js'

/** A machine, as the members of a group know it: by its name and its present disk. */
export interface MachineOfGroup {
  readonly id: NodeId
  readonly incarnation: Incarnation
  /** The number of disks that it had before this one. */
  readonly formerDisks: number
}

/** A group on the machines of a simulation, as its operators see it. */
export interface SimulatedGroup {
  /** The number of its first members. */
  readonly firstSize: number
  readonly machines: ReadonlyArray<MachineOfGroup>
  /** The leader's configuration; without a leader the last one that was committed, null before the first. */
  readonly configuration: Configuration | null
  /** The changes of members that a leader has in progress. */
  readonly changes: ReadonlySet<Membership>
  readonly observer: { readonly checks: Pick<Checks, 'record'> }
}
