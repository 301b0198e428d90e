import { afterEach, expect, it, jest } from '@jest/globals'
import { LargeWeakMap } from '../../../src/store/values/largeWeakMap.js'

afterEach(() => void jest.restoreAllMocks())

it('spreads its keys evenly over a bounded number of maps, and has the last value of each', () => {
  const [map, keys] = [new LargeWeakMap<number | null>(10, 4), Array.from({ length: 80 }, () => ({}))]
  const set = jest.spyOn(WeakMap.prototype, 'set')
  for (const key of keys) map.set(key, null)
  const used = [...set.mock.contexts]
  set.mockRestore()
  keys.forEach((key, i) => i % 2 === 0 && map.set(key, i))
  expect([...new Set(used)].map((one) => used.filter((other) => other === one).length)).toEqual([20, 20, 20, 20])
  expect([...keys, {}].map((key) => map.get(key))).toEqual([...keys.map((_, i) => (i % 2 === 0 ? i : null)), undefined])
})
