import type { Caller, Expire } from '../service/caller.js'
import type { HashCommand } from '../service/hashCheck/hashCheck.js'
import type { Decline, SetAlarm } from './alarmCommands.js'
import type { ChangeAuth, RequestUser } from './auth/commands.js'
import type { Compare } from './compare.js'
import type { DivisionCommand } from './division/commands.js'
import type { HistoryId, LeaseId, Revision } from './ids.js'
import type { Key, KeyRange } from '../service/key.js'
import type { BeginLimits, SetLimits } from './limitCommands.js'
import type { GrantLease, NoteLeases, RenewLease, RevokeLease, ShowLease } from './leaseCommands.js'
import type { Selection } from './selection.js'
import type { GiveUp, TakeUsers } from './shardCommands.js'

/** A single key, now or at `revision`. */
export interface Get {
  readonly _tag: 'Get'
  readonly key: Key
  readonly revision: Revision | null
}

/**
 * A range in key order, now or at `revision`.
 *
 * @example
 * // How many users there are, and none of them.
 * const command: Range = { _tag: 'Range', range: withPrefix(key('users/')), limit: 0, revision: null, keysOnly: true, count: true }
 */
export interface Range {
  readonly _tag: 'Range'
  readonly range: KeyRange
  /** The most keys in the answer. `null`: all. 0 with `count`: only their number. */
  readonly limit: number | null
  readonly revision: Revision | null
  /** Leave out the values. */
  readonly keysOnly: boolean
  /** Also count the whole range, beyond the limit and all bounds. This visits every key of it. */
  readonly count: boolean
  /** Left out: all keys, in their order. */
  readonly select?: Selection
}

/**
 * A new version of a key. Refused: `KeyEmpty`, `KeyTooLong`, `ValueTooLarge`, `StoreFull`, `DiskAlarm`,
 * `LeaseNotFound`, `KeyNotFound`.
 *
 * @example
 * const value = new TextEncoder().encode('10.0.0.7')
 * // The key is deleted when the lease ends.
 * const command: Put = { _tag: 'Put', key: key('servers/a'), value, prevKv: false, lease: leaseId('694d77aa9e38260f') }
 */
export interface Put {
  readonly _tag: 'Put'
  readonly key: Key
  readonly value: Uint8Array
  /** Answer with the version that was replaced. */
  readonly prevKv: boolean
  /** The version ends with this lease. Left out: the key leaves the lease that it had. */
  readonly lease?: LeaseId
  /** Keep the old value, and ignore `value`. The key must exist. */
  readonly ignoreValue?: true
  /** Keep the old lease, and ignore `lease`. The key must exist. */
  readonly ignoreLease?: true
}

/** Writes the old value followed by `value`. An absent key has an empty old value. */
export interface Append {
  readonly _tag: 'Append'
  readonly key: Key
  readonly value: Uint8Array
  readonly prevKv: boolean
}

/**
 * Deletes every key of the range. If it has none, the revision does not change.
 *
 * @example
 * const command: Delete = { _tag: 'Delete', range: withPrefix(key('users/')), prevKv: true } // returns all that it deleted
 */
export interface Delete {
  readonly _tag: 'Delete'
  readonly range: KeyRange
  /** Answer with the versions that were deleted. */
  readonly prevKv: boolean
}

/**
 * Puts if the key has the expected mod revision; 0 means that the key must not exist. Otherwise answers with the
 * present version.
 *
 * @example
 * const value = new TextEncoder().encode('mine')
 * // Takes the lock if it is free. The answer is a `Conflict` where another client has it.
 * const command: CompareAndSet = { _tag: 'CompareAndSet', key: key('lock'), modRevision: revision(0), value, prevKv: false }
 */
export interface CompareAndSet {
  readonly _tag: 'CompareAndSet'
  readonly key: Key
  readonly modRevision: Revision
  readonly value: Uint8Array
  readonly prevKv: boolean
}

/**
 * An operation of a transaction.
 *
 * @example
 * const operations: ReadonlyArray<TxnOp> = [
 *   { _tag: 'Delete', range: single(key('old')), prevKv: false },
 *   { _tag: 'Put', key: key('new'), value: Uint8Array.of(1), prevKv: false },
 * ]
 */
export type TxnOp = Get | Range | Put | Append | Delete | Txn

/**
 * Executes the operations of `success` if all comparisons hold, otherwise those of `failure`. They run in order,
 * each sees the effect of those before it, and all get one revision. If one is refused, none is done. All comparisons,
 * also nested ones, are made before the first operation.
 *
 * Without comparisons and operations it changes nothing. An idle client uses that to keep its session.
 *
 * @example
 * const isFree: Compare = { _tag: 'CreateRevision', range: single(key('lock')), relation: '=', operand: 0 }
 * const take: Put = { _tag: 'Put', key: key('lock'), value: new TextEncoder().encode('mine'), prevKv: false }
 * const look: Get = { _tag: 'Get', key: key('lock'), revision: null }
 * const command: Txn = { _tag: 'Txn', compares: [isFree], success: [take], failure: [look] }
 */
export interface Txn {
  readonly _tag: 'Txn'
  readonly compares: ReadonlyArray<Compare>
  readonly success: ReadonlyArray<TxnOp>
  readonly failure: ReadonlyArray<TxnOp>
}

/**
 * Forgets everything older than `revision`. That becomes the oldest revision that can be read or watched.
 *
 * @example
 * const command: Compact = { _tag: 'Compact', revision: revision(100) } // from then on revision 99 cannot be read
 */
export interface Compact {
  readonly _tag: 'Compact'
  readonly revision: Revision
}

/** Opens a client session (thesis §6.3). */
export interface Register {
  readonly _tag: 'Register'
}

/**
 * Names the history of the store. A leader whose store has none proposes this, and the first one that is applied wins,
 * on every server alike.
 *
 * With `anew` another history begins, even where there is one: sessions and idempotency keys are forgotten, the
 * revision leaps ahead, and everything before it counts as compacted. This is for a log that goes on after it has lost
 * entries. `anew` may be a revision from the clock, with which that history begins if the store has not reached it.
 */
export interface BeginHistory {
  readonly _tag: 'BeginHistory'
  readonly id: HistoryId
  readonly anew: boolean | Revision
  /** The keys of the store all begin with it. Left out: it holds all keys. */
  readonly prefix?: Key
}

/** All commands that the store takes through the log. */
export type KvCommand =
  | TxnOp
  | CompareAndSet
  | Compact
  | Register
  | Expire
  | BeginHistory
  | GiveUp
  | DivisionCommand
  | SetAlarm
  | Decline
  | HashCommand
  | GrantLease
  | RevokeLease
  | NoteLeases
  | OnClock
  | ChangeAuth
  | TakeUsers
  | BeginLimits
  | SetLimits

/**
 * The contents of a log entry.
 *
 * @example
 * const request: KvRequest = { caller: { _tag: 'Once', idempotencyKey: key('order-4711') }, command: { _tag: 'Register' } }
 * kvServer.submit(request).subscribe(({ _tag }) => console.log(_tag)) // Registered; a retry returns the same session
 */
export interface KvRequest {
  /**
   * The history that its numbers belong to: its session and its revisions. A store of another history refuses it with
   * `OtherHistory`. Left out, the numbers are taken as they are.
   */
  readonly history?: HistoryId
  /** Left out, the request has no user: then the store refuses it if users are enabled (docs/kv/security.md). */
  readonly user?: RequestUser
  /**
   * The caller takes this group for a whole store, as clients of etcd do. So it may use keys that no other shard holds,
   * but that do not belong to this one. Such keys are this group's own: other clients never find them.
   */
  readonly anyKey?: true
  readonly caller: Caller
  readonly command: KvCommand
}

/** A caller that never retries, or whose commands may be applied twice. */
export const anonymous: Caller = { _tag: 'Anonymous' }

/** The commands that the leader answers from the clock of its leases. The store refuses them. */
export type OnClock = RenewLease | ShowLease

export const isOnClock = (command: KvCommand): command is OnClock => command._tag === 'RenewLease' || command._tag === 'ShowLease'

/** True for a read of a single key or range. It needs no log: a server answers it from its store. */
export const isQuery = (command: KvCommand): command is Get | Range => command._tag === 'Get' || command._tag === 'Range'

/** True if a command only reads. The store does not remember its answer, because a retry can read again. */
export const isRead = (command: KvCommand): boolean =>
  isQuery(command) || command._tag === 'ShowLease' || (command._tag === 'Txn' && [...command.success, ...command.failure].every(isRead))
