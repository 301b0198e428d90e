import type { ObservableInput } from 'rxjs'
import type { Persist, StoreSnapshot } from '../../src/raft/effect.js'
import type { Incarnation, LogIndex, SnapshotRef } from '../../src/raft/ids.js'
import type { LastRun, Run } from '../../src/raft/state/runs.js'
import type { Recovered } from '../../src/raft/state/server.js'

/**
 * The persistent state of a server. `open` is cold: subscribing opens and locks, and the one value
 * has the recovered state. Unsubscribing stops everything as a crash would.
 *
 * Prefer `storageOver`, which keeps this contract for you. `storageConformance` tests it.
 *
 *  - One server at a time has the storage. Either a second opening fails as `Locked`, or each later write of the first
 *    server does. The lock of a database's session is not enough, because it can end while its process lives.
 *  - A new storage has its first configuration, term 0, no vote, no entry and no snapshot, however often it is opened.
 *  - Values come back exactly: whole configurations, views of a larger buffer, and indexes and terms beyond 32 bits. An
 *    entry does not know its index, so the server cannot notice a hole or another order.
 *  - After a crash, a prefix of the records of the batch in flight may exist. The data must not change once the next
 *    server has opened the storage, so keep the lock until your last write has ended.
 *  - Opening damaged data fails with `Corrupt`.
 *  - A wrapper of `diskStorage` must spread the open storage, as in `{ ...opened, write }`. Otherwise a closing server
 *    cannot end the retries on a full disk.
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
  /**
   * All that was written before this opening, also after a crash. Later writes do not change this value. `logFrom` of
   * `rxraft/core` makes its log. Return the highest `commitIndex` of all writes, because a scan or a store otherwise
   * shows its past states again after a restart. The `incarnation` is optional and permanent, and has 32 hexadecimal
   * digits. A storage without one has neither `run` nor `remember`.
   */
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
   *
   * Each record of the batch first points to its snapshot, then saves term and vote as one, then truncates, then
   * appends. A snapshot drops the entries up to its base, and without `keepsSuffix` all entries. Do not change the
   * batch. A server calls `close` only after its last write has ended, so give your retries a limit.
   */
  write(batch: ReadonlyArray<Persist>): ObservableInput<unknown>
  /** Keeps the bytes of the snapshots that the log points to. */
  readonly snapshots: SnapshotStorage
  /**
   * The run that began when this storage was opened, and how much is written by now. It distinguishes this storage from
   * its copies. Left out: copies are taken for it.
   *
   * After each opening, the run has a higher `number` and a new `nonce`. Its `written` grows with the writes, and the
   * next run's `found` is at least as high.
   */
  run?(): Run
  /**
   * Keeps the last runs of the other servers, for `recovered.lastRuns`. Completes when they would survive a power loss.
   * Left out: they are forgotten when the server stops.
   */
  remember?(runs: ReadonlyArray<LastRun>): ObservableInput<unknown>
  /** Completes when everything is closed and unlocked. */
  close(): ObservableInput<unknown>
  /**
   * The bytes that the storage occupies now. They include the snapshots, except for up to 64 KiB of an incomplete one.
   */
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
 *
 * The pieces of two snapshots may alternate. A snapshot stays until it is discarded, also when the log points to a
 * newer one, because a follower may still be receiving it.
 */
export interface SnapshotStorage {
  /**
   * Stores a piece. A piece at offset 0 begins the snapshot; each other one continues it. Completes when the next piece
   * may come; for the last piece, when all of the snapshot would survive a power loss. Fails with a `StorageError`,
   * which is final.
   */
  store(piece: StoreSnapshot): ObservableInput<unknown>
  /**
   * Emits the bytes from `offset` on, at most `maxBytes`. The bytes must never change afterwards, so use no shared
   * buffer.
   */
  read(ref: SnapshotRef, offset: number, maxBytes: number): ObservableInput<Uint8Array>
  /** The size of a snapshot whose bytes are made only when they are read. Left out: all sizes are known before. */
  sizeOf?(ref: SnapshotRef): number | undefined
  /** Removes the snapshots with these `refs`. It accepts an unknown ref. */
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
  /**
   * What is wrong:
   *
   *  - `NotBootstrapped`: the storage was never bootstrapped.
   *  - `WrongIdentity`: the data belongs to another server, another cluster, or another kind of state machine.
   *  - `Locked`: another process has it open.
   *  - `Unreadable`: the permission or the directory is missing, or a database cannot be read.
   *  - `Corrupt`: damage that a crash cannot explain.
   *  - `Unsupported`: a later version of rxraft made it. This version does not know its format or its group of servers.
   *  - `StorageFull`: no space is left.
   *  - `StorageFailed`: a write or a sync failed. It is never tried again, because the contents of the disk are then
   *    unknown.
   */
  readonly _tag: 'NotBootstrapped' | 'WrongIdentity' | 'Locked' | 'Unreadable' | 'Corrupt' | 'Unsupported' | 'StorageFull' | 'StorageFailed'
  readonly message: string
}
