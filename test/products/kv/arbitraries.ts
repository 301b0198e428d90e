import * as fc from 'fast-check'
import type {
  Auth,
  AuthChange,
  Caller,
  Compare,
  Key,
  KeyRange,
  KvAnswer,
  KvCommand,
  KvLimits,
  KvRefusal,
  KvRequest,
  KvResult,
  Put,
  Range,
  Selection,
  SetAlarm,
  TxnOp,
} from '../../../src/products/kv/index.js'
import {
  anonymous,
  between,
  everything,
  from,
  historyId,
  key,
  keyOfBytes,
  leaseId,
  revision,
  serial,
  sessionId,
  single,
  withPrefix,
} from '../../../src/products/kv/index.js'
import { defaultLimits, unlimited } from '../../../src/products/kv/limits.js'

// Only a few keys, so that commands meet. They have the bytes at which mistakes with prefixes and ranges show.
export const aKey = fc.constantFrom(...['a', 'a\0', 'ab', 'b', 'b\xff', 'b\xff\xff', 'c', '\0', '\xff', '\xff\xff'].map(key))
export const anyKey = fc.uint8Array({ maxLength: 40 }).map(keyOfBytes)
export const aValue = fc.uint8Array({ maxLength: 6 })

export const aRange: fc.Arbitrary<KeyRange> = fc.oneof(
  aKey.map(single),
  aKey.map(withPrefix),
  aKey.map(from),
  fc.tuple(aKey, aKey).map(([start, end]) => between(start, end)),
  fc.constant(everything),
)

const aLeaseId = fc.constantFrom('0000000000000001', '0000000000000002', 'ffffffffffffffff').map(leaseId)
/** Also the one that stands for no lease. */
const anyLeaseId = fc.oneof({ weight: 5, arbitrary: aLeaseId }, fc.constant(leaseId('0000000000000000')))

const small = fc.nat({ max: 30 })
const natural = fc.oneof(small, fc.maxSafeNat())
const aRevision = small.map(revision)
const maybeRevision = fc.option(aRevision, { freq: 2 })
const aRelation = fc.constantFrom('=', '!=', '<', '>')

export const aCompare: fc.Arbitrary<Compare> = fc.oneof(
  fc.record({ _tag: fc.constant('CreateRevision'), range: aRange, relation: aRelation, operand: small }),
  fc.record({ _tag: fc.constant('ModRevision'), range: aRange, relation: aRelation, operand: small }),
  fc.record({ _tag: fc.constant('Version'), range: aRange, relation: aRelation, operand: fc.nat({ max: 3 }) }),
  fc.record({ _tag: fc.constant('Value'), range: aRange, relation: aRelation, operand: aValue }),
  fc.record({ _tag: fc.constant('Lease'), range: aRange, relation: aRelation, operand: anyLeaseId }),
)

const aGet = fc.record({ _tag: fc.constant('Get'), key: aKey, revision: maybeRevision })
export const aSelection: fc.Arbitrary<Selection> = fc.record({
  sortBy: fc.constantFrom('key', 'version', 'createRevision', 'modRevision', 'value'),
  descending: fc.boolean(),
  minModRevision: maybeRevision,
  maxModRevision: maybeRevision,
  minCreateRevision: maybeRevision,
  maxCreateRevision: maybeRevision,
})
const aRangeRead: fc.Arbitrary<Range> = fc.record(
  {
    _tag: fc.constant('Range'),
    range: aRange,
    limit: fc.option(fc.nat({ max: 4 })),
    revision: maybeRevision,
    keysOnly: fc.boolean(),
    count: fc.boolean(),
    select: aSelection,
  },
  { requiredKeys: ['_tag', 'range', 'limit', 'revision', 'keysOnly', 'count'] },
)
const always = fc.constant(true as const)
const plainPut = { _tag: fc.constant('Put'), key: aKey, value: aValue, prevKv: fc.boolean() } as const
const ignored = { ignoreValue: always, ignoreLease: always }
const aPut: fc.Arbitrary<Put> = fc.oneof(
  { weight: 3, arbitrary: fc.record(plainPut) },
  { weight: 2, arbitrary: fc.record({ ...plainPut, lease: aLeaseId }) },
  { weight: 1, arbitrary: fc.record({ ...plainPut, ...ignored, lease: aLeaseId }, { requiredKeys: ['_tag', 'key', 'value', 'prevKv'] }) },
)
const aLeaseCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ _tag: fc.constant('GrantLease'), id: anyLeaseId, ttlMs: natural }) },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('RevokeLease'), id: aLeaseId }) },
  {
    weight: 1,
    arbitrary: fc.record({
      _tag: fc.constant('NoteLeases'),
      left: fc.array(fc.record({ id: aLeaseId, leftMs: fc.option(natural) }), { maxLength: 3 }),
    }),
  },
)
const aName = fc.constantFrom('', 'ann', 'bob', 'root').map(key)
const aPermission = fc.record({ range: aRange, may: fc.constantFrom('READ', 'WRITE', 'READWRITE') })
const anAuthChange: fc.Arbitrary<AuthChange> = fc.oneof(
  fc.record({ _tag: fc.constant('EnableAuth'), tokenKey: aValue }),
  fc.constant({ _tag: 'DisableAuth' } as const),
  fc.record({ _tag: fc.constant('AddUser'), name: aName, password: fc.option(aValue) }),
  fc.record({ _tag: fc.constantFrom('DeleteUser', 'AddRole', 'DeleteRole'), name: aName }),
  fc.record({ _tag: fc.constant('ChangePassword'), name: aName, password: aValue }),
  fc.record({ _tag: fc.constantFrom('GrantRole', 'RevokeRole'), user: aName, role: aName }),
  fc.record({ _tag: fc.constant('GrantPermission'), role: aName, permission: aPermission }),
  fc.record({ _tag: fc.constant('RevokePermission'), role: aName, range: aRange }),
)
const named = <A>(value: fc.Arbitrary<A>): fc.Arbitrary<ReadonlyMap<Key, A>> =>
  fc.dictionary(aName, value).map(
    (all) =>
      new Map(
        Object.keys(all)
          .sort()
          .map((name) => [key(name), all[key(name)]!]),
      ),
  )
const someAuth: fc.Arbitrary<Auth> = fc.record({
  isEnabled: fc.boolean(),
  revision: natural,
  tokenKey: aValue,
  users: named(fc.record({ password: fc.option(aValue), since: natural, roles: fc.subarray([key('ann'), key('root')]) })),
  roles: named(fc.array(aPermission, { maxLength: 1 })),
})
export const aChangeAuth: fc.Arbitrary<KvCommand> = fc.record({ _tag: fc.constant('ChangeAuth'), change: anAuthChange })

const anAppend = fc.record({ _tag: fc.constant('Append'), key: aKey, value: aValue, prevKv: fc.boolean() })
const aDelete = fc.record({ _tag: fc.constant('Delete'), range: aRange, prevKv: fc.boolean() })
const aCompareAndSet = fc.record({
  _tag: fc.constant('CompareAndSet'),
  key: aKey,
  modRevision: fc.oneof(fc.constant(revision(0)), aRevision),
  value: aValue,
  prevKv: fc.boolean(),
})

const { op: anOp, txn: aTxn } = fc.letrec<{ op: TxnOp; txn: TxnOp }>((tie) => ({
  op: fc.oneof({ maxDepth: 2 }, aPut, aGet, aRangeRead, anAppend, aDelete, tie('txn')),
  txn: fc.record({
    _tag: fc.constant('Txn'),
    compares: fc.array(aCompare, { maxLength: 2 }),
    success: fc.array(tie('op'), { maxLength: 3 }),
    failure: fc.array(tie('op'), { maxLength: 3 }),
  }),
}))
export { anOp }

/** A command that changes or reads keys. */
export const aKeyCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 4, arbitrary: aPut },
  { weight: 2, arbitrary: anAppend },
  { weight: 2, arbitrary: aDelete },
  { weight: 2, arbitrary: aCompareAndSet },
  { weight: 3, arbitrary: aTxn },
  { weight: 1, arbitrary: aGet },
  { weight: 1, arbitrary: aRangeRead },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('Compact'), revision: aRevision }) },
  { weight: 3, arbitrary: aLeaseCommand },
)

const aHistoryId = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map((n) => historyId(n.toString(16).padStart(16, '0')))

const aServer = fc.constantFrom('n1', 'n2', 'n3')
export const aSetAlarm: fc.Arbitrary<SetAlarm> = fc.record({ _tag: fc.constant('SetAlarm'), server: aServer, stands: fc.boolean() })

const members = ['n1', 'n2', 'n3'].map((id, i) => ({ id, incarnation: i === 0 ? null : `${i}` }))
export const aHashCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.constant<KvCommand>({ _tag: 'CheckHashes', voters: [['n1', 'n2', 'n3']], members }),
  fc.record({ _tag: fc.constant('ReportHash' as const), index: fc.nat(12), server: aServer, hash: fc.constantFrom(null, 0, 2 ** 32 - 1) }),
)

const aLimit = natural.map((n) => Math.min(n, unlimited))
const someLimits: fc.Arbitrary<Partial<KvLimits>> = fc.record(
  { maxKeyBytes: aLimit, maxValueBytes: aLimit, maxLiveBytes: aLimit, maxHistoryRevisions: aLimit, maxLeases: aLimit },
  { requiredKeys: [] },
)
export const aLimitCommand: fc.Arbitrary<KvCommand> = fc.record({ _tag: fc.constantFrom('BeginLimits', 'SetLimits'), limits: someLimits })

const partFields = { prefix: anyKey, group: fc.nat(3) }
const aPosition = fc.record({ nextKey: fc.constant(null), keys: natural, revision: aRevision, usedAt: fc.constantFrom(0, 3, 2.5) })
const aDivisionCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({ _tag: fc.constant('StartDivision' as const), ...partFields, pieceBytes: fc.constantFrom(0, 1_024), holdBytes: natural }),
  fc.record({ _tag: fc.constant('CallOffDivision' as const), ...partFields, reason: fc.constant('Asked' as const) }),
  fc.record({ _tag: fc.constant('SwitchDivision' as const), ...partFields, position: aPosition }),
  fc.record({ _tag: fc.constantFrom('DeleteCopy' as const, 'ConcedeKeys' as const), ...partFields }),
  fc.record({
    _tag: fc.constant('TakeCopy' as const),
    ...partFields,
    hash: natural,
    offset: fc.nat(1),
    bytes: fc.uint8Array(),
    isLast: fc.boolean(),
  }),
)

export const aCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 8, arbitrary: aKeyCommand },
  { weight: 1, arbitrary: fc.constant({ _tag: 'Register' }) },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('Expire'), unusedSince: natural, limit: natural }) },
  {
    weight: 1,
    arbitrary: fc.record(
      { _tag: fc.constant('BeginHistory'), id: aHistoryId, anew: fc.oneof(fc.boolean(), natural.map(revision)), prefix: anyKey },
      { requiredKeys: ['_tag', 'id', 'anew'] },
    ),
  },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('GiveUp'), prefix: anyKey, group: natural }) },
  { weight: 1, arbitrary: aDivisionCommand },
  { weight: 1, arbitrary: aSetAlarm },
  { weight: 1, arbitrary: aHashCommand },
  { weight: 2, arbitrary: aChangeAuth },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('TakeUsers'), auth: someAuth }) },
  { weight: 1, arbitrary: aLimitCommand },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('RenewLease'), id: aLeaseId }) },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('ShowLease'), id: aLeaseId, keys: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ _tag: fc.constant('Decline'), hash: natural, servers: fc.subarray(['n1', 'n2']) }) },
)

const aCaller: fc.Arbitrary<Caller> = fc.oneof(
  fc.constant(anonymous),
  fc.record({
    _tag: fc.constant('Session'),
    session: natural.map(sessionId),
    serial: natural.map(serial),
    firstUnanswered: natural.map(serial),
  }),
  fc.record({ _tag: fc.constant('Once'), idempotencyKey: anyKey }),
)

export const aRequest: fc.Arbitrary<KvRequest> = fc
  .record(
    {
      history: aHistoryId,
      user: fc.record({ name: aName, authRevision: natural }),
      anyKey: fc.constant(true as const),
      caller: aCaller,
      command: aCommand,
    },
    { requiredKeys: ['caller', 'command'] },
  )
  .filter(({ caller, command }) => !(caller._tag === 'Session' && command._tag === 'Register'))

const aKeyValue = fc.record(
  {
    key: fc.uint8Array({ minLength: 1, maxLength: 40 }).map(keyOfBytes),
    value: aValue,
    createRevision: natural.map(revision),
    modRevision: natural.map(revision),
    version: natural,
    lease: aLeaseId,
  },
  { requiredKeys: ['key', 'value', 'createRevision', 'modRevision', 'version'] },
)
const at = natural.map(revision)
const aPart = fc.record({ prefix: anyKey, group: natural })

const { answer } = fc.letrec<{ answer: KvAnswer }>((tie) => ({
  answer: fc.oneof(
    { maxDepth: 2 },
    fc.record({ _tag: fc.constantFrom('Got', 'Conflict'), revision: at, kv: fc.option(aKeyValue) }),
    fc.record(
      {
        _tag: fc.constant('Ranged'),
        revision: at,
        kvs: fc.array(aKeyValue, { maxLength: 3 }),
        more: fc.boolean(),
        count: fc.option(small),
        parts: fc.array(aPart, { maxLength: 2 }),
      },
      { requiredKeys: ['_tag', 'revision', 'kvs', 'more', 'count'] },
    ),
    fc.record({ _tag: fc.constant('Written'), revision: at, prevKv: fc.option(aKeyValue) }),
    fc.record({ _tag: fc.constant('Deleted'), revision: at, deleted: natural, prevKvs: fc.array(aKeyValue, { maxLength: 3 }) }),
    fc.record({ _tag: fc.constant('CompactDone'), revision: at }),
    fc.record({
      _tag: fc.constant('Registered'),
      revision: at,
      session: natural.map(sessionId),
      history: fc.constantFrom(null, historyId('9f86d081884c7d65')),
    }),
    fc.record({ _tag: fc.constant('Expired'), revision: at, sessions: natural, idempotencyKeys: natural }),
    fc.record({ _tag: fc.constant('HistoryBegun'), revision: at, history: aHistoryId }),
    fc.record({ _tag: fc.constant('AlarmSet'), revision: at, alarms: fc.subarray(['n1', 'n2', 'n3']) }),
    fc.record({ _tag: fc.constant('LeaseGranted'), revision: at, id: aLeaseId, ttlMs: natural }),
    fc.record({ _tag: fc.constant('LeaseRenewed'), revision: at, id: aLeaseId, ttlMs: natural }),
    fc.record({
      _tag: fc.constant('LeaseShown'),
      revision: at,
      id: aLeaseId,
      ttlMs: natural,
      leftMs: natural,
      keys: fc.array(anyKey, { maxLength: 3 }),
    }),
    fc.record({ _tag: fc.constant('LeaseRevoked'), revision: at, deleted: natural }),
    fc.record({ _tag: fc.constant('LeasesNoted'), revision: at, noted: natural }),
    fc.record({ _tag: fc.constant('AuthChanged'), revision: at, authRevision: natural }),
    fc.record({ _tag: fc.constant('LimitsSet'), revision: at, limits: someLimits.map((some) => ({ ...defaultLimits, ...some })) }),
    fc.record({
      _tag: fc.constant('TxnDone'),
      revision: at,
      succeeded: fc.boolean(),
      answers: fc.array(tie('answer'), { maxLength: 3 }),
    }),
  ),
}))

export const aRefusal: fc.Arbitrary<KvRefusal> = fc.oneof(
  fc.record({ _tag: fc.constant('Malformed'), reason: fc.string({ unit: 'grapheme-ascii' }) }),
  fc.record({ _tag: fc.constant('Compacted'), compactRevision: at }),
  fc.record({ _tag: fc.constant('FutureRevision'), revision: at }),
  fc.record({ _tag: fc.constantFrom('KeyEmpty', 'KeyNotFound', 'DifferentCommand', 'OtherHistory') }),
  fc.record({ _tag: fc.constantFrom('LeaseNotFound', 'LeaseExists'), id: aLeaseId }),
  fc.record({ _tag: fc.constant('AnswerTooLarge'), maxBytes: natural }),
  fc.record({ _tag: fc.constant('TooManyLeases'), maxLeases: natural }),
  fc.record({ _tag: fc.constant('AuthRefused'), reason: fc.constantFrom('UserEmpty', 'PermissionDenied', 'AuthTooLarge') }),
  fc.record({ _tag: fc.constant('KeyTooLong'), maxKeyBytes: natural }),
  fc.record({ _tag: fc.constant('ValueTooLarge'), maxValueBytes: natural }),
  fc.record({ _tag: fc.constant('TxnTooLarge'), maxTxnOps: natural }),
  fc.record({ _tag: fc.constant('StoreFull'), maxLiveBytes: natural }),
  fc.record({ _tag: fc.constant('UnknownSession'), session: natural.map(sessionId) }),
  fc.record({ _tag: fc.constant('SerialAnswered'), firstUnanswered: natural.map(serial) }),
  fc.record({ _tag: fc.constant('TooManyUnanswered'), maxUnanswered: natural }),
  fc.record({ _tag: fc.constant('IdempotencyKeyUnfit'), maxIdempotencyKeyBytes: natural }),
  aPart.map((part) => ({ _tag: 'WrongShard' as const, ...part })),
  fc.record({ _tag: fc.constant('CrossShard'), keys: fc.array(anyKey) }),
  fc.record({ _tag: fc.constant('PartInUse'), prefix: anyKey }),
  fc.record({ _tag: fc.constant('DiskAlarm'), servers: fc.subarray(['n1', 'n2', 'n3'], { minLength: 1 }) }),
)

export const aResult: fc.Arbitrary<KvResult> = fc.oneof(answer, aRefusal)
