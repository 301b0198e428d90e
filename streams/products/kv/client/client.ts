import type { Observable } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { Disposing } from '../../../base/dispose.js'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import type { RangeOptions } from '../rangeOptions.js'
import type { CallOptions, KvReadOptions } from './asking.js'
import type { Holding } from './holding.js'
import type { KvChanges, KvConflict, KvDeleted, KvItem, KvPage, KvWritten } from './items.js'
import type { HeldLease } from './lease.js'
import type { Held } from './waitQueue.js'
import type { LoadProgress } from './load.js'
import type { Outcome } from './outcome.js'
import type { KvTxn } from './txn.js'

/** The options of `load`. */
export interface LoadOptions extends CallOptions {
  /** The most puts in flight. Default: the client's `maxInFlight`. */
  readonly maxInFlight?: number
}

/**
 * A client of the store. Its promises reject with a `ClientError`, whose `reason` distinguishes "not done" from
 * "unknown". By default it opens a session, in which an operation is applied once, even if it is tried several times.
 * Each call takes a `signal`, which ends it with a `ClientError`. `await using` closes the client.
 *
 * @example
 * const { revision } = await client.put('greeting', 'hello')
 * await client.compareAndSet('greeting', 'bye', { revision }) // { _tag: 'Written', revision: 3 }, or a Conflict
 * for await (const { key } of client.scan('')) console.log(key) // greeting
 */
export interface Client extends Disposing {
  /** Writes a value. With `lease`, the key is deleted when that lease ends. */
  put(
    key: string,
    value: string | Uint8Array,
    options?: CallOptions & {
      /** The id of a lease, whose end deletes the key. Default: no lease, also if the key had one. */
      readonly lease?: string
    },
  ): Promise<KvWritten>
  /** Writes the old value followed by `value`. */
  append(key: string, value: string | Uint8Array, options?: CallOptions): Promise<KvWritten>
  /** `deleted` is 0 if there was no such key. */
  delete(key: string, options?: CallOptions): Promise<KvDeleted>
  /** Deletes every key with `prefix`, at one revision. The empty prefix means all keys. */
  deleteRange(prefix: string, options?: CallOptions): Promise<KvDeleted>
  /**
   * Deletes if the key's mod revision is `revision`. Otherwise answers the present item, which is null if there is no
   * such key.
   */
  deleteIf(
    key: string,
    options: CallOptions & {
      /** The `modRevision` that the key must have, as an earlier read has given it. */
      readonly revision: number
    },
  ): Promise<{ readonly _tag: 'Deleted'; readonly revision: number } | KvConflict>
  /**
   * Writes if the key's mod revision is `revision`; 0 means that the key must not exist. Otherwise answers the present
   * item.
   */
  compareAndSet(
    key: string,
    value: string | Uint8Array,
    options: CallOptions & {
      /** The `modRevision` that the key must have. 0 means that the key must not exist. */
      readonly revision: number
    },
  ): Promise<{ readonly _tag: 'Written'; readonly revision: number } | KvConflict>
  /**
   * Reads a key. The answer includes every write that was acknowledged to any client before this call, unless a stale
   * one is asked for.
   */
  get(
    key: string,
    options?: KvReadOptions & {
      /** Reads the key as it was right after this revision. Default: the present one. */
      readonly revision?: number
    },
  ): Promise<KvItem | null>
  /**
   * The keys with `prefix`, as many as the server gives in one answer. By default in the order of their bytes; the
   * options sort and select.
   */
  range(prefix: string, options?: KvReadOptions & RangeOptions): Promise<KvPage>
  /** All keys with `prefix`, page by page, as they were at one moment. Fails with a `ClientError`. */
  scan(prefix: string, options?: CallOptions): IterableObservable<KvItem>
  /** Begins a transaction: many conditions and operations in one step. Nothing is sent before its `commit()`. */
  txn(): KvTxn
  /**
   * Sends any command, at once and only once. Emits its outcome, and replays it. It works in virtual time, where
   * promises do not.
   */
  execute(command: KvCommand, options?: KvReadOptions): Observable<Outcome>
  /**
   * The changes of the keys with `prefix`, without gap or duplicate, also if the server changes. Default: from the next
   * one on. Fails with a `WatchError`, after `timeoutMs` without any server too; by default it tries for ever. Throws
   * `InvalidOption`.
   */
  watch(
    prefix: string,
    options?: CallOptions & {
      /** The first revision to emit, in the past or the future. Default: the next one. */
      readonly fromRevision?: number
    },
  ): IterableObservable<KvChanges>
  /**
   * Holds a lease for as long as it is subscribed to. Emits it once. Fails with a `ClientError` if it cannot be
   * granted, or when it is lost. When you unsubscribe, the lease ends, and its keys are deleted. Throws
   * `InvalidOption`.
   */
  lease(
    options: CallOptions & {
      /** How long the lease outlives a client that is gone. The client renews it three times within this time. */
      readonly ttlMs: number
    },
  ): Holding<HeldLease>
  /**
   * Waits until this client alone holds the lock, and emits it with its fencing token. Fails with a `ClientError` when
   * it is lost. When you unsubscribe, the next one gets it. Throws `InvalidOption`.
   */
  lock(name: string, options?: LockOptions): Holding<Held>
  /**
   * Stands for election under `name`, and emits when this client is elected. `value` says who that is. Everything else
   * is as with `lock`.
   */
  campaign(name: string, value: string | Uint8Array, options?: LockOptions): Holding<Held>
  /**
   * The holder of a lock, or the one that was elected under `name`; null if there is none. Emits the present one, and
   * then each change. Its `createRevision` is its fencing token.
   */
  leaderOf(name: string, options?: CallOptions): IterableObservable<KvItem | null>
  /**
   * Writes all entries, many at a time, each once. Emits the progress. Fails with a `ClientError` at the first entry
   * that cannot be written.
   */
  load(entries: Iterable<KvEntry> | AsyncIterable<KvEntry>, options?: LoadOptions): IterableObservable<LoadProgress>
  /** The endpoint that the client takes for the leader's; replays. */
  readonly endpoint$: IterableObservable<string>
  /** Ends every operation: `Closed` if it was never sent, otherwise `Indeterminate`. Watches complete. */
  close(): void
}

/** The options of `lock` and `campaign`. */
export interface LockOptions extends CallOptions {
  /** How long the lock outlives a client that is gone. Default 10,000. */
  readonly ttlMs?: number
}

/** A key and its new value. */
export interface KvEntry {
  readonly key: string
  readonly value: string | Uint8Array
}
