import { expect, it } from '@jest/globals'
import { anonymous, apply, emptyStore, encodeRequest, everything, key, range } from '../../../src/products/kv/index.js'
import { right } from './right.js'

const store = ['a', 'b', 'c'].reduce((before, name, i) => {
  const command = { _tag: 'Put', key: key(name), value: Uint8Array.of(i), prevKv: false } as const
  return apply(before, i + 1, encodeRequest({ caller: anonymous, command })).store
}, emptyStore())

it.each([0, 2, 3, 4])('a range counts all its keys, with a limit of %d', (limit) => {
  const { kvs, count } = right(range(store, everything, { limit, count: true }))
  expect([kvs.length, count]).toEqual([Math.min(limit, 3), 3])
})
