export type { CheckHashes, ReportHash } from '../service/hashCheck/hashCheck.js'
export type { Decline, SetAlarm } from './alarmCommands.js'
export { type Applied, apply, applyAll, type CommandEntry, type KvApplied } from './apply.js'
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
  isRead,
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
export { endHistory } from './histories.js'
export { HistoryId, historyId, LeaseId, leaseId, Revision, revision } from './ids.js'
export type { HistoryIdBrand, LeaseIdBrand, RevisionBrand } from './ids.js'
export { Serial, serial, type SerialBrand, SessionId, sessionId, type SessionIdBrand } from '../service/ids.js'
export {
  between,
  bytesOfKey,
  contains,
  everything,
  from,
  type Key,
  key,
  keyOfBytes,
  type KeyRange,
  single,
  withPrefix,
} from '../service/key.js'
export type { KeyChange as Change, KeyValue } from './keyValue.js'
export type { GrantLease, NoteLeases, RenewLease, RevokeLease, ShowLease } from './leaseCommands.js'
export { leaseOf, type LeaseState } from './leases.js'
export type { BeginLimits, SetLimits } from './limitCommands.js'
export { defaultLimits, type KvLimits, unlimited } from './limits.js'
export type { Part, Shard } from './part.js'
export { eventsSince, get, range } from './query.js'
export { decodeRequest, encodeRequest } from './requestCodec.js'
export {
  type Compacted,
  type FutureRevision,
  isAnswer,
  type KvAnswer,
  type KvRefusal,
  type KvResult,
  type LeaseNotFound,
  refusalMessage,
} from './result.js'
export { decodeResult, encodeResult } from './resultCodec.js'
export type { Selection, SortBy } from './selection.js'
export type { GiveUp, TakeUsers } from './shardCommands.js'
export {
  decodeSnapshot,
  digest,
  encodeSnapshot,
  type SnapshotError,
  snapshotErrorMessage,
  snapshotPieces,
  snapshotReading,
} from './snapshot.js'
export { emptyStore, type KvStore as Store } from './store.js'
