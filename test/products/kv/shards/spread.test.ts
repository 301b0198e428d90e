import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { type Placement, spread, spreadLeaders } from '../../../../src/products/service/spread.js'

const machines: fc.Arbitrary<ReadonlyArray<string>> = fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g'), { minLength: 1 })
const fromNothing = (groups: number, on: ReadonlyArray<string>, copies: number): Placement => spread(Array(groups).fill([]), on, copies)

const loadsOf = (placement: Placement, on: ReadonlyArray<string>): ReadonlyArray<number> =>
  on.map((machine) => placement.filter((group) => group.includes(machine)).length)
const rangeOf = (loads: ReadonlyArray<number>): number => Math.max(...loads) - Math.min(...loads)

const moved = (before: Placement, after: Placement): number =>
  after.flatMap((group, i) => group.filter((machine) => !before[i]!.includes(machine))).length

describe('replicas', () => {
  it('are even, and each group has its copies on different machines', async () => {
    await fc.assert(
      fc.property(fc.nat(12), machines, machines, fc.integer({ min: 1, max: 3 }), (groups, first, then, copies) => {
        const placement = spread(fromNothing(groups, first, copies), then, copies)
        expect(rangeOf(loadsOf(placement, then))).toBeLessThanOrEqual(1)
        for (const group of placement) expect(new Set(group).size).toBe(Math.min(copies, then.length))
      }),
    )
  })

  it('move only to a machine that joins, and no more than it gets', async () => {
    await fc.assert(
      fc.property(fc.nat(12), machines, fc.integer({ min: 1, max: 3 }), (groups, on, copies) => {
        fc.pre(on.length >= copies)
        const before = fromNothing(groups, on, copies)
        const after = spread(before, [...on, 'new'], copies)
        expect(moved(before, after)).toBe(loadsOf(after, ['new'])[0])
      }),
    )
  })

  it('move only from a machine that leaves, if a group has one copy', async () => {
    await fc.assert(
      fc.property(fc.nat(12), machines, (groups, on) => {
        const before = fromNothing(groups, [...on, 'old'], 1)
        expect(moved(before, spread(before, on, 1))).toBe(loadsOf(before, ['old'])[0])
      }),
    )
  })

  it('do not depend on the order in which machines are named', async () => {
    await fc.assert(
      fc.property(fc.nat(12), machines, (groups, on) => {
        expect(fromNothing(groups, [...on].reverse(), 2)).toEqual(fromNothing(groups, on, 2))
      }),
    )
  })

  it('are nowhere if there is no machine', () => {
    expect(spread([['a'], []], [], 3)).toEqual([[], []])
  })
})

describe('leaders', () => {
  it('are machines of their groups, and as many everywhere if all groups are everywhere', async () => {
    await fc.assert(
      fc.property(fc.nat(12), machines, machines, (groups, on, others) => {
        const everywhere: Placement = Array(groups).fill(on)
        const former = spreadLeaders(Array(groups).fill(others), Array(groups).fill(''))
        const leaders = spreadLeaders(everywhere, former)
        expect(leaders.every((leader) => on.includes(leader))).toBe(true)
        expect(
          rangeOf(
            loadsOf(
              leaders.map((leader) => [leader]),
              on,
            ),
          ),
        ).toBeLessThanOrEqual(1)
        expect(spreadLeaders(everywhere, leaders)).toEqual(leaders)
      }),
    )
  })
})
