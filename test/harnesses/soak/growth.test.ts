import { expect, it } from '@jest/globals'
import { growthOf } from './growth.js'

const samples = (bytesAt: (i: number) => number) => Array.from({ length: 20 }, (_, i) => bytesAt(i))

it('finds no growth in a warm-up, or in a figure that rises and falls', () => {
  expect(growthOf(samples((i) => Math.min(i, 5) * 1_000))).toBe(0)
  expect(growthOf(samples((i) => (i % 5) * 1_000))).toBe(0)
})

it('finds a slow growth beneath such a figure', () => {
  expect(growthOf(samples((i) => (i % 5) * 1_000 + i))).toBe(10)
})
