import { describe, expect, it } from '@jest/globals'
import { everything, type Key, key, type KeyValue, revision } from '../../../src/products/kv/index.js'
import { selecting, type Selection, type SortBy } from '../../../src/products/kv/selection.js'
import { atOnce } from '../../../src/timeSlices.js'
import { byString } from '../../../src/products/service/order.js'
import { emptyTree } from '../../../src/products/kv/tree.js'

const noBounds = { minModRevision: null, maxModRevision: null, minCreateRevision: null, maxCreateRevision: null }

/** More keys than wait until they are sorted. Many have equal versions and values. */
const stored: ReadonlyArray<KeyValue> = Array.from({ length: 5_000 }, (_, i) => ({
  key: key(`k${String(i).padStart(4, '0')}`),
  value: Uint8Array.of((i * 7) % 251),
  createRevision: revision(2 + ((i * 31) % 5_000)),
  modRevision: revision(2 + ((i * 1_999) % 5_000)),
  version: 1 + (i % 3),
}))
const keys = emptyTree<Key, KeyValue>(byString)
for (const kv of stored) keys.set(kv.key, kv)

const names = (kvs: ReadonlyArray<KeyValue>): ReadonlyArray<string> => kvs.map((kv) => kv.key)

describe('a selection from many keys', () => {
  const rank: Readonly<Record<SortBy, (kv: KeyValue) => number>> = {
    key: (kv) => Number(kv.key.slice(1)),
    version: (kv) => kv.version,
    createRevision: (kv) => kv.createRevision,
    modRevision: (kv) => kv.modRevision,
    value: (kv) => kv.value[0]!,
  }
  const cases = (Object.keys(rank) as ReadonlyArray<SortBy>).flatMap((sortBy) =>
    [true, false].flatMap((descending) => [1, 700, 5_000, null].map((limit) => ({ sortBy, descending, limit }))),
  )
  it.each(cases)('has the first ones: $sortBy, descending $descending, limit $limit', ({ limit, ...order }) => {
    const sign = order.descending ? -1 : 1
    const all = [...stored].sort((a, b) => sign * (rank[order.sortBy](a) - rank[order.sortBy](b)))
    const select: Selection = { ...order, ...noBounds, minModRevision: revision(1_000) }
    const wanted = all.filter(({ modRevision }) => modRevision >= 1_000)
    const found = atOnce(selecting(keys, { range: everything, limit, select }))
    expect(names(found.kvs)).toEqual(names(wanted.slice(0, limit ?? wanted.length)))
    expect(found.more).toBe(limit !== null && wanted.length > limit)
    // Each key has 206 bytes, so the eleventh exceeds the bound.
    const bounded = atOnce(selecting(keys, { range: everything, limit, select }, 2_060))
    expect([names(bounded.kvs), bounded.more]).toEqual([names(found.kvs.slice(0, 11)), true])
  })
})
