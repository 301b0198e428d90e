import { immerable } from 'immer'
import { type MessageSeq, messageSeq } from '../ids.js'

/**
 * The last numbers that a server has used, and the time at which it last heard its leader. They change at almost every
 * event.
 */
export class Counters {
  static readonly [immerable] = true
  private constructor(
    /** The number of the last request that was sent. */
    readonly messages: MessageSeq,
    /** The last arming of the election timer. */
    readonly electionTimer: number,
    /** The last arming of the heartbeat timer. */
    readonly heartbeat: number,
    /** When the server last heard its leader, in milliseconds of its own clock. Null: not since the start. */
    readonly heardLeaderAt: number | null,
    /** The number of the last message from the leader of this term; 0 if none since the start. */
    readonly heard: MessageSeq,
    /** When the process of the leader was found to have ended. Null: not since a leader was heard. */
    readonly leaderEndedAt: number | null,
  ) {}

  /** No number has been used. Those of messages go on from `messages`. */
  static start(messages: MessageSeq = messageSeq(0)): Counters {
    return new Counters(messages, 0, 0, null, messageSeq(0), null)
  }

  /** The same, with these numbers. */
  with(change: Partial<Omit<Counters, 'with'>>): Counters {
    return new Counters(
      change.messages ?? this.messages,
      change.electionTimer ?? this.electionTimer,
      change.heartbeat ?? this.heartbeat,
      change.heardLeaderAt ?? this.heardLeaderAt,
      change.heard ?? this.heard,
      change.leaderEndedAt === undefined ? this.leaderEndedAt : change.leaderEndedAt,
    )
  }
}
