import type { BatchRequest } from '../log/entry.js'
import type { Made, ReplicaState } from '../log/replica.js'

/** A batch that a dispatcher has sent to the leader. */
export interface Request {
  /** The server of the dispatcher. */
  readonly from: string
  readonly batch: BatchRequest
  /** Its JSON. Each run of the reducers gets payloads of its own from that, because a reducer may change them. */
  readonly text: string
}

/** All on which the end of a reducer depends. States are immutable, so it costs a reference. */
export type Tip = Pick<
  ReplicaState,
  'stateId' | 'state' | 'stateBytes' | 'maxStateBytes' | 'version' | 'logFormat' | 'conversions' | 'paths'
>

/** A batch that the leader has reduced. */
export interface Link {
  readonly request: Request
  /** The name of its entry. No other entry of any term has it. */
  readonly id: string
  /** Its entry. A large one has parts before it. */
  readonly entries: ReadonlyArray<Uint8Array>
  /** Null for a retry, which runs no reducer. */
  readonly made: Made | null
  /** The tip after it. */
  readonly tip: Tip
}
