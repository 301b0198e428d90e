import { describe, expect, it } from '@jest/globals'
import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  everything,
  key,
  type KvAnswer,
  type KvCommand,
  leaseId,
  revision,
  type Store,
} from '../../../src/products/kv/index.js'
import { answerWithout, commandUnder } from '../../../src/products/kv/namespace.js'

/* What a namespace does with a command and with its answer. */

const prefix = key('app/')
const value = Uint8Array.of(1)
const lease = leaseId('0000000000000001')
const put = (k: string, more: object = {}): KvCommand => ({ _tag: 'Put', key: key(k), value, prevKv: true, ...more })

const done = (store: Store, command: KvCommand): Store =>
  apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command })).store
const filled = [
  { _tag: 'GrantLease', id: lease, ttlMs: 1_000 } as const,
  ...['app', 'app/a', 'app/b', 'app0', 'z'].map((k) => put(k, { lease })),
].reduce(done, emptyStore())

/** The answer that a client of the namespace gets. */
const inside = (command: KvCommand): KvAnswer => {
  const { result } = apply(filled, filled.appliedIndex + 1, encodeRequest({ caller: anonymous, command: commandUnder(prefix, command) }))
  return answerWithout(prefix, result as KvAnswer)
}
const range = { _tag: 'Range', range: everything, limit: null, revision: null, keysOnly: false, count: false } as const

describe('a namespace', () => {
  it.each<readonly [string, KvCommand, object]>([
    ['reads its key', { _tag: 'Get', key: key('a'), revision: null }, { kv: { key: 'a' } }],
    ['does not read others', { _tag: 'Get', key: key('z'), revision: null }, { kv: null }],
    ['ends where its keys end', range, { kvs: [{ key: 'a' }, { key: 'b' }] }],
    ['has ranges that end earlier', { ...range, range: { start: key(''), end: key('b') } }, { kvs: [{ key: 'a' }] }],
    ['tells what was there before', put('a'), { prevKv: { key: 'a' } }],
    ['tells that nothing was there before', put('z'), { prevKv: null }],
    ['deletes its keys alone', { _tag: 'Delete', range: everything, prevKv: true }, { deleted: 2, prevKvs: [{ key: 'a' }, { key: 'b' }] }],
  ])('%s', (_, command, answer) => {
    expect(inside(command)).toMatchObject(answer)
  })

  it('shows its keys of a lease', () => {
    const shown = { _tag: 'LeaseShown', revision: revision(7), id: lease, ttlMs: 1_000, leftMs: 900 } as const
    expect(answerWithout(prefix, { ...shown, keys: ['app', 'app/a', 'app0'].map(key) })).toEqual({ ...shown, keys: ['a'] })
  })

  it('changes nothing that names no key', () => {
    const revoke = { _tag: 'RevokeLease', id: lease } as const
    expect(commandUnder(prefix, revoke)).toBe(revoke)
    const compacted = { _tag: 'CompactDone', revision: revision(7) } as const
    expect(answerWithout(prefix, compacted)).toBe(compacted)
  })

  it('holds for all parts of a transaction', () => {
    const isThere = { _tag: 'Version', range: { start: key('z'), end: key('z\0') }, relation: '>', operand: 0 } as const
    const ops = [put('a'), { _tag: 'Txn', compares: [], success: [range], failure: [] }] as const
    const txn = { _tag: 'Txn', compares: [isThere], success: [], failure: ops } as KvCommand
    expect(inside(txn)).toMatchObject({
      succeeded: false,
      answers: [{ prevKv: { key: 'a' } }, { answers: [{ kvs: [{ key: 'a' }, { key: 'b' }] }] }],
    })
  })
})
