import type { BehaviorSubject, ObservableInput, SchedulerLike } from 'rxjs'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { LogIndex } from '../../../../src/raft/ids.js'
import type { SnapshotOptions } from '../../../sinks/snapshotPolicy.js'
import type { DurableStateMachine } from '../../../stateMachine/durableStateMachine.js'
import type { StateMachine } from '../../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../../storage/storage.js'
import type { Images } from './images.js'

/**
 * The location of the store: in memory, or on the disk with `diskState` of `rxraft/node`.
 *
 * @example
 * const inMemory: KvState = kvStateMachine
 * createKvServer({ id: 'n1', network, storage, state: inMemory })
 */
export type KvState = (options: KvStateOptions) => KvStateParts

/** The options that a server passes to its `KvState`. */
export interface KvStateOptions {
  /** The server's option `limits`. They count until the log has set limits. */
  readonly limits: Partial<KvLimits>
  /** The server's clock, which the state must use for its timers. */
  readonly scheduler: SchedulerLike
  /**
   * True if the snapshot of this store may be an image.
   *
   * @internal
   */
  readonly writesImage?: (store: KvStore) => boolean
}

/** The store as a state machine, for one server. `KvStateMachine` says what the parts mean. */
export interface KvStateParts extends Pick<SnapshotOptions, 'take' | 'check'> {
  /** Applies the committed commands to the store, and answers each. */
  readonly stateMachine: StateMachine<Uint8Array, KvResult> | DurableStateMachine<Uint8Array, KvResult>
  /** The store as this server has applied it. Reads and watches use it. */
  readonly store$: BehaviorSubject<KvStore>
  /** True while a snapshot of the leader replaces the store. */
  readonly isRestoring: () => boolean
  /**
   * Makes a snapshot of the present store. `lastApplied` is the last command that was answered. Left out: the snapshot
   * has all bytes of the store.
   */
  readonly snapshot?: (lastApplied: LogIndex) => ObservableInput<Snapshot>
  /** The bytes of its files that are in use. Left out: it has no files. */
  readonly usedBytes?: () => number
  /**
   * Gives the other bytes of its files back. With `hasSlowReader`, old versions must stay for a reader that pauses.
   * Emits once: null, or a sentence that says why it cannot.
   */
  readonly defragment?: (hasSlowReader: boolean) => ObservableInput<string | null>
  /** Emits once when the files of the store are closed, after the server has stopped. Left out: it has none. */
  readonly closed?: () => ObservableInput<unknown>
  /**
   * Left out: it takes only portable snapshots.
   *
   * @internal
   */
  readonly images?: Images
}
