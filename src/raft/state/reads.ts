import type { RequestId } from '../event.js'
import type { LogIndex, MessageSeq, NodeId } from '../ids.js'
import type { Settings } from '../settings.js'

/**
 * A read that a leader has not confirmed yet (thesis §6.4). It stands for all readers of one server who came in one
 * turn.
 */
export interface Read {
  /** The server whose readers wait. */
  readonly from: NodeId
  /** Its number: for this server's own readers that of the event, otherwise that of the message. */
  readonly request: RequestId
  /** A state machine that has applied everything up to here may answer the readers. */
  readonly index: LogIndex
  /**
   * The last message that this server had sent when the read arrived. Only answers to later messages confirm the read.
   */
  readonly after: MessageSeq
}

/** A follower's question to its leader: which index must the state machine have applied? */
export interface Question {
  readonly request: RequestId
  readonly seq: MessageSeq
  /** When it was sent, in milliseconds of this server's clock. */
  readonly askedAt: number
  /** The time for which the leader had ignored it by then, if it has been repeated. */
  readonly stalledMs?: number
  /** With `fastReads`, the newest question holds the older ones that have no answer yet, oldest first. */
  readonly earlier?: ReadonlyArray<Question>
}

/**
 * A leader may send heartbeats and still ignore a server, or send it no entries, as after a lost disk. So a read is
 * refused if it gets no further for this time.
 */
export const maxReadStallMs = 30_000

/** A slow command may block the leader or this server for longer than that. So no single gap makes a stall. */
export const stallAfter = (stalledMs: number, gapMs: number): number => stalledMs + Math.min(gapMs, maxReadStallMs / 10)

/** The most requests for the readers of one server that are in flight together. A further one is `Overloaded`. */
export const maxReadRounds = ({ fastReads }: Settings): number => (fastReads === true ? 8 : 1)
