import { describe, expect, it } from '@jest/globals'
import { growthOf, type Sample, unsettled } from './growth.js'

/** A figure each second for ten minutes. */
const samplesOf = (bytesAt: (second: number) => number): ReadonlyArray<Sample> =>
  Array.from({ length: 600 }, (_, second) => ({ ms: 5_000 + second * 1_000, bytes: bytesAt(second) }))

/** Rises and falls, as memory does between garbage collections. */
const saw = (second: number): number => 1_000 * (second % 40)

describe('the growth of a figure', () => {
  it('is what its smallest values gain in a minute', () => {
    expect(growthOf(samplesOf((second) => saw(second) + 500 * Math.floor(second / 60)))).toBeCloseTo(500)
    expect(growthOf(samplesOf(saw))).toBe(0)
  })

  it('is not known after a minute', () => {
    expect(growthOf(samplesOf(saw).slice(0, 60))).toBeNull()
  })

  it('may be at most a mebibyte a minute, and must be known', () => {
    expect([-5, 2 ** 20, 2 ** 21, null].map(unsettled)).toEqual([
      null,
      null,
      'grows by 2.0 MiB a minute',
      'was watched for less than two minutes',
    ])
  })
})
