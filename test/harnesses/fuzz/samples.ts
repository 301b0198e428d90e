/* Valid requests, from which the fuzzer starts. A route that is missing here is asked without query and body. */

const lease = '00000000000000a1'
const range = { limit: 2, revision: 1, sortBy: 'version', descending: true, minModRevision: 1, maxCreateRevision: 9, keysOnly: true }
const address = { host: '127.0.0.1', port: 1 }

/** The parameters of the query, by the path of the route. */
export const queries: Readonly<Record<string, object>> = {
  '/v1/kv/*': { revision: 2, consistency: 'stale', lease },
  '/v1/kv': { ...range, prefix: 'a', start: 'a', consistency: 'lease', countOnly: true },
  '/v1/watch': { prefix: 'a', from: 1 },
  '/v1/batch': { consistency: 'stale' },
  '/v1/leases/*': { ttlMs: 60_000 },
  '/v1/transfer': { to: 'n2' },
  '/v1/users': { name: 'root' },
  '/v1/roles': { name: 'root' },
}

export const headers: object = {
  'idempotency-key': 'once',
  'rxraft-session': 3,
  'rxraft-serial': 1,
  'rxraft-history': 'a',
  'if-match': '"2"',
  'if-none-match': '*',
  'last-event-id': 1,
  accept: 'text/event-stream',
  'cache-control': 'no-cache',
  origin: 'http://localhost',
  expect: '100-continue',
  authorization: 'Bearer YQ.1.e7.9.signature',
}

/** The bodies in JSON, by the path of the route. */
export const bodies: Readonly<Record<string, ReadonlyArray<object>>> = {
  '/v1/txn': [
    { if: [{ key: 'a', version: 1, relation: '<' }], then: [{ type: 'put', key: 'a', text: '1', lease }] },
    { if: [{ keyBase64: 'YQ==', value: 'MQ==' }], else: [{ type: 'range', prefix: 'a', ...range }] },
    { if: [{ key: 'a', lease }], else: [{ type: 'deleteRange', prefix: 'b' }] },
    {
      then: [
        { type: 'get', key: 'a', revision: 2 },
        { type: 'append', key: 'b', text: 'c' },
        { type: 'delete', key: 'c' },
      ],
    },
  ],
  '/v1/members': [
    { add: [{ id: 'n4', learner: true, peerAddress: address, clientAddress: address }] },
    { move: [{ id: 'n4', peerAddress: address }] },
    { promote: ['n4'], demote: ['n9'], remove: ['n4'] },
    { remove: ['n4'] },
  ],
  '/v1/login': [{ name: 'ann', password: 'secret' }],
  '/v1/auth': [
    { type: 'addUser', name: 'ann' },
    { type: 'changePassword', name: 'ann', password: 'secret' },
    { type: 'addRole', name: 'staff' },
    { type: 'grantRole', user: 'ann', role: 'staff' },
    { type: 'grantPermission', role: 'staff', may: 'read', prefix: 'a' },
    { type: 'revokePermission', role: 'staff', start: 'a', end: 'b' },
    { type: 'deleteUser', name: 'ann' },
  ],
  '/v1/shards': [
    { divide: '/users/' },
    { join: 'n4' },
    { join: { id: 'n5', peerAddress: address, clientAddress: address } },
    { drain: 'n4' },
    { leave: 'n4' },
    { move: { group: 0, to: 'n4', from: 'n9' } },
  ],
}

const keys = { key: 'YQ==', range_end: 'Yg==' }
const put = { key: 'YQ==', value: 'MQ==', lease: '0', prev_kv: true, ignore_value: false, ignore_lease: false }
const get = { ...keys, limit: '2', revision: '0', sort_order: 'DESCEND', sort_target: 'MOD', serializable: true, min_mod_revision: '1' }
const compare = { ...keys, result: 'LESS', target: 'VERSION', version: '9' }
const leader = { name: 'ZQ==', key: 'ZS83', rev: '2', lease: '7' }
const urls = ['http://127.0.0.1:1']

/** The bodies for etcd's gateway. The first pattern that fits a path counts. */
export const etcdBodies: ReadonlyArray<readonly [RegExp, ...ReadonlyArray<object>]> = [
  [/kv\/range/, get],
  [/kv\/put/, put],
  [/kv\/deleterange/, { ...keys, prev_kv: true }],
  [/kv\/txn/, { compare: [compare], success: [{ request_put: put }], failure: [{ request_txn: { success: [{ request_range: get }] } }] }],
  [/compaction|hashkv/, { revision: '2', physical: true }],
  [/watch/, { create_request: { ...keys, start_revision: '1', filters: ['NOPUT'], watch_id: '3' } }, { cancel_request: { watch_id: '3' } }],
  [/lease/, { ID: '7', TTL: '60', keys: true }],
  [/member/, { ID: '7', peerURLs: urls, isLearner: true, linearizable: false }],
  [/maintenance/, { action: 'DEACTIVATE', memberID: '7', alarm: 'NOSPACE', targetID: '7', version: '3.5' }],
  [/auth\/role\/grant/, { name: 'staff', perm: { permType: 'READ', ...keys } }],
  [/auth/, { name: 'ann', user: 'ann', role: 'staff', password: '', hashedPassword: '', options: { no_password: true }, ...keys }],
  [/lock|election/, { name: 'ZQ==', lease: '7', key: 'ZS83', value: 'MQ==', leader }],
]
