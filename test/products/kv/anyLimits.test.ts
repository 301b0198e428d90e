import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { applyAll } from '../../../src/products/kv/apply.js'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import type { Caller } from '../../../src/products/service/caller.js'
import { leaseId, revision } from '../../../src/products/kv/ids.js'
import { serial, sessionId } from '../../../src/products/service/ids.js'
import { everything, key } from '../../../src/products/service/key.js'
import { defaultLimits, unlimited } from '../../../src/products/kv/limits.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { decodeSnapshot, digest, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { emptyStore } from '../../../src/products/kv/store.js'
import { right } from './right.js'

const limits = fc.dictionary(fc.constantFrom(...Object.keys(defaultLimits)), fc.constantFrom(0, 1, 2, 300, unlimited))
const name = fc.constantFrom('', 'a', 'root', '\xff\0').map(key)
const aCommand = fc.oneof(
  limits.map((set): KvCommand => ({ _tag: 'SetLimits', limits: set })),
  name.map((k): KvCommand => ({ _tag: 'Put', key: k, value: Uint8Array.of(1), prevKv: true })),
  name.map((one): KvCommand => ({ _tag: 'ChangeAuth', change: { _tag: 'AddUser', name: one, password: null } })),
  name.map((role): KvCommand => ({ _tag: 'ChangeAuth', change: { _tag: 'GrantRole', user: key('a'), role } })),
  fc.constantFrom<KvCommand>(
    { _tag: 'Register' },
    { _tag: 'Delete', range: everything, prevKv: true },
    { _tag: 'Compact', revision: revision(2) },
    { _tag: 'GrantLease', id: leaseId('1'.repeat(16)), ttlMs: 1_000 },
  ),
)
const aCaller = fc.oneof(
  fc.constant<Caller>(anonymous),
  fc.nat(3).map((n): Caller => ({ _tag: 'Session', session: sessionId(1), serial: serial(n), firstUnanswered: serial(0) })),
  name.map((k): Caller => ({ _tag: 'Once', idempotencyKey: k })),
)

it('no limits in the log make a later command throw, or its snapshot unreadable', async () => {
  await fc.assert(
    fc.property(fc.array(fc.record({ caller: aCaller, command: aCommand }), { maxLength: 30, size: 'max' }), (requests) => {
      const all = [{ caller: anonymous, command: { _tag: 'Register' } } as const, ...requests]
      const entries = all.map((request, i) => ({ index: i + 1, command: encodeRequest(request) }))
      const { store } = applyAll(emptyStore(), entries)
      expect(digest(right(decodeSnapshot(encodeSnapshot(store))))).toBe(digest(store))
    }),
    { numRuns: 300 },
  )
})
