import { expect, it } from '@jest/globals'
import { key } from '../../../../src/products/service/key.js'
import { BloomFilter, filterFor } from '../../../../streams/products/kv/disk/bloomFilter.js'

const keys = (prefix: string) => Array.from({ length: 5_000 }, (_, i) => key(`${prefix}/${i}`))

it.each([0, 10_000])('a Bloom filter of %d bytes has each key that was added', (bytes) => {
  const filter = new BloomFilter(bytes)
  for (const one of keys('added')) filter.add(one)
  expect(keys('added').filter((one) => !filter.mayHave(one))).toEqual([])
})

it('the filter for a snapshot with 64 bytes a key takes few other keys for its own', () => {
  const filter = filterFor(5_000 * 64)
  for (const one of keys('added')) filter.add(one)
  expect(keys('other').filter((one) => filter.mayHave(one)).length).toBeLessThan(150)
})
