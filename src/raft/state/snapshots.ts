import { immerable } from 'immer'
import type { LogBase } from './log.js'
import { type MessageSeq, nextRef, type NodeId, type SnapshotRef, snapshotRef } from '../ids.js'

/**
 * §7, by reference: a server's knowledge about the snapshots in its storage. Their bytes pass from an event to an
 * effect as one object, and are never kept here. Guarantees:
 *
 *  1. `current` is what the log begins after: storage holds all of it, durably, before the log forgets what it
 *     replaced;
 *  2. storage keeps a ref that stands here or in a `Sending`, and discards one that stands here no more
 *     (persistence.ts).
 */
export class Snapshots {
  static readonly [immerable] = true
  constructor(
    /** The snapshot after which the log begins; null if the log begins with its first entry. */
    readonly current: StoredSnapshot | null,
    /** The snapshot of this server's own state machine, on its way to the disk. */
    readonly taking: HeldSnapshot | null = null,
    /** The snapshot of a leader, on its way here. */
    readonly receiving: Receiving | null = null,
    /** The snapshot that the state machine has received but not answered. */
    readonly restoring: HeldSnapshot | null = null,
    /** The last number that was used. */
    readonly lastRef: SnapshotRef = current?.ref ?? snapshotRef(0),
  ) {}

  get nextRef(): SnapshotRef {
    return nextRef(this.lastRef)
  }

  /** A copy with these changes. */
  with({
    current = this.current,
    taking = this.taking,
    receiving = this.receiving,
    restoring = this.restoring,
    lastRef = this.lastRef,
  }: Partial<Pick<Snapshots, 'current' | 'taking' | 'receiving' | 'restoring' | 'lastRef'>>): Snapshots {
    return new Snapshots(current, taking, receiving, restoring, lastRef)
  }

  get refs(): ReadonlyArray<SnapshotRef> {
    return [this.current?.ref, this.taking?.ref, this.receiving?.ref, this.restoring?.ref].filter(
      (ref) => ref !== undefined && ref !== null,
    )
  }
}

/** A complete snapshot in storage. `size` counts its bytes. */
export interface StoredSnapshot {
  readonly ref: SnapshotRef
  readonly size: number
}

/**
 * A snapshot and its last entry. `base` is Figure 13's lastIncludedIndex and lastIncludedTerm, and the configuration at
 * that point.
 */
export interface HeldSnapshot {
  readonly ref: SnapshotRef
  readonly base: LogBase
}

/** A snapshot that comes in chunks. */
export interface Receiving extends HeldSnapshot {
  readonly from: NodeId
  /** The last request that was received. The answer comes when its chunk is stored. */
  readonly re: MessageSeq
  /** The number of stored bytes. The next chunk begins there. */
  readonly offset: number
  /** True while a chunk is on its way to the disk. */
  readonly storing: boolean
}

/**
 * How a leader sends one follower a snapshot: "Leaders always send chunks in order" (Figure 13). One chunk is in flight
 * at a time, so that a slow disk slows only its own snapshot. The leader may take newer snapshots meanwhile. This one
 * is kept until it was sent completely.
 *
 * @example
 * const shareSent = ({ offset, snapshot }: Sending): number => offset / snapshot.size
 */
export class Sending {
  static readonly [immerable] = true
  constructor(
    readonly to: NodeId,
    readonly snapshot: StoredSnapshot,
    readonly base: LogBase,
    /** The offset of the chunk in flight, or of the next one. */
    readonly offset: number,
    /**
     * The state of the chunk: it is being read from the leader's disk, is in flight, or was lost. A lost one is sent
     * again as soon as the follower answers anything.
     */
    readonly chunk: 'Reading' | 'Lost' | SentChunk,
  ) {}

  /** The same snapshot with these changes. */
  with({
    snapshot = this.snapshot,
    offset = this.offset,
    chunk = this.chunk,
  }: Partial<Pick<Sending, 'snapshot' | 'offset' | 'chunk'>>): Sending {
    return new Sending(this.to, snapshot, this.base, offset, chunk)
  }

  /** True if the chunk in flight is request `seq`. */
  isSentAs(seq: MessageSeq): boolean {
    return typeof this.chunk === 'object' && this.chunk.seq === seq
  }
}

/** A chunk in flight. */
export interface SentChunk {
  readonly seq: MessageSeq
  /** When it was sent, in milliseconds of this server's clock. */
  readonly sentAt: number
  /** The number of round trips of other requests since then. */
  readonly otherAnswers: number
  /** The last request before the next of these round trips. Left out: the chunk itself. */
  readonly countsAfter?: MessageSeq
}
