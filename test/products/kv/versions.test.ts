import { expect, it } from '@jest/globals'
import { noAuth } from '../../../src/products/kv/auth/state.js'
import { anonymous, type KvCommand, type TxnOp } from '../../../src/products/kv/command.js'
import { historyId, leaseId, revision } from '../../../src/products/kv/ids.js'
import { everything, key } from '../../../src/products/service/key.js'
import { commandVersion, versionOf, versionOfRequest } from '../../../src/products/kv/versions.js'

const put: KvCommand & TxnOp = { _tag: 'Put', key: key('a'), value: new Uint8Array(0), prevKv: false }
const range: KvCommand & TxnOp = { _tag: 'Range', range: everything, revision: null, limit: null, keysOnly: false, count: false }
const selected: KvCommand & TxnOp = {
  ...range,
  select: {
    sortBy: 'key',
    descending: true,
    minModRevision: null,
    maxModRevision: null,
    minCreateRevision: null,
    maxCreateRevision: null,
  },
}
const txn = (...success: ReadonlyArray<TxnOp>): KvCommand => ({ _tag: 'Txn', compares: [], success, failure: [] })
const lease = leaseId('694d77aa9e38260f')

// A server of an older version cannot apply a command, so a number that is too low makes stores differ for ever.
it.each<{ what: string; command: KvCommand; version: number }>([
  { what: 'a put', command: put, version: 1 },
  { what: 'a put with a lease', command: { ...put, lease }, version: 3 },
  { what: 'a put that keeps the value', command: { ...put, ignoreValue: true }, version: 3 },
  { what: 'a put that keeps the lease', command: { ...put, ignoreLease: true }, version: 3 },
  { what: 'an alarm', command: { _tag: 'SetAlarm', server: 'n1', stands: true }, version: 2 },
  { what: 'a hash check', command: { _tag: 'CheckHashes', voters: [], members: [] }, version: 7 },
  { what: 'a hash', command: { _tag: 'ReportHash', index: 1, server: 'n1', hash: null }, version: 7 },
  { what: 'a division', command: { _tag: 'DeleteCopy', prefix: key('a'), group: 2 }, version: 8 },
  { what: 'a boundary', command: { _tag: 'GiveUp', prefix: key('a'), group: 2 }, version: 6 },
  { what: 'the users of group 0', command: { _tag: 'TakeUsers', auth: noAuth }, version: 6 },
  { what: 'a history', command: { _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false }, version: 1 },
  {
    what: 'the history of a shard',
    command: { _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false, prefix: key('a') },
    version: 6,
  },
  { what: 'a range', command: range, version: 1 },
  { what: 'a range in another order', command: selected, version: 5 },
  { what: 'limits', command: { _tag: 'SetLimits', limits: {} }, version: 6 },
  { what: 'the first limits', command: { _tag: 'BeginLimits', limits: {} }, version: 6 },
  { what: 'a new lease', command: { _tag: 'GrantLease', id: lease, ttlMs: 1 }, version: 3 },
  { what: 'a transaction of old parts', command: txn(put, range), version: 1 },
  { what: 'a transaction with one new part', command: txn(selected, put), version: 5 },
  {
    what: 'a transaction that compares leases',
    command: {
      _tag: 'Txn',
      compares: [{ _tag: 'Lease', range: everything, relation: '=', operand: lease }],
      success: [],
      failure: [],
    },
    version: 3,
  },
])('$what needs version $version', ({ command, version }) => {
  expect(versionOf(command)).toBe(version)
  expect(version).toBeLessThanOrEqual(commandVersion)
  expect(versionOfRequest({ caller: anonymous, command })).toBe(version)
})

it('a request with a user needs version 4', () => {
  const user = { name: key('ann'), authRevision: 1 }
  expect(versionOfRequest({ anyKey: true, caller: anonymous, command: put })).toBe(6)
  expect(versionOfRequest({ caller: anonymous, user, command: put })).toBe(4)
  expect(versionOfRequest({ caller: anonymous, user, command: selected })).toBe(5)
  expect(versionOf({ _tag: 'Compact', revision: revision(2) })).toBe(1)
})
