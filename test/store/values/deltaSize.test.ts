import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { applyDelta, deltaOf } from '../../../src/store/values/delta.js'
import { slice, table } from '../../../streams/store.js'
import { seeded } from '../../../streams/testing/random.js'
import { pureStore } from '../../../streams/testing/store/pureStore.js'

/** The length of the delta in the log. */
const loggedLength = (before: unknown, after: unknown) => {
  const [delta] = deltaOf(before, after)
  expect(JSON.stringify(applyDelta(before, delta)[0])).toBe(JSON.stringify(after))
  return JSON.stringify(delta).length
}

const kinds = fc.constantFrom<(n: number, at: number) => unknown>(
  (n) => Number(n < 0.5),
  (n) => n < 0.01,
  (_, at) => at % 3,
  (n) => n,
  (n) => ({ status: n < 0.3 ? 'done' : 'open' }),
)
const lists = fc.tuple(kinds, fc.nat(), fc.integer({ min: 1, max: 2_000 })).map(([itemOf, seed, length]) => {
  const random = seeded(seed)
  return Array.from({ length }, (_, at) => itemOf(random(), at))
})

it('few edits of a list make a small delta, also if its items repeat', () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(1), fc.array(fc.nat(), { maxLength: 1 })), { minLength: 1, maxLength: 8 })
  fc.assert(
    fc.property(lists, edits, (before, splices) => {
      const after = [...before]
      for (const [at, removed, copied] of splices)
        after.splice(at % before.length, removed, ...copied.map((i) => before[i % before.length]))
      expect(loggedLength(before, after)).toBeLessThan(150 * splices.length)
    }),
  )
})

it('any edit makes a delta of at most twice the new value, and a kilobyte', () => {
  const shapes = fc.constantFrom<(list: unknown[]) => unknown>(
    (list) => list,
    (list) => Object.fromEntries(list.map((item, i) => [`k${i}`, item])),
    (list) => ({ hall: { rows: list.map((item) => [item, item]) } }),
  )
  fc.assert(
    fc.property(shapes, lists, lists, (shape, before, after) => {
      expect(loggedLength(shape(before), shape(after))).toBeLessThan(2 * JSON.stringify(shape(after)).length + 1_300)
    }),
    { numRuns: 50 },
  )
})

it('readers do not get the tables of a slice again when its other fields change', () => {
  const box = slice({
    name: 'box',
    initial: { rows: table<number>(), a: Array<number>(20).fill(0), b: Array<number>(20).fill(0) },
    reducers: (reducer) => ({ filled: reducer(({ a, b }) => void [a.fill(1), b.fill(1)]) }),
  })
  const { initial, reduce } = pureStore({ slices: { box } })
  expect(reduce(initial, box.filled())).toMatchObject({ patches: { length: 40 } })
})
