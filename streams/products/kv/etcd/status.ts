/**
 * How a call failed, as gRPC reports it: a code and a sentence. Clients of etcd compare the sentences, so these are
 * etcd's own.
 */
export class Status extends Error {
  override readonly name = 'Status'
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message)
  }
}

/** gRPC's codes, as far as etcd uses them. */
const code = {
  Unknown: 2,
  InvalidArgument: 3,
  NotFound: 5,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  OutOfRange: 11,
  Unimplemented: 12,
  Internal: 13,
  Unavailable: 14,
  Unauthenticated: 16,
} as const

export const nameOfCode = (number: number): string => Object.entries(code).find(([, one]) => one === number)?.[0] ?? 'Unknown'

const sentences = {
  EmptyKey: ['InvalidArgument', 'etcdserver: key is not provided'],
  KeyNotFound: ['InvalidArgument', 'etcdserver: key not found'],
  ValueProvided: ['InvalidArgument', 'etcdserver: value is provided'],
  LeaseProvided: ['InvalidArgument', 'etcdserver: lease is provided'],
  TooManyOps: ['InvalidArgument', 'etcdserver: too many operations in txn request'],
  DuplicateKey: ['InvalidArgument', 'etcdserver: duplicate key given in txn request'],
  InvalidSortOption: ['InvalidArgument', 'etcdserver: invalid sort option'],
  RequestTooLarge: ['InvalidArgument', 'etcdserver: request is too large'],
  Compacted: ['OutOfRange', 'etcdserver: mvcc: required revision has been compacted'],
  FutureRevision: ['OutOfRange', 'etcdserver: mvcc: required revision is a future revision'],
  NoSpace: ['ResourceExhausted', 'etcdserver: mvcc: database space exceeded'],
  LeaseNotFound: ['NotFound', 'etcdserver: requested lease not found'],
  LeaseExists: ['FailedPrecondition', 'etcdserver: lease already exists'],
  LeaseTtlTooLarge: ['OutOfRange', 'etcdserver: too large lease TTL'],
  MemberNotFound: ['NotFound', 'etcdserver: member not found'],
  UserEmpty: ['InvalidArgument', 'etcdserver: user name is empty'],
  PermissionDenied: ['PermissionDenied', 'etcdserver: permission denied'],
  AuthOldRevision: ['InvalidArgument', 'etcdserver: revision of auth store is old'],
  RootUserNotExist: ['FailedPrecondition', 'etcdserver: root user does not exist'],
  RootRoleNotExist: ['FailedPrecondition', 'etcdserver: root user does not have root role'],
  UserAlreadyExist: ['FailedPrecondition', 'etcdserver: user name already exists'],
  UserNotFound: ['FailedPrecondition', 'etcdserver: user name not found'],
  RoleEmpty: ['InvalidArgument', 'etcdserver: role name is empty'],
  RoleAlreadyExist: ['FailedPrecondition', 'etcdserver: role name already exists'],
  RoleNotFound: ['FailedPrecondition', 'etcdserver: role name not found'],
  RoleNotGranted: ['FailedPrecondition', 'etcdserver: role is not granted to the user'],
  PermissionNotGranted: ['FailedPrecondition', 'etcdserver: permission is not granted to the role'],
  PermissionNotGiven: ['InvalidArgument', 'etcdserver: permission not given'],
  InvalidAuthMgmt: ['InvalidArgument', 'etcdserver: invalid auth management'],
  InvalidAuthToken: ['Unauthenticated', 'etcdserver: invalid auth token'],
  AuthNotEnabled: ['FailedPrecondition', 'etcdserver: authentication is not enabled'],
  AuthFailed: ['InvalidArgument', 'etcdserver: authentication failed, invalid user ID or password'],
  NoPasswordUser: ['Unknown', 'auth: authentication failed, password was given for no password user'],
  AuthTooLarge: ['ResourceExhausted', 'etcdserver: mvcc: database space exceeded'],
  MemberExists: ['FailedPrecondition', 'etcdserver: member ID already exist'],
  PeerUrlExists: ['FailedPrecondition', 'etcdserver: Peer URLs already exists'],
  BadPeerUrls: ['InvalidArgument', 'etcdserver: given member URLs are invalid'],
  NoLearner: ['FailedPrecondition', 'etcdserver: can only promote a learner member'],
  LearnerNotReady: ['FailedPrecondition', 'etcdserver: can only promote a learner member which is in sync with leader'],
  NotEnoughStarted: ['FailedPrecondition', 'etcdserver: re-configuration failed due to not enough started members'],
  Unhealthy: ['Unavailable', 'etcdserver: unhealthy cluster'],
  TooManyRequests: ['ResourceExhausted', 'etcdserver: too many requests'],
  NotLeader: ['FailedPrecondition', 'etcdserver: not leader'],
  BadLeaderTransferee: ['FailedPrecondition', 'etcdserver: bad leader transferee'],
  LeaderTransferTimeout: ['Unknown', 'etcdserver: request timed out, leader transfer took too long'],
  NoLeader: ['Unavailable', 'etcdserver: no leader'],
  Timeout: ['Unavailable', 'etcdserver: request timed out'],
  SessionExpired: ['Unknown', 'mutex: session is expired'],
  NotElected: ['Unknown', 'election: not leader'],
  NoneElected: ['Unknown', 'election: no leader'],
  MissingLeaderKey: ['Unknown', '"leader" field must be provided'],
  Stopped: ['Unavailable', 'etcdserver: server stopped'],
} as const satisfies Readonly<Record<string, readonly [keyof typeof code, string]>>

/** An error of etcd, by its name there. */
export const failure = (name: keyof typeof sentences): Status => new Status(code[sentences[name][0]], sentences[name][1])

/** An error that etcd does not know. */
export const other = (name: keyof typeof code, message: string): Status => new Status(code[name], message)
