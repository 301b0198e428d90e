import { describe, expect, it } from '@jest/globals'
import { noOverload, type Sample, stepOverload } from '../../src/raft/overload.js'

const times = (count: number, sample: Sample): Sample[] => Array<Sample>(count).fill(sample)
const calm: Sample = { served: 100, abandoned: 0, waitedMs: 0, pending: 3, isSlowed: false, isLeaderless: false }
/** The cluster serves 100 commands a second, and 200 callers give up after two seconds. */
const excess: Sample = { served: 100, abandoned: 200, waitedMs: 400_000, pending: 400, isSlowed: false, isLeaderless: false }
const out: Sample = { ...excess, served: 0, isLeaderless: true }
const findingAfter = (...samples: Sample[]) => samples.reduce(stepOverload, noOverload).finding

describe('an overload', () => {
  it('begins after eight seconds, and advises what is served in half of the time of a caller', () => {
    expect(findingAfter(...times(3, calm), ...times(7, excess))).toBeNull()
    expect(findingAfter(...times(3, calm), ...times(8, excess))).toEqual({ giveUpMs: 2_000, advised: 100 })
  })

  it.each([{ isSlowed: true }, { waitedMs: 20_000 }])('advises no limit if a command alone may be too slow: %j', (other) => {
    expect(findingAfter(...times(10, { ...excess, ...other }))).toMatchObject({ advised: null })
  })

  it('is found anew, with its advice, once the replica is no longer slowed', () => {
    const slowed = times(20, { ...excess, served: 10, isSlowed: true })
    expect(findingAfter(...slowed, ...times(9, excess))).toEqual({ giveUpMs: 2_000, advised: 100 })
  })

  it.each([6, 11, 25])('is found if a batch is answered only every %d seconds', (seconds) => {
    const batch = [...times(seconds - 1, { ...excess, served: 0 }), { ...excess, served: 20 * seconds }]
    expect(findingAfter(calm, ...batch, ...batch, ...batch)).toEqual({ giveUpMs: 2_000, advised: expect.closeTo(20, -1.4) })
  })

  it('ends eight seconds after its cause', () => {
    expect([7, 8].map((seconds) => findingAfter(...times(10, excess), ...times(seconds, calm)) === null)).toEqual([false, true])
  })

  it.each([
    ['a few callers cancel', times(20, { ...excess, abandoned: 5, waitedMs: 500 })],
    ['the queue is short already', times(20, { ...excess, pending: 50 })],
    ['the cluster is out', [...times(5, calm), ...times(20, { ...excess, served: 0 })]],
    ['a long outage ends with a backlog', [...times(5, calm), ...times(40, { ...excess, served: 0 }), excess, ...times(3, calm)]],
    ['one outage follows another', [calm, ...times(4, out), { ...excess, served: 20 }, ...times(15, out), excess, calm]],
    ['an outage has ended', [calm, ...times(8, { ...excess, served: 0 }), { ...calm, served: 500 }]],
  ])('is never found if %s', (_, samples) => {
    expect(samples.map((_, i) => findingAfter(...samples.slice(0, i + 1))).filter(Boolean)).toEqual([])
  })
})
