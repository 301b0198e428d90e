import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { apply } from '../../../src/products/kv/apply.js'
import { anonymous, type KvCommand } from '../../../src/products/kv/command.js'
import type { Caller } from '../../../src/products/service/caller.js'
import { historyId } from '../../../src/products/kv/ids.js'
import { serial, sessionId } from '../../../src/products/service/ids.js'
import { contains, everything, key, single, withPrefix } from '../../../src/products/service/key.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { refusalMessage } from '../../../src/products/kv/result.js'
import { elsewhere, partsIn } from '../../../src/products/kv/shard.js'
import { decodeSnapshot, digest, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { emptyStore, type KvStore } from '../../../src/products/kv/store.js'

const value = Uint8Array.of(1)
const put = (k: string): KvCommand => ({ _tag: 'Put', key: key(k), value, prevKv: false })
const giveUp = (prefix: string, group: number): KvCommand => ({ _tag: 'GiveUp', prefix: key(prefix), group })

const after = (store: KvStore, command: KvCommand, caller: Caller = anonymous) =>
  apply(store, store.appliedIndex + 1, encodeRequest({ caller, command }))
const all = (store: KvStore, ...commands: ReadonlyArray<KvCommand>): KvStore => commands.reduce((s, c) => after(s, c).store, store)

const root = all(emptyStore(), giveUp('/events/', 2), giveUp('/users/', 3))
const users = all(emptyStore(), { _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false, prefix: key('/users/') })

describe('a range changes hands in the logs', () => {
  it('the old group refuses the keys from then on, and reports who has them', () => {
    expect(after(root, put('/users/ada')).result).toEqual({ _tag: 'WrongShard', prefix: '/users/', group: 3 })
    expect(after(root, put('/user')).result).toMatchObject({ _tag: 'Written' })
  })

  it('the new group has the keys with its prefix alone, and knows the way to the others', () => {
    expect(after(users, put('/users/ada')).result).toMatchObject({ _tag: 'Written' })
    expect(after(users, put('/events/1')).result).toEqual({ _tag: 'WrongShard', prefix: '', group: 0 })
  })

  it('only a part without keys is given up', () => {
    const used = all(emptyStore(), put('/users/ada'))
    expect(after(used, giveUp('/users/', 3)).result).toEqual({ _tag: 'PartInUse', prefix: '/users/' })
    expect(after(used, giveUp('/events/', 2)).result).toMatchObject({ _tag: 'GivenUp', prefix: '/events/', group: 2 })
  })

  it('a part with a boundary inside is not given up, since that part is elsewhere', () => {
    expect(after(root, giveUp('/', 4)).result).toEqual({ _tag: 'PartInUse', prefix: '/' })
  })

  it('a second time changes nothing; another group gets the way to the first', () => {
    const again = after(root, giveUp('/users/', 3))
    expect([again.result._tag, again.store.shard]).toEqual(['GivenUp', root.shard])
    expect(after(root, giveUp('/users/', 9)).result).toEqual({ _tag: 'WrongShard', prefix: '/users/', group: 3 })
  })

  it('a group gives a part of its part further', () => {
    const store = all(users, giveUp('/users/old/', 5))
    expect(after(store, put('/users/old/1')).result).toEqual({ _tag: 'WrongShard', prefix: '/users/old/', group: 5 })
    expect(after(store, put('/users/new')).result).toMatchObject({ _tag: 'Written' })
  })
})

describe('commands over several shards', () => {
  const txn = (...keys: ReadonlyArray<string>): KvCommand => ({
    _tag: 'Txn',
    compares: [{ _tag: 'Version', range: single(key(keys[0]!)), relation: '=', operand: 0 }],
    success: keys.slice(1).map((k) => ({ _tag: 'Put', key: key(k), value, prevKv: false })),
    failure: [],
  })

  it('a transaction is refused with two keys; the absent one is not taken for version 0', () => {
    expect(after(root, txn('/users/ada', 'a')).result).toEqual({ _tag: 'CrossShard', keys: ['/users/ada', 'a'] })
    expect(after(root, txn('a', '/users/ada')).result).toEqual({ _tag: 'CrossShard', keys: ['a', '/users/ada'] })
    expect(after(root, txn('/users/ada', '/events/1')).result).toEqual({ _tag: 'CrossShard', keys: ['/users/ada', '/events/1'] })
  })

  it('a transaction within one other shard is given the way there', () => {
    expect(after(root, txn('/users/ada', '/users/bob')).result).toEqual({ _tag: 'WrongShard', prefix: '/users/', group: 3 })
  })

  it('a range is read as far as it is here, and deleted only if all of it is', () => {
    const range = withPrefix(key('/'))
    expect(
      elsewhere(root.shard, { command: { _tag: 'Range', range, limit: null, revision: null, keysOnly: false, count: false } }),
    ).toBeNull()
    expect(partsIn(root.shard, range).map(({ group }) => group)).toEqual([2, 3])
    expect(after(root, { _tag: 'Delete', range, prevKv: false }).result).toEqual({ _tag: 'CrossShard', keys: ['/', '/events/'] })
    expect(after(users, { _tag: 'Delete', range: everything, prevKv: false }).result).toMatchObject({ _tag: 'CrossShard' })
  })
})

describe('clients', () => {
  const caller = (n: number): Caller => ({ _tag: 'Session', session: sessionId(1), serial: serial(n), firstUnanswered: serial(0) })
  const open = all(emptyStore(), { _tag: 'Register' })

  it('a repeated command gets its answer, also if its keys are elsewhere by now', () => {
    const done = after(open, put('/users/ada'), caller(0))
    const moved = all(done.store, { _tag: 'Delete', range: everything, prevKv: false }, giveUp('/users/', 3))
    expect(after(moved, put('/users/ada'), caller(0)).result).toEqual(done.result)
  })

  it('the way to another group is not remembered for a serial', () => {
    const refused = after(all(open, giveUp('/users/', 3)), put('/users/ada'), caller(0))
    expect(refused.result._tag).toBe('WrongShard')
    expect(after(refused.store, put('a'), caller(0)).result).toMatchObject({ _tag: 'Written' })
  })
})

it('a snapshot has the shard', () => {
  for (const store of [root, users]) {
    const restored = decodeSnapshot(encodeSnapshot(store))
    expect(either.isRight(restored) && [restored.right.shard, digest(restored.right)]).toEqual([store.shard, digest(store)])
  }
})

it('each key is in exactly one group, whatever the boundaries', async () => {
  const letters = fc.string({ unit: fc.constantFrom('a', 'b'), minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(fc.uniqueArray(letters, { maxLength: 6 }), letters, (prefixes, name) => {
      const stores = new Map([[0, emptyStore()]])
      for (const [i, prefix] of prefixes.sort((a, b) => a.length - b.length).entries()) {
        const holder = [...stores].find(([, { shard }]) => elsewhere(shard, { command: put(prefix) }) === null)!
        stores.set(holder[0], all(holder[1], giveUp(prefix, i + 1)))
        stores.set(i + 1, all(emptyStore(), { _tag: 'BeginHistory', id: historyId('9f86d081884c7d65'), anew: false, prefix: key(prefix) }))
      }
      const holders = [...stores.values()].filter(({ shard }) => elsewhere(shard, { command: put(name) }) === null)
      const longest = prefixes.filter((prefix) => contains(withPrefix(key(prefix)), key(name))).at(-1) ?? ''
      expect(holders.map(({ shard }) => shard.prefix)).toEqual([longest])
    }),
  )
})

it('refusals say what to do', () => {
  expect(refusalMessage({ _tag: 'WrongShard', prefix: key('/users/'), group: 3 })).toMatch(
    'Group 3 holds the keys that begin with "/users/"',
  )
  expect(refusalMessage({ _tag: 'CrossShard', keys: [key('a'), key('b')] })).toMatch('"a" and "b"')
  expect(refusalMessage({ _tag: 'PartInUse', prefix: key('/users/') })).toMatch('shards divide')
})
