import type { ClientRefusal } from '../service/sessions.js'
import { absurd } from '../../absurd.js'
import type { AuthRefusal } from './auth/commands.js'
import type { HistoryId, LeaseId, Revision } from './ids.js'
import type { SessionId } from '../service/ids.js'
import type { Key } from '../service/key.js'
import { type KeyValue, sizeOf } from './keyValue.js'
import type { KvLimits } from './limits.js'
import type { Part } from './part.js'

/** The answer to a command that was executed. `revision` is the store's revision after it. */
export type KvAnswer =
  | { readonly _tag: 'Got'; readonly revision: Revision; readonly kv: KeyValue | null }
  /** `more`: the range has more keys than the limit. `count`: only if it was asked for. */
  | {
      readonly _tag: 'Ranged'
      readonly revision: Revision
      readonly kvs: ReadonlyArray<KeyValue>
      readonly more: boolean
      readonly count: number | null
      /** The parts of the range that other groups hold, if there are any. */
      readonly parts?: ReadonlyArray<Part>
    }
  /**
   * For `Put`, `Append` and `CompareAndSet`. `revision` is the key's mod revision. `prevKv` is null if there was none,
   * or if it was not asked for.
   */
  | { readonly _tag: 'Written'; readonly revision: Revision; readonly prevKv: KeyValue | null }
  | { readonly _tag: 'Deleted'; readonly revision: Revision; readonly deleted: number; readonly prevKvs: ReadonlyArray<KeyValue> }
  /** `CompareAndSet` found this version instead, and wrote nothing. */
  | { readonly _tag: 'Conflict'; readonly revision: Revision; readonly kv: KeyValue | null }
  /** An answer for each operation of the branch that was taken. */
  | { readonly _tag: 'TxnDone'; readonly revision: Revision; readonly succeeded: boolean; readonly answers: ReadonlyArray<KvAnswer> }
  | { readonly _tag: 'CompactDone'; readonly revision: Revision }
  /** The session belongs to `history`: a caller that names it later is not taken for a caller of another cluster. */
  | { readonly _tag: 'Registered'; readonly revision: Revision; readonly session: SessionId; readonly history: HistoryId | null }
  | { readonly _tag: 'Expired'; readonly revision: Revision; readonly sessions: number; readonly idempotencyKeys: number }
  /** `history` is the one that the store has now: another one, if that had begun before. */
  | { readonly _tag: 'HistoryBegun'; readonly revision: Revision; readonly history: HistoryId }
  | ({ readonly _tag: 'GivenUp'; readonly revision: Revision } & Part)
  /** The answer to the commands of disk alarms and hash checks. `alarms` are the servers whose disk alarm stands. */
  | { readonly _tag: 'AlarmSet'; readonly revision: Revision; readonly alarms: ReadonlyArray<string> }
  | { readonly _tag: 'LeaseGranted'; readonly revision: Revision; readonly id: LeaseId; readonly ttlMs: number }
  | { readonly _tag: 'LeaseRenewed'; readonly revision: Revision; readonly id: LeaseId; readonly ttlMs: number }
  | {
      readonly _tag: 'LeaseShown'
      readonly revision: Revision
      readonly id: LeaseId
      readonly ttlMs: number
      readonly leftMs: number
      /** In order; empty if they were not asked for. */
      readonly keys: ReadonlyArray<Key>
    }
  | { readonly _tag: 'LeaseRevoked'; readonly revision: Revision; readonly deleted: number }
  /** `noted` leases were there. */
  | { readonly _tag: 'LeasesNoted'; readonly revision: Revision; readonly noted: number }
  /** `authRevision` is that of the users and roles. */
  | { readonly _tag: 'AuthChanged'; readonly revision: Revision; readonly authRevision: number }
  /** `limits` are those in force now. */
  | { readonly _tag: 'LimitsSet'; readonly revision: Revision; readonly limits: KvLimits }

/** Why nothing was done. */
export type KvRefusal =
  /** The server cannot decode the command. `reason` says what is wrong with its bytes. */
  | { readonly _tag: 'Malformed'; readonly reason: string }
  | Compacted
  | FutureRevision
  /** A key must have at least one byte. */
  | { readonly _tag: 'KeyEmpty' }
  /** A key has more than `maxKeyBytes` bytes. */
  | { readonly _tag: 'KeyTooLong'; readonly maxKeyBytes: number }
  /** A value has more than `maxValueBytes` bytes, or would have them after an append. */
  | { readonly _tag: 'ValueTooLarge'; readonly maxValueBytes: number }
  /** A transaction has more than `maxTxnOps` comparisons and operations, including nested ones. */
  | { readonly _tag: 'TxnTooLarge'; readonly maxTxnOps: number }
  /** The write would take the present keys and values beyond `maxLiveBytes`. Delete keys, or raise that limit. */
  | { readonly _tag: 'StoreFull'; readonly maxLiveBytes: number }
  | ClientRefusal
  /** The request names a history, and the store has another. */
  | { readonly _tag: 'OtherHistory' }
  /** The disks of these servers are nearly full, and the command needs more space. */
  | { readonly _tag: 'DiskAlarm'; readonly servers: ReadonlyArray<string> }
  /** A put was to keep the value or the lease of a key that is not there. */
  | { readonly _tag: 'KeyNotFound' }
  | LeaseNotFound
  /** A grant names the id of a lease that has not ended. Choose another id. */
  | { readonly _tag: 'LeaseExists'; readonly id: LeaseId }
  /** A command of the log would answer with more than this, as an estimate of the memory. */
  | { readonly _tag: 'AnswerTooLarge'; readonly maxBytes: number }
  /** The store has `maxLeases` leases already. Revoke some, or raise that limit. */
  | { readonly _tag: 'TooManyLeases'; readonly maxLeases: number }
  /** Another group holds these keys: it is the one to ask for all that begin with `prefix`. */
  | ({ readonly _tag: 'WrongShard' } & Part)
  /** Some keys are here and some are not. `keys` are two of different groups. */
  | { readonly _tag: 'CrossShard'; readonly keys: ReadonlyArray<Key> }
  /** `GiveUp` has found keys, or a command does not fit the stage of a division. */
  | { readonly _tag: 'PartInUse'; readonly prefix: Key }
  /** The users and roles in the store forbid it, or cannot be changed so. */
  | { readonly _tag: 'AuthRefused'; readonly reason: AuthRefusal }

/** There is no such lease, or it has ended. */
export interface LeaseNotFound {
  readonly _tag: 'LeaseNotFound'
  readonly id: LeaseId
}

/** The revision is older than what is kept. */
export interface Compacted {
  readonly _tag: 'Compacted'
  readonly compactRevision: Revision
}

/**
 * The store has not reached the revision yet. `revision` is the current one.
 *
 * @example
 * get(emptyStore(), key('a'), { revision: revision(9) }) // either.left({ _tag: 'FutureRevision', revision: 1 })
 */
export interface FutureRevision {
  readonly _tag: 'FutureRevision'
  readonly revision: Revision
}

/** The result of a command. The reducer and the session table both use it, and snapshots hold it. */
export type KvResult = KvAnswer | KvRefusal

const answers: Readonly<Record<KvAnswer['_tag'], true>> = {
  Got: true,
  Ranged: true,
  Written: true,
  Deleted: true,
  Conflict: true,
  TxnDone: true,
  CompactDone: true,
  Registered: true,
  Expired: true,
  HistoryBegun: true,
  GivenUp: true,
  AlarmSet: true,
  LeaseGranted: true,
  LeaseRenewed: true,
  LeaseShown: true,
  LeaseRevoked: true,
  LeasesNoted: true,
  AuthChanged: true,
  LimitsSet: true,
}

/** True if a command was executed. A `Conflict` is an answer too: the comparison was made. */
export const isAnswer = (result: KvResult): result is KvAnswer => result._tag in answers

/** A refusal as a sentence that says what to do. */
export const refusalMessage = (refusal: KvRefusal): string => {
  switch (refusal._tag) {
    case 'Malformed':
      return `The command cannot be read: ${refusal.reason}. Encode it with encodeRequest of the version that the servers run.`
    case 'Compacted':
      return `That revision was compacted away: read or watch from revision ${refusal.compactRevision} on, or read the current state.`
    case 'FutureRevision':
      return `The store stands at revision ${refusal.revision}: ask for that one or an older one.`
    case 'KeyEmpty':
      return 'A key has at least one byte: give one.'
    case 'KeyTooLong':
      return `A key has at most ${refusal.maxKeyBytes} bytes: shorten it.`
    case 'ValueTooLarge':
      return `A value has at most ${refusal.maxValueBytes} bytes, also after an append: split it over several keys.`
    case 'TxnTooLarge':
      return `A transaction has at most ${refusal.maxTxnOps} comparisons and operations: split it.`
    case 'StoreFull':
      return `The store holds at most ${refusal.maxLiveBytes} bytes: delete keys, or raise the limit (rxraft limits).`
    case 'UnknownSession':
      return `There is no session ${refusal.session}, or it ended because it was not used: register a new one; what was unanswered may or may not have been applied.`
    case 'SerialAnswered':
      return `The client said that it has all answers below serial ${refusal.firstUnanswered}, so they were forgotten: use a new serial for a new command.`
    case 'TooManyUnanswered':
      return `At most ${refusal.maxUnanswered} serials of a session may be unanswered: wait for answers, then retry with the same serial.`
    case 'DifferentCommand':
      return 'This serial or idempotency key was used for another command: use a new one, or retry with the very same command.'
    case 'IdempotencyKeyUnfit':
      return `An idempotency key has 1 to ${refusal.maxIdempotencyKeyBytes} bytes: choose another.`
    case 'OtherHistory':
      return 'The cluster has another history: it was made anew, or restored from a copy. What you know of the former one does not hold here: read what is there, with a new client.'
    case 'DiskAlarm':
      return `The disk is nearly full at ${refusal.servers.join(', ')}: delete keys, or make room there. Writes are taken again by themselves when there is room.`
    case 'KeyNotFound':
      return 'There is no such key, so it has no value and no lease that could stay: put a value.'
    case 'LeaseNotFound':
      return `There is no lease ${refusal.id}, or it has ended: grant a new one.`
    case 'LeaseExists':
      return `There is a lease ${refusal.id} already: choose another id.`
    case 'AnswerTooLarge':
      return `The answer would have more than ${refusal.maxBytes} bytes: read the keys in pages, and delete without their values.`
    case 'TooManyLeases':
      return `The store has at most ${refusal.maxLeases} leases: revoke some, or raise the limit on all servers.`
    case 'WrongShard':
      return refusal.prefix === ''
        ? `Group ${refusal.group} holds the users, and all keys without a shard of their own: ask one of its servers.`
        : `Group ${refusal.group} holds the keys that begin with ${named(refusal.prefix)}: ask one of its servers.`
    case 'CrossShard':
      return `The keys ${refusal.keys.map(named).join(' and ')} lie in different shards: ask for those of each shard by themselves. Only a read or a watch that names no revision may span shards.`
    case 'PartInUse':
      return `The keys that begin with ${named(refusal.prefix)} cannot change their group in this way now: use \`rxraft shards divide\`.`
    case 'AuthRefused':
      return authSentences[refusal.reason]
    default:
      return absurd(refusal)
  }
}

/** A key as the text of its UTF-8, or else with a character for each byte. */
const named = (key: Key): string => {
  const escaped = key.replace(/[%\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)
  try {
    return JSON.stringify(decodeURIComponent(escaped))
  } catch {
    return JSON.stringify(key)
  }
}

const authSentences: Readonly<Record<AuthRefusal, string>> = {
  UserEmpty: 'The store has users: say who you are, with a token.',
  PermissionDenied: 'The roles of this user do not allow it: ask for a role that does.',
  AuthOldRevision: 'The users or roles were changed meanwhile, and nothing was done: try again.',
  RootUserNotExist: 'There is no user root: add it first.',
  RootRoleNotExist: 'The user root has no role root: grant it first.',
  UserAlreadyExist: 'There is a user of this name already: choose another name.',
  UserNotFound: 'There is no user of this name: add it first.',
  RoleEmpty: 'A role has a name: give one.',
  RoleAlreadyExist: 'There is a role of this name already: choose another name.',
  RoleNotFound: 'There is no role of this name: add it first.',
  RoleNotGranted: 'The user does not have this role: look at the user.',
  PermissionNotGranted: 'The role has no permission for exactly this range: look at the role.',
  InvalidAuthMgmt: 'It makes no sense: a range of keys begins before it ends, and while users are enabled, root keeps its role.',
  AuthTooLarge: 'There is no room for more users, roles and permissions, or the name is too long: delete some, or shorten it.',
}

const overheadBytes = 100

/** An estimate of the memory for a remembered result, the same on every server. */
export const sizeOfResult = (result: KvResult): number => {
  switch (result._tag) {
    case 'Got':
    case 'Conflict':
      return overheadBytes + sizeOfAll([result.kv])
    case 'Written':
      return overheadBytes + sizeOfAll([result.prevKv])
    case 'Ranged':
      return overheadBytes + sizeOfAll(result.kvs)
    case 'Deleted':
      return overheadBytes + sizeOfAll(result.prevKvs)
    case 'TxnDone':
      return result.answers.reduce((bytes, answer) => bytes + sizeOfResult(answer), overheadBytes)
    default:
      return overheadBytes
  }
}

const sizeOfAll = (kvs: ReadonlyArray<KeyValue | null>): number => kvs.reduce((bytes, kv) => bytes + (kv === null ? 0 : sizeOf(kv)), 0)

/** Every server makes the answer of a command in its memory, and a store on a disk can be larger than that. */
export const answerTooLarge = { _tag: 'AnswerTooLarge', maxBytes: 2 ** 29 } as const satisfies KvRefusal
