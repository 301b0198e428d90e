import type { BatchRequest } from '../log/entry.js'
import type { ReducedBatch, ReplicaState } from '../log/replica.js'

/** A batch that a dispatcher has sent to the leader. */
export interface ReceivedBatch {
  /** The server of the dispatcher. */
  readonly from: string
  readonly batch: BatchRequest
  /** Its JSON. Each run of the reducers gets payloads of its own from that, because a reducer may change them. */
  readonly text: string
  /** By the positions of its commands. Only a batch of the leader itself can have them. */
  readonly preconditions?: ReadonlyArray<Precondition | undefined> | undefined
}

export interface Precondition {
  /** The command is declined unless this is true for the state before it. */
  readonly holds: (state: SpeculativeState['state']) => boolean
  /** Gets the state right after the command, which no later command of its batch has changed. */
  readonly after: (state: SpeculativeState['state']) => void
}

/**
 * Everything that a reducer's result depends on, as it will be once the entries in flight are applied. Only the
 * leader's reducers see it.
 */
export type SpeculativeState = Pick<
  ReplicaState,
  'stateId' | 'state' | 'stateBytes' | 'maxStateBytes' | 'version' | 'logFormat' | 'conversions' | 'paths' | 'addedPaths' | 'keys'
>

/** The leader's own replica. Its sessions say which batches may come next. */
export type AppliedState = SpeculativeState & Pick<ReplicaState, 'clients'>

/** An entry that the leader has made of a batch, and has not applied yet. */
export interface InflightEntry {
  readonly request: ReceivedBatch
  /** Unique among the entries of all terms. It becomes the `stateId` if the batch changes the state. */
  readonly id: string
  /** The bytes to propose: one chunk, or for a large change several `Part` entries and then a `Changes` entry. */
  readonly chunks: ReadonlyArray<Uint8Array>
  /** Null for a retry or a split, which change nothing. */
  readonly reduced: ReducedBatch | null
  /** The state on which the next batch is reduced. */
  readonly after: SpeculativeState
  /** That of its batch, its results and its state (changes/footprint.ts). */
  readonly footprint: number
}
