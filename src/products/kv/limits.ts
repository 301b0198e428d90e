import { type ClientLimits, defaultClientLimits } from '../service/limits.js'
import { namesIn } from '../../options/names.js'
import { known } from '../../options/given.js'

/**
 * The limits of the store. They decide what a command does, so every server of a cluster must have the same. Change
 * them with `SetLimits`, or when all servers are down. Once the log has set limits, those given to a server do not
 * count.
 *
 * @example
 * const limits: Partial<KvLimits> = { maxKeyBytes: 1_024, maxValueBytes: 1 << 16 }
 * createKvServer({ id: 'n1', network, storage, limits })
 */
export interface KvLimits extends ClientLimits {
  /** A longer key is refused with `KeyTooLong`. Default 4,096. */
  readonly maxKeyBytes: number
  /** A longer value is refused with `ValueTooLarge`, also as the result of `Append`. Default 1 MiB. */
  readonly maxValueBytes: number
  /** The most comparisons and operations of a transaction, including nested ones. Default 128. */
  readonly maxTxnOps: number
  /**
   * Memory for the current versions of all keys, estimated; a write that would exceed it is refused with `StoreFull`.
   * Default 1 GiB.
   */
  readonly maxLiveBytes: number
  /**
   * The most revisions in the history. Beyond it the oldest are forgotten, as by `Compact`, an eighth of the bound at a
   * time. Default 100,000.
   */
  readonly maxHistoryRevisions: number
  /**
   * The most memory that only the history uses, estimated. Beyond it the oldest revisions are forgotten in the same
   * way. Default 64 MiB.
   */
  readonly maxHistoryBytes: number
  /** The most leases. One more is refused with `TooManyLeases`. Default 1,000,000. */
  readonly maxLeases: number
}

const MiB = 1 << 20

/** For a limit that never applies. */
export const unlimited = Number.MAX_SAFE_INTEGER - 1

/** The limits that `emptyStore` takes by default. */
export const defaultLimits: KvLimits = {
  maxKeyBytes: 4096,
  maxValueBytes: MiB,
  maxTxnOps: 128,
  maxLiveBytes: 1024 * MiB,
  maxHistoryRevisions: 100_000,
  maxHistoryBytes: 64 * MiB,
  ...defaultClientLimits,
  maxLeases: 1_000_000,
}

/** The limits, with defaults for those that are left out or `undefined`. */
export const limitsFrom = (limits: Partial<KvLimits>): KvLimits => ({
  ...defaultLimits,
  ...known(limits, namesIn(defaultLimits), { within: 'limits' }),
})
