import { describe, expect, it } from '@jest/globals'
import { applyAll, applying } from '../../../src/products/kv/apply.js'
import {
  anonymous,
  emptyStore,
  encodeRequest,
  everything,
  key,
  type KvCommand,
  leaseId,
  range,
  single,
  type Store,
  withPrefix,
} from '../../../src/products/kv/index.js'
import { encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { readingRange } from '../../../src/products/kv/query.js'
import { pairsPerTimeSlice } from '../../../src/products/kv/tree.js'
import { right } from './right.js'

const keys = 5 * pairsPerTimeSlice
const lease = leaseId('694d77aa9e38260f')
const entry = (index: number, command: KvCommand) => ({ index, command: encodeRequest({ caller: anonymous, command }) })
const { store: filled } = applyAll(emptyStore(), [
  entry(1, { _tag: 'GrantLease', id: lease, ttlMs: 1 }),
  ...Array.from({ length: keys }, (_, i) =>
    entry(i + 2, { _tag: 'Put', key: key(`k${i}`), value: new Uint8Array(1), prevKv: false, ...(i % 2 === 0 && { lease }) }),
  ),
])
const next = filled.appliedIndex + 1
const kvsOf = (store: Store) => right(range(store, everything)).kvs
const isAs = (before: ReturnType<typeof kvsOf>): boolean => kvsOf(filled).every((kv, i) => kv === before[i])

const compares = [{ _tag: 'Version', range: withPrefix(key('k')), relation: '>', operand: 0 }] as const
const deleteAll = { _tag: 'Delete', range: everything, prevKv: false } as const
const refused = { _tag: 'Put', key: key(''), value: new Uint8Array(0), prevKv: false } as const

describe('a command on many keys', () => {
  it.each<{ what: string; command: KvCommand; slices: number; left: number }>([
    { what: 'a delete finds, then deletes', command: deleteAll, slices: 10, left: 0 },
    { what: 'the end of a lease', command: { _tag: 'RevokeLease', id: lease }, slices: 2, left: keys / 2 },
    { what: 'a comparison', command: { _tag: 'Txn', compares, success: [], failure: [] }, slices: 5, left: keys },
    {
      what: 'a refused transaction, which is undone',
      command: { _tag: 'Txn', compares: [], success: [deleteAll, refused], failure: [] },
      slices: 15,
      left: keys,
    },
  ])('is applied in slices: $what', ({ command, slices, left }) => {
    const before = kvsOf(filled)
    const work = applying(filled, [entry(next, command)])
    let slice = work.next()
    const meanwhile: boolean[] = []
    // The former store is what readers see meanwhile.
    for (; slice.done !== true; slice = work.next()) meanwhile.push(isAs(before))
    expect(meanwhile).toEqual(new Array(slices).fill(true))
    expect(kvsOf(slice.value.store)).toHaveLength(left)
    expect(isAs(before)).toBe(true)
    expect(encodeSnapshot(slice.value.store)).toEqual(encodeSnapshot(applyAll(filled, [entry(next, command)]).store))
  })

  it('that is given up in the middle has changed nothing', () => {
    const before = kvsOf(filled)
    const work = applying(filled, [entry(next, deleteAll)])
    for (let slice = 0; slice < 8; slice++) work.next()
    expect(isAs(before)).toBe(true)
    expect(kvsOf(applyAll(filled, [entry(next, { ...deleteAll, range: single(key('k1')) })]).store)).toHaveLength(keys - 1)
  })
})

it('a range in another order than that of its keys is read in slices', () => {
  const bounds = { minModRevision: null, maxModRevision: null, minCreateRevision: null, maxCreateRevision: null }
  const select = { sortBy: 'modRevision', descending: true, ...bounds } as const
  const work = readingRange(filled, { _tag: 'Range', range: everything, revision: null, limit: 1, keysOnly: false, count: false, select })
  let slices = 0
  let slice = work.next()
  for (; slice.done !== true; slice = work.next()) slices++
  expect(slices).toBe(keys / pairsPerTimeSlice)
  expect(slice.value).toMatchObject({ kvs: [{ key: `k${keys - 1}` }], more: true })
})
