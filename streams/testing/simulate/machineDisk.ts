import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Storage } from '../../storage/storage.js'
import type { NumberRange } from './random.js'
import type { Gate } from './gate.js'

/** The present faults of a disk. */
export interface DiskFaults {
  /** How long a write takes until it is durable. */
  readonly writeMs: NumberRange
  /** True if the disk answers no writes. */
  readonly hung: boolean
  /** True if the next write fails. A first part of it may be on the disk. */
  readonly failing: boolean
  readonly full: boolean
  /**
   * The part of the write in flight that is on the disk after a crash. `kept`: all of it, as when a process is killed.
   * `lost` or `torn`: nothing or a part, as when the power fails.
   */
  readonly onCrash: 'kept' | 'lost' | 'torn'
}

/** The server that an empty disk is made for. */
export interface DiskOwner {
  readonly id: NodeId
  readonly incarnation: Incarnation
  /** The first members of the cluster. None: the disk is made to join a cluster. */
  readonly members: ReadonlyArray<NodeId>
}

/** The disk of a simulated machine, with its faults. */
export interface MachineDisk extends Storage {
  /** The number of times that each fault had an effect. */
  readonly stats: Readonly<Record<'slowed' | 'hung' | 'failed' | 'refused' | DiskFaults['onCrash'], number>>
  /** Called for each write that has begun and takes time. */
  onWrite: (() => void) | null
  /** Called after each time that it was closed in good order. */
  onClose: (() => void) | null
  /** Changes the faults that are named. The others stay. */
  setFaults(changed: Partial<DiskFaults>): void
  /**
   * Flips one bit of its files, while it is not open. False if a server refuses to start from them now. A storage in
   * memory has no files, and no such method.
   */
  flipBit?(): boolean
  /** Replaces the disk, which must not be open, by an empty one. */
  replace(owner: DiskOwner): void
}

/** Makes the disk of a machine, whose process has the time of `gate`. `random` is for this disk alone. */
export type MakeDisk = (owner: DiskOwner, gate: Gate, random: () => number, faults: Partial<DiskFaults>) => MachineDisk
