import type { RequestId } from '../event.js'
import type { MessageSeq, NodeId } from '../ids.js'

/** The proposals that a follower has sent to its leader, while it waits for the answer. One batch at a time. */
export interface Forwarded {
  readonly request: RequestId
  readonly seq: MessageSeq
  /** The number of commands. */
  readonly count: number
  /**
   * The time of sending on this server's clock. With `tolerateSlowness`, it moves by the time that a thin link needs.
   */
  readonly sentAt: number
  /** The bytes of entries that have arrived since, and for which `sentAt` has moved. */
  readonly bytesAhead?: number
}

/** The newest message with proposals that a leader has answered, for one follower. An older message may be a copy. */
export interface LastPropose {
  readonly from: NodeId
  /** The last message that the follower had got from this leader. */
  readonly heard: MessageSeq
  readonly seq: MessageSeq
}
