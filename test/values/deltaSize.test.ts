import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { decodeUtf8, encodeUtf8 } from '../../src/platform.js'
import { fromJson, stateToJson } from '../../src/values/json.js'
import { applyDelta, type Delta, deltaOf } from '../../src/values/delta.js'
import { slice, table } from '../../streams/store.js'
import { seeded } from '../../streams/testing/random.js'
import { pureStore } from '../../streams/products/store/testing/pureStore.js'

/** The length of the delta in the log. */
const loggedLength = (before: unknown, after: unknown, logFormat = 5) => {
  const logged = stateToJson(deltaOf(before, after, { logFormat })[0])
  const delta = fromJson(decodeUtf8(encodeUtf8(logged))) as Delta
  expect(stateToJson(applyDelta(before, delta)[0])).toBe(stateToJson(after))
  return logged.length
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

it('few edits of a list make a small delta, also if its items repeat', async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(1), fc.array(fc.nat(), { maxLength: 1 })), { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.property(lists, edits, (before, splices) => {
      const after = [...before]
      for (const [at, removed, copied] of splices)
        after.splice(at % before.length, removed, ...copied.map((i) => before[i % before.length]))
      expect(loggedLength(before, after)).toBeLessThan(150 * splices.length)
    }),
  )
})

it('any edit makes a delta of at most twice the new value, and a kilobyte', async () => {
  const shapes = fc.constantFrom<(list: unknown[]) => unknown>(
    (list) => list,
    (list) => Object.fromEntries(list.map((item, i) => [`k${i}`, item])),
    (list) => ({ hall: { rows: list.map((item) => [item, item]) } }),
  )
  await fc.assert(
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

const words = fc.constantFrom<(n: number, at: number) => string>(
  (n) => `${n.toString(36).slice(2, 8)} `,
  (n) => (n < 0.5 ? '😀😀' : '😁€😁'),
  () => 'xxxxx',
  () => 'The same sentence comes again and again. ',
  (_, at) => `Line ${at} of a log, whose lines differ in nothing else but their numbers, although they are long.\n`,
)
const texts = fc.tuple(words, fc.nat()).map(([wordOf, seed]) => {
  const random = seeded(seed)
  return Array.from({ length: 1_000 }, (_, at) => wordOf(random(), at)).join('')
})
const leaves = fc.constantFrom<(text: string) => unknown>(String, encodeUtf8, (text) => Buffer.from(text))

it('few edits of a long text or of bytes make a small delta, however far apart they are', async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(400), fc.string()), { minLength: 2, maxLength: 8 })
  await fc.assert(
    fc.property(leaves, texts, edits, (leafOf, before, splices) => {
      const after = splices.reduce(
        (text, [at, removed, added]) => text.slice(0, at % text.length) + added + text.slice((at % text.length) + removed),
        before,
      )
      expect(loggedLength(leafOf(before), leafOf(after))).toBeLessThan(200 * splices.length)
    }),
  )
})

it('any other text makes a delta of about its own size at most', async () => {
  await fc.assert(
    fc.property(leaves, texts, texts, (leafOf, before, after) => {
      expect(loggedLength(leafOf(before), leafOf(after))).toBeLessThan(stateToJson(leafOf(after)).length + 100)
    }),
  )
})

it('two bits of a sparse bitmap make a small delta, but only in a format that has copies', () => {
  const random = seeded(1)
  const before = Uint8Array.from({ length: 50_000 }, () => Number(random() < 0.01))
  const after = before.with(9, 2).with(49_000, 2)
  expect(loggedLength(before, after)).toBeLessThan(200)
  expect(loggedLength(before, after, 4)).toBeGreaterThan(49_000)
})

it('a very long list of numbers logs few edits as such, and many as the new list', () => {
  const before = Array.from({ length: 100_000 }, (_, at) => at % 7)
  expect(loggedLength(before, before.with(3, 9).toSpliced(50_000, 2).toSpliced(99_000, 0, 8))).toBeLessThan(300)
  expect(loggedLength(before, before.toReversed())).toBeLessThan(200_100)
})
