import type { Awaitable } from '../../base/rx/awaited.js'

/**
 * A place for bytes in the order of their keys, such as a table of a database. Keys have at most 64 of the characters
 * `a-z0-9`, which the usual collations order alike. Beside its rows, the map keeps one text, its run, which is `''` at
 * first. The library makes one call at a time. A call that fails, or that takes two minutes, stops the server.
 *
 * The run has at most 32 characters. Keep the values as bytes, and not as text. A value can be a little longer than
 * `maxCommandBytes`, or hold 1 MiB of a snapshot. A batch can have thousands of rows.
 */
export interface OrderedMap {
  /**
   * Returns all rows of a range, in any order, and must see every acknowledged commit. A start reads the whole log in
   * one call, so fetch all pages of the result.
   */
  read(range: KeyRange): Awaitable<ReadonlyArray<MapRow>>
  /**
   * Makes all changes of the batch in one transaction, and returns true once they would survive a power loss. If the
   * map's run is not `expectedRun` in that transaction, it changes nothing and returns false. An error stops the server
   * as `StorageFailed`. To name another tag, throw a `StorageError`.
   */
  commit(batch: MapBatch): Awaitable<boolean>
  /**
   * Releases the connection, and with it any open transaction. A call may still be in flight. A closing server waits
   * five seconds for its last write, and five for this call.
   */
  close(): Awaitable<unknown>
}

/** The keys from `from` on and before `to`. */
export interface KeyRange {
  readonly from: string
  readonly to: string
}

/** A key of an `OrderedMap`, with its bytes. */
export interface MapRow {
  readonly key: string
  readonly value: Uint8Array
}

/** The changes of one transaction, in the order of these fields. */
export interface MapBatch {
  /** The run that the map must have. Any other one means that a later server has opened the map. */
  readonly expectedRun: string
  /** The run that the map has afterwards. */
  readonly run: string
  /** The ranges whose rows are deleted. */
  readonly remove: ReadonlyArray<KeyRange>
  /** The rows that are inserted or replaced. No key comes twice. */
  readonly put: ReadonlyArray<MapRow>
}
