import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Histogram, IndexWaits } from '../../streams/server/metrics/durations.js'

describe('Histogram', () => {
  it('counts a duration at its bound and at each longer one', () => {
    const histogram = new Histogram()
    for (const ms of [0, 1, 3, 100, 101, 99_999]) histogram.add(ms)
    const { count, sumMs, atMost } = histogram.durations
    expect([count, sumMs]).toEqual([6, 100_204])
    expect(atMost.filter(({ ms }) => [1, 2, 5, 50, 100, 200, 10_000].includes(ms)).map((bucket) => bucket.count)).toEqual([
      2, 2, 3, 3, 4, 5, 5,
    ])
  })
})

describe('IndexWaits', () => {
  /** The slow twin: each index has its own beginning. */
  const twin = () => {
    const histogram = new Histogram()
    const since = new Map<number, number>()
    let last = 0
    return {
      begin: (index: number, at: number) => {
        for (let next = Math.max(last, ...since.keys()) + 1; next <= index; next++) since.set(next, at)
      },
      end: (index: number, at: number) => {
        for (const [waiting, begun] of since) {
          if (waiting > index) continue
          histogram.add(at - begun)
          since.delete(waiting)
        }
        last = Math.max(last, index)
      },
      forget: (index: number) => {
        since.clear()
        last = index
      },
      get durations() {
        return histogram.durations
      },
    }
  }

  it('counts as its slow twin does', async () => {
    const moves = fc.array(fc.record({ laterMs: fc.nat(4), appended: fc.nat(3), ended: fc.nat(4), forgets: fc.nat(20) }), {
      maxLength: 200,
    })
    await fc.assert(
      fc.property(moves, (all) => {
        const [fast, slow] = [new IndexWaits(), twin()]
        let [at, begun, ended] = [0, 0, 0]
        for (const { laterMs, appended, ended: more, forgets } of all) {
          at += laterMs
          begun += appended
          if (appended > 0) for (const waits of [fast, slow]) waits.begin(begun, at)
          ended = Math.min(begun, ended + more)
          for (const waits of [fast, slow]) waits.end(ended, at)
          if (forgets !== 0) continue
          ended = begun
          for (const waits of [fast, slow]) waits.forget(begun)
        }
        expect(fast.durations).toEqual(slow.durations)
      }),
    )
  })

  it('keeps its bound if nothing ends: the newest place takes further indexes', () => {
    const waits = new IndexWaits()
    for (let index = 1; index <= 20_000; index++) waits.begin(index, index)
    waits.end(20_000, 20_000)
    expect(waits.durations.count).toBe(20_000)
  })
})
