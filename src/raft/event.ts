import type { Incarnation, LogIndex, NodeId, SnapshotRef, WriteSeq } from './ids.js'
import type { Message } from './messages.js'
import type { MembershipChange } from './state/membershipChange.js'
import type { LastRun, Run } from './state/runs.js'

/**
 * The caller's own number for a batch of commands, a batch of readers, a change of members, or a transfer; the answers
 * repeat it.
 */
export type RequestId = number

/** An event of one server. The same events in the same order give the same states and effects. */
export type RaftEvent =
  /** The server was started or restarted from its disk. This event comes first, and once. */
  | { readonly _tag: 'Started' }
  /** "election timeout elapses" (§5.2), for the arming with this generation. An older generation is ignored. */
  | { readonly _tag: 'ElectionTimedOut'; readonly generation: number }
  /** "repeat during idle periods to prevent election timeouts" (§5.2), with a generation in the same way. */
  | { readonly _tag: 'HeartbeatDue'; readonly generation: number }
  /**
   * A message arrived. The border decoded it and admitted its sender. `incarnation` names the sender's data directory
   * if the network is sure of it; otherwise it is left out or null. `run` is the sender's run, in the same way.
   */
  | { readonly _tag: 'Received'; readonly message: Message; readonly incarnation?: Incarnation | null; readonly run?: Run | null }
  /**
   * "command received from client" (§5.3), any number of them at once. `isResent`: a leader that has blocked had them
   * before, so a follower forwards them also without `forwardProposals`.
   */
  | { readonly _tag: 'Proposed'; readonly request: RequestId; readonly commands: ReadonlyArray<Uint8Array>; readonly isResent?: true }
  /**
   * Readers wait who must see the present state (thesis §6.4), any number of them at once. Answered by `ReadConfirmed`
   * or `ReadRefused`. The next request comes after the answer.
   */
  | { readonly _tag: 'ReadRequested'; readonly request: RequestId }
  /**
   * The process was paused for about `forMs`: it was suspended, stopped, or had no processor. `isAnnounced`: it leads,
   * and its followers were told to wait.
   */
  | { readonly _tag: 'Paused'; readonly forMs: number; readonly isAnnounced?: true }
  /** From now on the server allows for this lag of busy event loops (lag.ts). 0 ends that. */
  | { readonly _tag: 'LagChanged'; readonly lagMs: number }
  /** From now on the server must not stand, or may stand again. A replica holds its only voter while that waits. */
  | { readonly _tag: 'HoldChanged'; readonly isHeld: boolean }
  /**
   * A request to change the members (§6). Answered by `ConfigurationAppended` or `MembershipRefused`. Later steps
   * report the outcome of the entry.
   */
  | { readonly _tag: 'MembershipRequested'; readonly request: RequestId; readonly change: MembershipChange }
  /**
   * A request to hand over to `to` (thesis §3.10); null: to the voter that has most of its log. Answered by
   * `TransferStarted` or `TransferRefused`.
   */
  | { readonly _tag: 'TransferRequested'; readonly request: RequestId; readonly to: NodeId | null }
  /** A turn of the loop ended, so everything that has gathered can be sent. Answers `ScheduleFlush`. */
  | { readonly _tag: 'Flush' }
  /** Every write up to and including `seq` is on stable storage. */
  | { readonly _tag: 'Persisted'; readonly seq: WriteSeq }
  /**
   * The state machine has answered for every entry up to and including `index`. A restored snapshot counts as the
   * answer for its entries.
   */
  | { readonly _tag: 'Applied'; readonly index: LogIndex }
  /**
   * §7: "each server takes snapshots independently". `data` is the state machine's state after `index`, which it has
   * received. The event changes nothing if the log already begins there or later, or while another snapshot is being
   * stored.
   */
  | { readonly _tag: 'SnapshotTaken'; readonly index: LogIndex; readonly data: Uint8Array }
  /** Storage holds the first `offset` bytes of snapshot `ref`. */
  | { readonly _tag: 'ChunkStored'; readonly ref: SnapshotRef; readonly offset: number }
  /** Storage holds all `size` bytes of snapshot `ref`, and they would survive a power loss. */
  | { readonly _tag: 'SnapshotStored'; readonly ref: SnapshotRef; readonly size: number }
  /** Storage holds all of snapshot `ref`, which a leader sent, but the state machine cannot begin with it. */
  | { readonly _tag: 'SnapshotRefused'; readonly ref: SnapshotRef }
  /**
   * The bytes of snapshot `ref` from `offset` on, for `peer`. `size` counts all its bytes, where they were made only to
   * be sent: then no one knew it before.
   */
  | {
      readonly _tag: 'ChunkRead'
      readonly peer: NodeId
      readonly ref: SnapshotRef
      readonly offset: number
      readonly data: Uint8Array
      readonly size?: number
    }
  /**
   * The network has learned the present run of a server, from its greeting or a keep-alive. Followers send each other
   * no messages, and this is how they know each other's runs. `isArriving`: more bytes of that run's messages have
   * arrived, and its heartbeats or answers may be queued behind them.
   */
  | { readonly _tag: 'RunHeard'; readonly heard: LastRun; readonly isArriving?: true }
  /**
   * The process of `peer` has ended: it closed every connection, and a new call to its address was refused or answered
   * by a later run. A connection that breaks says less (`Unreachable`). `waits`: another server campaigns first to
   * replace it.
   */
  | { readonly _tag: 'Ended'; readonly peer: NodeId; readonly waits?: true }
  /** Messages to `peer` may be lost: a queue was full, or a connection was reset. */
  | { readonly _tag: 'Unreachable'; readonly peer: NodeId }
