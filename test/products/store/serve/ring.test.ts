import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Ring } from '../../../../streams/products/store/serve/ring.js'

it('has the changes after each entry that it knows, and stays within its bound', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 60 }), fc.integer({ min: 1, max: 200 }), (sizes, maxBytes) => {
      const ring = new Ring<string>(maxBytes)
      const texts = sizes.map((size) => 'x'.repeat(size))
      texts.forEach((text, i) => ring.add({ index: 2 * i, term: 1 }, text, text.length))
      const kept = texts.filter((_, i) => ring.has(i))
      expect(kept.join('').length).toBeLessThanOrEqual(maxBytes)
      texts.forEach((_, i) => {
        const position = ring.after({ index: 2 * i, term: 1 })
        // The entry before the first change that is kept is known too.
        expect(position).toBe(ring.has(i + 1) ? i + 1 : null)
        expect(position === null ? [] : ring.from(position, Infinity)).toEqual(position === null ? [] : texts.slice(i + 1))
        expect(ring.after({ index: 2 * i, term: 2 })).toBeNull()
      })
    }),
  )
})

it('gives changes up to a size, and at least one', () => {
  const ring = new Ring<string>(100)
  for (const text of ['aaa', 'bbb', 'ccc']) ring.add({ index: ring.end, term: 1 }, text, text.length)
  expect([1, 3, 4, 7].map((maxBytes) => ring.from(0, maxBytes).length)).toEqual([1, 1, 2, 3])
})

it('knows no entry before it began again', () => {
  const ring = new Ring<string>(100)
  ring.add({ index: 1, term: 1 }, 'a', 1)
  const { end } = ring
  ring.restart()
  expect([ring.has(end), ring.after({ index: 1, term: 1 }), ring.place]).toEqual([false, null, null])
  ring.add({ index: 5, term: 2 }, 'b', 1)
  expect(ring.from(ring.end - 1, 100)).toEqual(['b'])
  expect(ring.place).toEqual({ index: 5, term: 2 })
})
