import type { KvCommand, KvRequest, TxnOp } from './command.js'
import type { Compare } from './compare.js'
import { divisionVersion, isOfDivision } from './division/commands.js'

/**
 * The version of the commands (docs/upgrade.md). Raise it with each new command, and say in `versionOf` which version
 * brought it: 2 brought disk alarms, 3 leases, 4 users and roles, 5 the selections of ranges, 6 shards, the limits
 * that the log sets and transactions nested deeper than eight, 7 hash checks, and 8 divisions.
 */
export const commandVersion = 8

const brought: Partial<Readonly<Record<KvCommand['_tag'], number>>> = {
  SetAlarm: 2,
  Decline: 2,
  GrantLease: 3,
  RevokeLease: 3,
  NoteLeases: 3,
  RenewLease: 3,
  ShowLease: 3,
  ChangeAuth: 4,
  GiveUp: 6,
  TakeUsers: 6,
  BeginLimits: 6,
  SetLimits: 6,
  CheckHashes: 7,
  ReportHash: 7,
}

/** The version that brought a command. Older servers cannot apply it, so their stores would differ. */
export const versionOf = (command: KvCommand): number => {
  if (command._tag === 'Put') return (command.lease ?? command.ignoreValue ?? command.ignoreLease) ? 3 : 1
  if (command._tag === 'Range') return command.select === undefined ? 1 : 5
  if (command._tag === 'BeginHistory') return command.prefix === undefined ? 1 : 6
  if (isOfDivision(command)) return divisionVersion
  if (command._tag !== 'Txn') return brought[command._tag] ?? 1
  if (isDeep(command)) return 6
  const parts: ReadonlyArray<Compare | TxnOp> = [...command.compares, ...command.success, ...command.failure]
  return parts.reduce((version, part) => Math.max(version, part._tag === 'Lease' ? 3 : isOperation(part) ? versionOf(part) : 1), 1)
}

/** The version that a whole request needs: its user came with version 4, and `anyKey` with 6. */
export const versionOfRequest = ({ user, anyKey, command }: KvRequest): number =>
  Math.max(anyKey === undefined ? 1 : 6, user === undefined ? 1 : 4, versionOf(command))

/** True for transactions that are nested more than eight deep. */
export const isDeep = (command: KvCommand, left = 8): boolean =>
  command._tag === 'Txn' && (left < 0 || [...command.success, ...command.failure].some((op) => isDeep(op, left - 1)))

const isOperation = (part: Compare | TxnOp): part is TxnOp => !('relation' in part)
