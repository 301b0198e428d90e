import { noAuth } from '../../../src/products/kv/auth/state.js'
import {
  anonymous,
  type AuthChange,
  type Caller,
  emptyStore,
  encodeRequest,
  everything,
  historyId,
  key,
  type KvCommand,
  type KvResult,
  revision,
  serial,
  sessionId,
  single,
  withPrefix,
  between,
} from '../../../src/products/kv/index.js'
import { applyAll } from '../../../src/products/kv/apply.js'
import { encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { encodeResult } from '../../../src/products/kv/resultCodec.js'

const checkHashes: KvCommand = { _tag: 'CheckHashes', voters: [['n1']], members: [{ id: 'n1', incarnation: null }] }

const part = { prefix: key('k/'), group: 2 }

const command = (name: string, c: KvCommand): readonly [string, Uint8Array] => [
  `command ${name}`,
  encodeRequest({ caller: anonymous, command: c }),
]
const result = (name: string, r: KvResult): readonly [string, Uint8Array] => [`result ${name}`, encodeResult(r)]

const value = Uint8Array.of(0, 255)
const kv = { key: key('k\xff'), value, createRevision: revision(2), modRevision: revision(300), version: 3 }
const at = revision(300)
const history = historyId('0123456789abcdef')

const request = (caller: Caller, c: KvCommand, index: number) => ({ index, command: encodeRequest({ caller, command: c }) })

/** A store with a shortened history, a session and an idempotency key. */
const someStore = applyAll(emptyStore(), [
  request(anonymous, { _tag: 'Register' }, 1),
  request(anonymous, { _tag: 'Put', key: key('a'), value, prevKv: false }, 2),
  request(
    { _tag: 'Session', session: sessionId(1), serial: serial(3), firstUnanswered: serial(2) },
    { _tag: 'Put', key: key('a'), value, prevKv: true },
    4,
  ),
  request({ _tag: 'Once', idempotencyKey: key('id-1') }, { _tag: 'Delete', range: everything, prevKv: false }, 5),
  request(anonymous, { _tag: 'Put', key: key('b'), value, prevKv: false }, 6),
  request(anonymous, { _tag: 'Compact', revision: revision(3) }, 7),
  request(anonymous, { _tag: 'BeginHistory', id: history, anew: false }, 8),
]).store

const withUsers = (
  [
    { _tag: 'AddUser', name: key('root'), password: value },
    { _tag: 'GrantRole', user: key('root'), role: key('root') },
    { _tag: 'AddRole', name: key('reader') },
    { _tag: 'GrantPermission', role: key('reader'), permission: { range: withPrefix(key('a')), may: 'READ' } },
    { _tag: 'EnableAuth', tokenKey: value },
  ] satisfies ReadonlyArray<AuthChange>
).reduce((store, change, i) => applyAll(store, [request(anonymous, { _tag: 'ChangeAuth', change }, i + 1)]).store, emptyStore())

/** A command of each kind. Every optional part is there at least once, and missing at least once. */
export const golden: ReadonlyArray<readonly [name: string, bytes: Uint8Array]> = [
  command('get', { _tag: 'Get', key: key('k'), revision: null }),
  command('get-at', { _tag: 'Get', key: key('k'), revision: at }),
  command('range', { _tag: 'Range', range: everything, limit: null, revision: null, keysOnly: false, count: false }),
  command('range-page', { _tag: 'Range', range: withPrefix(key('k/')), limit: 0, revision: at, keysOnly: true, count: true }),
  command('range-selected', {
    _tag: 'Range',
    range: everything,
    limit: 5,
    revision: null,
    keysOnly: false,
    count: false,
    select: {
      sortBy: 'modRevision',
      descending: true,
      minModRevision: at,
      maxModRevision: null,
      minCreateRevision: null,
      maxCreateRevision: null,
    },
  }),
  command('put', { _tag: 'Put', key: key('k'), value, prevKv: true }),
  command('append', { _tag: 'Append', key: key('k'), value, prevKv: false }),
  command('delete', { _tag: 'Delete', range: single(key('k')), prevKv: false }),
  command('delete-range', { _tag: 'Delete', range: between(key('a'), key('b')), prevKv: true }),
  command('cas', { _tag: 'CompareAndSet', key: key('k'), modRevision: at, value, prevKv: false }),
  command('txn', {
    _tag: 'Txn',
    compares: [
      { _tag: 'CreateRevision', range: single(key('k')), relation: '=', operand: 1 },
      { _tag: 'ModRevision', range: single(key('k')), relation: '!=', operand: 2 },
      { _tag: 'Version', range: single(key('k')), relation: '<', operand: 3 },
      { _tag: 'Value', range: everything, relation: '>', operand: value },
    ],
    success: [
      { _tag: 'Put', key: key('k'), value, prevKv: false },
      { _tag: 'Txn', compares: [], success: [], failure: [] },
    ],
    failure: [{ _tag: 'Get', key: key('k'), revision: null }],
  }),
  command('compact', { _tag: 'Compact', revision: at }),
  command('register', { _tag: 'Register' }),
  command('expire', { _tag: 'Expire', unusedSince: 70_000, limit: 1000 }),
  command('begin-history', { _tag: 'BeginHistory', id: history, anew: false }),
  command('begin-shard', { _tag: 'BeginHistory', id: history, anew: false, prefix: key('k/') }),
  command('take-users', {
    _tag: 'TakeUsers',
    auth: { ...noAuth, users: new Map([[key('ann'), { password: value, since: 2, roles: [key('root')] }]]) },
  }),
  command('give-up', { _tag: 'GiveUp', prefix: key('k/'), group: 2 }),
  command('start-division', { _tag: 'StartDivision', ...part, pieceBytes: 1_024, holdBytes: 4_096 }),
  command('call-off-division', { _tag: 'CallOffDivision', ...part, reason: 'HoldExceeded' }),
  command('switch-division', { _tag: 'SwitchDivision', ...part, position: { nextKey: null, keys: 1, revision: revision(3), usedAt: 2.5 } }),
  command('concede-keys', { _tag: 'ConcedeKeys', ...part }),
  command('delete-copy', { _tag: 'DeleteCopy', ...part }),
  command('take-copy', { _tag: 'TakeCopy', ...part, hash: 7, offset: 0, bytes: value, isLast: true }),
  command('set-alarm', { _tag: 'SetAlarm', server: 'n1', stands: true }),
  command('check-hashes', checkHashes),
  command('report-hash', { _tag: 'ReportHash', index: 70, server: 'n1', hash: 2 ** 32 - 1 }),
  command('decline', { _tag: 'Decline', hash: 2 ** 32 - 1, servers: ['n1'] }),
  command('change-auth', { _tag: 'ChangeAuth', change: { _tag: 'AddUser', name: key('ann'), password: value } }),
  command('grant-permission', {
    _tag: 'ChangeAuth',
    change: { _tag: 'GrantPermission', role: key('reader'), permission: { range: withPrefix(key('a')), may: 'READ' } },
  }),
  ['with-any-key', encodeRequest({ anyKey: true, caller: anonymous, command: { _tag: 'Register' } })],
  ['by-user', encodeRequest({ user: { name: key('ann'), authRevision: 7 }, caller: anonymous, command: { _tag: 'Register' } })],
  ['in-history', encodeRequest({ history, caller: anonymous, command: { _tag: 'Compact', revision: at } })],
  [
    'caller session',
    encodeRequest({
      caller: { _tag: 'Session', session: sessionId(2 ** 40), serial: serial(7), firstUnanswered: serial(5) },
      command: { _tag: 'Compact', revision: at },
    }),
  ],
  ['caller once', encodeRequest({ caller: { _tag: 'Once', idempotencyKey: key('id-1') }, command: { _tag: 'Register' } })],
  result('got', { _tag: 'Got', revision: at, kv }),
  result('got-nothing', { _tag: 'Got', revision: at, kv: null }),
  result('ranged', { _tag: 'Ranged', revision: at, kvs: [kv, kv], more: true, count: 9 }),
  result('ranged-uncounted', { _tag: 'Ranged', revision: at, kvs: [], more: false, count: null }),
  result('ranged-in-part', { _tag: 'Ranged', revision: at, kvs: [], more: false, count: null, parts: [{ prefix: key('k/'), group: 2 }] }),
  result('given-up', { _tag: 'GivenUp', revision: at, prefix: key('k/'), group: 2 }),
  result('written', { _tag: 'Written', revision: at, prevKv: kv }),
  result('deleted', { _tag: 'Deleted', revision: at, deleted: 2, prevKvs: [kv] }),
  result('conflict', { _tag: 'Conflict', revision: at, kv }),
  result('txn', { _tag: 'TxnDone', revision: at, succeeded: true, answers: [{ _tag: 'Written', revision: at, prevKv: null }] }),
  result('compacted', { _tag: 'CompactDone', revision: at }),
  result('registered', { _tag: 'Registered', revision: at, session: sessionId(70_000), history: historyId('9f86d081884c7d65') }),
  result('expired', { _tag: 'Expired', revision: at, sessions: 1, idempotencyKeys: 2 }),
  result('history-begun', { _tag: 'HistoryBegun', revision: at, history }),
  result('alarm-set', { _tag: 'AlarmSet', revision: at, alarms: ['n1', 'n3'] }),
  result('refused-malformed', { _tag: 'Malformed', reason: 'why' }),
  result('refused-compacted', { _tag: 'Compacted', compactRevision: at }),
  result('refused-future', { _tag: 'FutureRevision', revision: at }),
  result('refused-key-empty', { _tag: 'KeyEmpty' }),
  result('refused-key-too-long', { _tag: 'KeyTooLong', maxKeyBytes: 4096 }),
  result('refused-value-too-large', { _tag: 'ValueTooLarge', maxValueBytes: 1024 * 1024 }),
  result('refused-txn-too-large', { _tag: 'TxnTooLarge', maxTxnOps: 128 }),
  result('refused-store-full', { _tag: 'StoreFull', maxLiveBytes: 1 }),
  result('refused-unknown-session', { _tag: 'UnknownSession', session: sessionId(9) }),
  result('refused-serial-answered', { _tag: 'SerialAnswered', firstUnanswered: serial(9) }),
  result('refused-too-many-unanswered', { _tag: 'TooManyUnanswered', maxUnanswered: 9 }),
  result('refused-different-command', { _tag: 'DifferentCommand' }),
  result('refused-idempotency-key', { _tag: 'IdempotencyKeyUnfit', maxIdempotencyKeyBytes: 128 }),
  result('refused-other-history', { _tag: 'OtherHistory' }),
  result('refused-disk-alarm', { _tag: 'DiskAlarm', servers: ['n1', 'n3'] }),
  result('refused-wrong-shard', { _tag: 'WrongShard', prefix: key('k/'), group: 2 }),
  result('refused-cross-shard', { _tag: 'CrossShard', keys: [key('a'), key('k/b')] }),
  result('refused-part-in-use', { _tag: 'PartInUse', prefix: key('k/') }),
  result('auth-changed', { _tag: 'AuthChanged', revision: at, authRevision: 7 }),
  result('refused-auth', { _tag: 'AuthRefused', reason: 'AuthTooLarge' }),
  ['snapshot', encodeSnapshot(someStore)],
  ['snapshot with-users', encodeSnapshot(withUsers)],
  [
    'snapshot with-parts',
    encodeSnapshot(applyAll(emptyStore(), [request(anonymous, { _tag: 'GiveUp', prefix: key('k/'), group: 2 }, 1)]).store),
  ],
  [
    'snapshot with-alarm',
    encodeSnapshot(applyAll(emptyStore(), [request(anonymous, { _tag: 'SetAlarm', server: 'n1', stands: true }, 1)]).store),
  ],
  [
    'snapshot with-division',
    encodeSnapshot(applyAll(emptyStore(), [request(anonymous, { _tag: 'CallOffDivision', ...part, reason: 'Asked' }, 1)]).store),
  ],
  ['snapshot with-hash-check', encodeSnapshot(applyAll(emptyStore(), [request(anonymous, checkHashes, 1)]).store)],
]
