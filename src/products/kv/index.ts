export type { CheckHashes, ReportHash } from '../service/hashCheck/hashCheck.js'
export type { Decline, SetAlarm } from './alarmCommands.js'
export { type Applied, apply, type CommandEntry, type KvApplied } from './apply.js'
export type { AuthChange, AuthRefusal, ChangeAuth, Permission, RequestUser } from './auth/commands.js'
export type { Auth, AuthUser } from './auth/state.js'
export type { BadBytes } from './bytes.js'
export {
  anonymous,
  type Append,
  type BeginHistory,
  type Compact,
  type CompareAndSet,
  type Delete,
  type Get,
  type KvCommand,
  type KvRequest,
  type Put,
  type Range,
  type Register,
  type Txn,
  type TxnOp,
} from './command.js'
export type { Caller, Expire } from '../service/caller.js'
export type { Compare, CompareLease, CompareNumber, CompareValue, Relation } from './compare.js'
export { HistoryId, historyId, LeaseId, leaseId, Revision, revision } from './ids.js'
export type { HistoryIdBrand, LeaseIdBrand, RevisionBrand } from './ids.js'
export { Serial, serial, type SerialBrand, SessionId, sessionId, type SessionIdBrand } from '../service/ids.js'
export { between, everything, from, type Key, key, keyOfBytes, type KeyRange, single, withPrefix } from '../service/key.js'
export type { KeyChange as Change, KeyValue } from './keyValue.js'
export type { GrantLease, NoteLeases, RenewLease, RevokeLease, ShowLease } from './leaseCommands.js'
export type { LeaseState } from './leases.js'
export type { BeginLimits, SetLimits } from './limitCommands.js'
export type { KvLimits } from './limits.js'
export type { Part, Shard } from './part.js'
export { eventsSince, get, range } from './query.js'
export { encodeRequest } from './requestCodec.js'
export type { Compacted, FutureRevision, KvAnswer, KvRefusal, KvResult, LeaseNotFound } from './result.js'
export type { Selection, SortBy } from './selection.js'
export type { GiveUp, TakeUsers } from './shardCommands.js'
export type { SnapshotError } from './snapshot.js'
export { emptyStore, type KvStore as Store } from './store.js'
