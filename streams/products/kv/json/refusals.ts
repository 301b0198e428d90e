import type { AuthRefusal } from '../../../../src/products/kv/auth/commands.js'
import type { KvRefusal } from '../../../../src/products/kv/result.js'

/* The status of each refusal of the store over HTTP. */

export const refusalStatus: Readonly<Record<Exclude<KvRefusal['_tag'], 'AuthRefused'>, number>> = {
  Malformed: 400,
  Compacted: 410,
  FutureRevision: 400,
  KeyEmpty: 400,
  KeyTooLong: 400,
  ValueTooLarge: 413,
  TxnTooLarge: 413,
  StoreFull: 507,
  UnknownSession: 410,
  SerialAnswered: 409,
  TooManyUnanswered: 429,
  DifferentCommand: 422,
  IdempotencyKeyUnfit: 400,
  OtherHistory: 412,
  DiskAlarm: 507,
  KeyNotFound: 404,
  LeaseNotFound: 404,
  LeaseExists: 409,
  AnswerTooLarge: 413,
  TooManyLeases: 507,
  WrongShard: 409,
  CrossShard: 422,
  PartInUse: 409,
}

/** The refusals of a change of users and roles. All others are about the user who asks. */
export const userStatus: Readonly<Partial<Record<AuthRefusal, number>>> = {
  RoleEmpty: 400,
  InvalidAuthMgmt: 400,
  UserNotFound: 404,
  RoleNotFound: 404,
  RoleNotGranted: 404,
  PermissionNotGranted: 404,
  UserAlreadyExist: 409,
  RoleAlreadyExist: 409,
  RootUserNotExist: 409,
  RootRoleNotExist: 409,
  AuthTooLarge: 507,
}

/** The refusal behind the tag of such an answer; null for any other tag. */
export const refusalOfUser = (tag: string): KvRefusal | null =>
  Object.hasOwn(userStatus, tag) ? { _tag: 'AuthRefused', reason: tag as AuthRefusal } : null
