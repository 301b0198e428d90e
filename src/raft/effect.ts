import type { LogBase } from './state/log.js'
import type { StoredSnapshot } from './state/snapshots.js'
import type { Entry } from './state/entry.js'
import type { Disbelief, ReadRefusal, Refusal, TransferRefusal } from './error.js'
import type { MembershipRefusal } from './membershipRefusal.js'
import type { Configuration } from './state/configuration.js'
import type { RequestId } from './event.js'
import type { LogIndex, NodeId, SnapshotRef, Term, WriteSeq } from './ids.js'
import type { Message } from './messages.js'

/**
 * The changes of a step to the state that must survive a crash (Figure 2, "Persistent state on all servers"). Storage
 * writes in this order: snapshot, hard state, truncation, entries. Every prefix of that order is a legal state.
 */
export interface Write {
  /** From here on the log begins after this snapshot, which storage holds. Null: the log begins where it did. */
  readonly snapshot: SnapshotPointer | null
  /** Null: neither term nor vote changed. */
  readonly hardState: HardState | null
  /** Forget the entries from here on. Null: keep all. */
  readonly truncateFrom: LogIndex | null
  /** Then append these, the first of them at `firstIndex`. */
  readonly firstIndex: LogIndex
  readonly entries: ReadonlyArray<Entry>
  /** How far the log is known to be committed. A hint: it causes no write, and nothing waits for it. */
  readonly commitIndex: LogIndex
}

/**
 * A log begins after this snapshot. `keepsSuffix`: the log holds the snapshot's last included entry, and the
 * entries after it stay (Figure 13, 6). Otherwise all entries are forgotten (7).
 */
export interface SnapshotPointer extends StoredSnapshot {
  readonly base: LogBase
  readonly keepsSuffix: boolean
}

/** "Persistent state on all servers" (Figure 2), without the log. */
export interface HardState {
  readonly currentTerm: Term
  readonly votedFor: NodeId | null
}

/** Work for the streams around the core. The effects of one step are performed in their order. */
export type Effect =
  /** For the storage sink; answered by `Persisted`. Writes are performed in the order of `seq`. */
  | { readonly _tag: 'Persist'; readonly seq: WriteSeq; readonly write: Write }
  /** For the network. May be lost, delayed, doubled or reordered. With `after`: not before that write is on disk. */
  | { readonly _tag: 'Send'; readonly message: Message; readonly after: WriteSeq | null }
  /**
   * For the state machine: committed, durable commands at consecutive indexes, each once per run (§5.3). Answered by
   * `Applied`.
   */
  | { readonly _tag: 'Apply'; readonly firstIndex: LogIndex; readonly entries: ReadonlyArray<Entry> }
  /**
   * For the state machine, in order among the `Apply`: it takes over the state in this snapshot (§7). Answered by
   * `Applied` with `base.index`.
   */
  | { readonly _tag: 'Restore'; readonly snapshot: StoredSnapshot; readonly base: LogBase }
  /**
   * For storage: a piece of snapshot `ref`, from byte `offset` on. The first piece makes the file. Answered by
   * `ChunkStored`; the last piece by `SnapshotStored`, once the whole snapshot would survive a power loss. `from` is
   * the leader that sent it; null: it is the own state machine's. A leader's snapshot may be answered by
   * `SnapshotRefused` instead.
   */
  | {
      readonly _tag: 'StoreSnapshot'
      readonly from: NodeId | null
      readonly ref: SnapshotRef
      readonly base: LogBase
      readonly offset: number
      readonly data: Uint8Array
      readonly last: boolean
    }
  /** For storage: answer `ChunkRead` with the bytes from `offset` on, at most `maxBytes`. */
  | { readonly _tag: 'ReadChunk'; readonly peer: NodeId; readonly ref: SnapshotRef; readonly offset: number; readonly maxBytes: number }
  /** For storage: these snapshots are not needed any more. With `after`: not before that write is on disk. */
  | { readonly _tag: 'DiscardSnapshots'; readonly refs: ReadonlyArray<SnapshotRef>; readonly after: WriteSeq | null }
  /**
   * For the election timer: forget the last arming; answer `ElectionTimedOut` after a new random timeout. `soon`: after
   * a few milliseconds, because the leader's process has ended.
   */
  | { readonly _tag: 'ArmElectionTimer'; readonly generation: number; readonly soon?: true }
  /** For the heartbeat timer: forget the last arming; answer `HeartbeatDue` after the heartbeat interval. */
  | { readonly _tag: 'ArmHeartbeat'; readonly generation: number }
  /** For the loop: answer `Flush` at the end of this turn. Several of these in a turn get one answer. */
  | { readonly _tag: 'ScheduleFlush' }
  /** To the operator: a message of `from` was ignored. */
  | { readonly _tag: 'Ignored'; readonly from: NodeId; readonly why: Disbelief }
  /**
   * To the proposer: the first `count` commands of the batch got these indexes. Later steps report their results. With
   * `returnsRest`, the leader has not looked at the other commands, so the proposer offers them again.
   */
  | {
      readonly _tag: 'Appended'
      readonly request: RequestId
      readonly term: Term
      readonly firstIndex: LogIndex
      readonly count: number
      readonly returnsRest?: boolean
    }
  /** To the proposer: the commands after the first `appended` ones were not appended. */
  | { readonly _tag: 'Refused'; readonly request: RequestId; readonly appended: number; readonly refusal: Refusal }
  /**
   * To the proposer: the leader got the batch and has not answered. It may have appended it, and may still commit it.
   */
  | { readonly _tag: 'Unanswered'; readonly request: RequestId }
  /** To the readers: once `lastApplied` has reached `index`, the state machine has everything that they must see. */
  | { readonly _tag: 'ReadConfirmed'; readonly request: RequestId; readonly index: LogIndex }
  /** To the readers: the index from which they may be answered is not known. */
  | { readonly _tag: 'ReadRefused'; readonly request: RequestId; readonly refusal: ReadRefusal }
  /**
   * To the operator: `configuration` is in the log, at `index`, and in use (§6). When a joint one is committed, this
   * leader appends the new one after it.
   */
  | {
      readonly _tag: 'ConfigurationAppended'
      readonly request: RequestId
      readonly term: Term
      readonly index: LogIndex
      readonly configuration: Configuration
    }
  /** To the operator: the members do not change. */
  | { readonly _tag: 'MembershipRefused'; readonly request: RequestId; readonly refusal: MembershipRefusal }
  /**
   * To the operator: this leader hands over to `to`, and takes no proposals meanwhile. That ends when this server no
   * longer leads, or with `TransferTimedOut`.
   */
  | { readonly _tag: 'TransferStarted'; readonly request: RequestId; readonly to: NodeId }
  /** To the operator: the transfer was refused. */
  | { readonly _tag: 'TransferRefused'; readonly request: RequestId; readonly refusal: TransferRefusal }
  /** To the operator: no other server took over in time. This server still leads, and takes proposals again. */
  | { readonly _tag: 'TransferTimedOut'; readonly request: RequestId; readonly to: NodeId }

/** The effect of one kind: `EffectOf<'Persist'>`. */
export type EffectOf<Tag extends Effect['_tag']> = Extract<Effect, { readonly _tag: Tag }>
/**
 * A write to the disk.
 *
 * @example
 * // Once the write is on the disk:
 * const answerTo = ({ seq }: Persist): RaftEvent => ({ _tag: 'Persisted', seq })
 */
export type Persist = EffectOf<'Persist'>
/** A message for another server, once the write `after` is on the disk. */
export type Send = EffectOf<'Send'>
/** Committed entries for the state machine. */
export type Apply = EffectOf<'Apply'>
/** The state machine must begin with a snapshot. */
export type Restore = EffectOf<'Restore'>
/** A piece of a snapshot to store. */
export type StoreSnapshot = EffectOf<'StoreSnapshot'>
/** A piece of a snapshot to read for a follower. */
export type ReadChunk = EffectOf<'ReadChunk'>
/** Snapshots that are no longer needed. */
export type DiscardSnapshots = EffectOf<'DiscardSnapshots'>
