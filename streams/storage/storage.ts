import type { ObservableInput } from 'rxjs'
import type { Persist, StoreSnapshot } from '../../src/raft/effect.js'
import type { Incarnation, LogIndex, SnapshotRef } from '../../src/raft/ids.js'
import type { LastRun, Run } from '../../src/raft/state/runs.js'
import type { Recovered } from '../../src/raft/state/server.js'

/**
 * The persistent state of a server. `open` is cold: subscribing opens and locks, and the one value
 * has the recovered state. Unsubscribing stops everything as a crash would.
 *
 * @example
 * // Opens a storage that no server uses, looks, and lets it go.
 * const sizeOf = (storage: Storage) => from(storage.open()).pipe(take(1), map((open) => open.sizeBytes()))
 */
export interface Storage {
  /** Reads the stored state, for one server at a time. */
  open(): ObservableInput<OpenStorage>
}

/** A storage that one server has open: the recovered state, and the calls that write. */
export interface OpenStorage {
  readonly recovered: Recovered
  /** The incarnation of the data directory that this storage is a group of. Left out: `recovered.incarnation`. */
  readonly directory?: Incarnation
  /**
   * The directory of its files. A durable state machine may keep its state there too, under a name of its own: it is
   * deleted with the group. Left out: the storage has none.
   */
  readonly path?: string
  /**
   * True if this storage is one of those with which its cluster begins. It may become true before the first write. Left
   * out: true if its empty log has members.
   */
  isFounder?(): boolean
  /**
   * Makes `batch` durable, in order and as one. Completes when all of it would survive a power loss. Fails with a
   * `StorageError`, after which nothing more is written. The next call comes only after this one completed. It may
   * complete synchronously.
   */
  write(batch: ReadonlyArray<Persist>): ObservableInput<unknown>
  readonly snapshots: SnapshotStorage
  /**
   * The run that began when this storage was opened, and how much is written by now. It distinguishes this storage from
   * its copies. Left out: copies are taken for it.
   */
  run?(): Run
  /**
   * Keeps the last runs of the other servers, for `recovered.lastRuns`. Completes when they would survive a power loss.
   * Left out: they are forgotten when the server stops.
   */
  remember?(runs: ReadonlyArray<LastRun>): ObservableInput<unknown>
  /** Completes when everything is closed and unlocked. */
  close(): ObservableInput<unknown>
  /** The bytes that the storage occupies now. */
  sizeBytes(): number
}

/** The state of a state machine after the command at `index`, as bytes in a format of your choice (§7). */
export interface Snapshot {
  readonly index: LogIndex
  readonly data: Uint8Array
}

/**
 * The storage of snapshots (§7), each under its ref. There is one `store` or `discard` at a time, beside the calls of
 * `write`. A stored snapshot may be read at any time. The next `open` removes incomplete snapshots, and those that no
 * write points to.
 */
export interface SnapshotStorage {
  /**
   * Stores a piece. A piece at offset 0 begins the snapshot; each other one continues it. Completes when the next piece
   * may come; for the last piece, when all of the snapshot would survive a power loss. Fails with a `StorageError`,
   * which is final.
   */
  store(piece: StoreSnapshot): ObservableInput<unknown>
  /** Emits the bytes from `offset` on, at most `maxBytes`. */
  read(ref: SnapshotRef, offset: number, maxBytes: number): ObservableInput<Uint8Array>
  /** The size of a snapshot whose bytes are made only when they are read. Left out: all sizes are known before. */
  sizeOf?(ref: SnapshotRef): number | undefined
  /** Removes the snapshots with these `refs`. */
  discard(refs: ReadonlyArray<SnapshotRef>): ObservableInput<unknown>
}

/**
 * Why a storage cannot be used, with a sentence that says what to do. Acknowledged data is not lost.
 *
 * @example
 * server.stopped$.subscribe((reason) => {
 *   if (reason._tag === 'StorageFull') alarm(reason.message) // says how to go on
 * })
 */
export interface StorageError {
  readonly _tag:
    /** The storage was never bootstrapped. */
    | 'NotBootstrapped'
    /** The data belongs to another server, another cluster, or another kind of state machine. */
    | 'WrongIdentity'
    /** Another process has it open. */
    | 'Locked'
    /** No permission, no directory. */
    | 'Unreadable'
    /** Damage that a crash cannot explain. */
    | 'Corrupt'
    /** A later version of rxraft made it. This version does not know its format or its group of servers. */
    | 'Unsupported'
    /** No space left. */
    | 'StorageFull'
    /** A write or a sync failed. It is never tried again, because the contents of the disk are then unknown. */
    | 'StorageFailed'
  readonly message: string
}
