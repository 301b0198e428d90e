import { describe, expect, it } from '@jest/globals'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { type Key, key } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { selecting } from '../../../../src/products/kv/selection.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { byString } from '../../../../src/products/service/order.js'
import { emptyTree } from '../../../../src/products/kv/tree.js'
import { type RangeRequest, rangeRequest } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { commandOfRange, rangeAnswer } from '../../../../streams/products/kv/etcd/ranges.js'
import { bytes } from '../../../harnesses/etcdCompare/draw.js'

const none = new Uint8Array(0)
const request = (given: Partial<RangeRequest>): RangeRequest => ({
  ...rangeRequest.decode(none),
  key: bytes('a'),
  rangeEnd: bytes('z'),
  ...given,
})

/** Keys with a value and a revision each. All have a lease. */
const stored = Object.entries({ a: 'z', b: 'y', c: 'x' }).map(([name, value], i) => ({
  key: key(name),
  value: bytes(value),
  createRevision: revision(9 - i),
  modRevision: revision(9 - i),
  version: 1,
  lease: leaseId('0000000000000001'),
}))

const keys = emptyTree<Key, KeyValue>(byString)
for (const kv of stored) keys.set(kv.key, kv)

/** The keys that a request gets, as the store answers its command. */
const answer = (given: Partial<RangeRequest>) => {
  const selected = atOnce(selecting(keys, commandOfRange(request(given))))
  return rangeAnswer(request(given), { _tag: 'Ranged', revision: revision(9), ...selected, count: stored.length })
}
const keysOf = (given: Partial<RangeRequest>): string =>
  answer(given)
    .kvs.map((kv) => Buffer.from(kv.key).toString())
    .join('')

describe('a range sorts and cuts as etcd does', () => {
  it.each<readonly [string, Partial<RangeRequest>, string]>([
    ['a target without an order sorts upwards', { sortTarget: 4 }, 'cba'],
    ['then the limit counts in the order of the keys, with one key more', { sortTarget: 4, limit: 1 }, 'b'],
    ['with an order, the limit counts in that order', { sortTarget: 4, sortOrder: 1, limit: 1 }, 'c'],
    ['a negative bound filters too', { maxModRevision: -1 }, ''],
    ['a bound filters before the limit', { maxModRevision: 8, limit: 1 }, 'b'],
    ['a limit beyond all numbers is none', { limit: 2 ** 52 }, 'abc'],
  ])('%s', (_, given, keys) => {
    expect(keysOf(given)).toBe(keys)
  })

  it('says that there is more if the limit cut the answer', () => {
    expect([1, 2, 3].map((limit) => answer({ sortTarget: 4, limit }).more)).toEqual([true, true, false])
    expect([2, 3].map((limit) => answer({ limit }).more)).toEqual([true, false])
  })

  it('without values there are no leases, unless the values were needed for the order', () => {
    expect(answer({ keysOnly: true }).kvs[0]).toMatchObject({ value: none, lease: 0n })
    expect(answer({ keysOnly: true, sortTarget: 4 }).kvs[0]).toMatchObject({ value: none, lease: 1n })
  })
})

it('numbers of 64 bits are read up to 2^52', () => {
  const read = (limit: number) => rangeRequest.decode(rangeRequest.encode(request({ limit }))).limit
  expect([2 ** 62, -(2 ** 63), 7].map(read)).toEqual([2 ** 52, -(2 ** 52), 7])
})
